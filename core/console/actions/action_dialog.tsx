import { useEffect, useState } from "hono/jsx/dom";
import type { Took } from "../../agent/operations.ts";
import type { PreflightState } from "../../agent/reports.ts";
import { measured } from "../../base/durations.ts";
import type { Summary } from "../../status/summary.ts";
import { errorText, operate, Refused, settle } from "../agent.ts";
import { Dialog } from "../dialog.tsx";
import { usePrefilled } from "../prefilled.ts";
import { State } from "../display.tsx";
import { type Action, actionsFor, type Subject } from "./actions.ts";

/** The `localStorage` key for the user's name. */
const AUTHOR_KEY = "baton-author";

/** The response fields that the dialog reads. */
type Answer = {
  took?: Took;
  dependents?: string[];
  to?: string;
  text?: string;
  readiness?: PreflightState["readiness"];
};

interface ActionDialogProps {
  subject: Subject;
  summary: Summary;
  lost: boolean;
  onClose(): void;
}

/**
 * The dialog in which an operator chooses an action, reads the result of its dry run, confirms it, and follows its
 * progress. `lost` is true while the connection to the agent is down.
 */
export function ActionDialog({ subject, summary, lost, onClose }: ActionDialogProps) {
  // The choices are fixed when the dialog opens, so that none changes under the pointer.
  const [actions] = useState(() => actionsFor(subject, summary));
  const [action, choose] = useState<Action | null>(null);
  const [answer, setAnswer] = useState<Answer | null>(null);
  return (
    <Dialog title={`Actions for ${subject.name}`} onClose={onClose}>
      {action && answer
        ? <Progress action={action} answer={answer} subject={subject} summary={summary} lost={lost} />
        : (
          <div>
            <fieldset>
              <legend>Action</legend>
              {actions.map((one) => (
                <label key={one.label}>
                  <input type="radio" name="action" onChange={() => choose(one)} /> {one.label}
                </label>
              ))}
            </fieldset>
            {action && <Confirmation key={action.label} action={action} onAccepted={setAnswer} />}
          </div>
        )}
    </Dialog>
  );
}

function Confirmation({ action, onAccepted }: { action: Action; onAccepted(answer: Answer): void }) {
  const { label, effect, operation, fields, harmless = false } = action;
  const dryRun = !harmless;
  const [{ waits, foreseen, refusal }, setState] = useState({ waits: dryRun, foreseen: "", refusal: "" });
  const by = localStorage.getItem(AUTHOR_KEY) ?? "";
  const author = usePrefilled(by);
  useEffect(() => {
    if (!dryRun) return;
    void settle(
      operate<Answer>(operation, { ...fields, by: by || "console", dryRun }),
      (answer) => setState({ waits: false, foreseen: dryRunText(operation, answer), refusal: "" }),
      (thrown) => setState({ waits: true, foreseen: "", refusal: errorText(thrown) }),
    );
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    const { by, reason } = Object.fromEntries(new FormData(event.target as HTMLFormElement));
    localStorage.setItem(AUTHOR_KEY, String(by));
    setState({ waits: true, foreseen, refusal: "" });
    void settle(operate<Answer>(operation, { ...fields, by, ...(reason ? { reason } : {}) }), onAccepted, (thrown) => {
      const unsure = thrown instanceof Refused ? "" : " The operation may still have been executed; check the journal.";
      setState({ waits: false, foreseen, refusal: errorText(thrown) + unsure });
    });
  };
  return (
    <form onSubmit={submit}>
      <p role="status">{effect} {foreseen}</p>
      <label>
        Your name <input name="by" ref={author} maxlength={64} required />
      </label>
      <label>
        Reason (recorded in the journal) <input name="reason" maxlength={200} />
      </label>
      <p role="alert" class="refusal">{refusal}</p>
      <button type="submit" class="primary" disabled={waits}>{label}</button>
    </form>
  );
}

/** Describes the result of a dry run. */
function dryRunText(operation: string, { took, dependents, to, text }: Answer): string {
  if (text !== undefined) return text;
  const times = [["stop", took?.stopMs], ["start", took?.startMs]] as const;
  const known = times.flatMap(([what, ms]) =>
    typeof ms === "number" && [what, "move", "drill"].includes(operation)
      ? [`The group's last ${what} took ${measured(ms)}.`]
      : []
  );
  if (dependents) known.push(`These dependent units would be stopped: ${dependents.join(", ")}.`);
  return ["The dry run succeeded.", ...to === undefined ? [] : [`The target server is ${to}.`], ...known].join(" ");
}

function Progress(
  { action, answer, subject, summary, lost }: Omit<ActionDialogProps, "onClose"> & { action: Action; answer: Answer },
) {
  const [done, setDone] = useState(false);
  const isDone = done || (action.isDone?.(summary) ?? true);
  useEffect(() => setDone(isDone), [isDone]);
  const group = summary.groups.find(({ name }) => subject.kind === "group" && name === subject.name);
  const problems = summary.problems.filter(({ subject: { name, group } }) => [name, group].includes(subject.name));
  return (
    <div role="status">
      <p>
        <State
          word={isDone ? "done" : lost ? "unknown" : "in progress"}
          tone={isDone ? "good" : lost ? "unknown" : "busy"}
        />{" "}
        {action.label}
      </p>
      {group && (
        <p>
          {group.name} is {group.state}
          {group.servers.length > 0 && ` on ${group.servers.join(" and ")}`}
          {!isDone && group.waiting !== null && `: ${group.waiting}`}.
        </p>
      )}
      {answer.text && <p>{answer.text}</p>}
      {!isDone && problems.map(({ what, why }) => <p key={what}>{what}. {why}</p>)}
      {answer.readiness?.filter(({ server }) => server === subject.name).map(({ group, ready, message }) => (
        <p key={group}>
          <State word={ready ? "ready" : ready === null ? "unknown" : "not ready"} tone={ready ? "good" : "warn"} />
          {" "}
          {message}
        </p>
      ))}
      {!isDone && <p class="quiet">The operation continues if you close this dialog.</p>}
    </div>
  );
}
