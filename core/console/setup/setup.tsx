/**
 * The page of `baton setup`: a wizard that edits `cluster.yaml` step by step and shows the resulting file.
 *
 * @module
 */
import { useEffect, useState } from "hono/jsx/dom";
import type { Note, Review, SetupStart } from "../../features/setup/routes.ts";
import { Refused, request, settle } from "../agent.ts";
import { Keys, Notes } from "./fields.tsx";
import { type Schema, type Values, withValue } from "./shapes.ts";
import { useTask } from "../use_task.ts";

/** The top-level keys of each step. The first step also gets all keys that no step lists. */
const STEPS: Readonly<Record<string, string[]>> = {
  "Cluster": ["cluster", "timing"],
  "Servers and interconnect": ["servers"],
  "Network partition resolution": ["quorum", "tieBreaker", "fence"],
  "Groups and resources": ["groups"],
  "Monitors": ["monitors"],
  "Review": [],
};
const STEP_NAMES = Object.keys(STEPS);
/** The delay after the last keystroke before the configuration is validated. */
const DEBOUNCE_MS = 400;

async function post<Answer>(what: string, body = {}): Promise<Answer> {
  const headers = { "Baton-Proof": location.hash.slice(1) };
  return await (await request(`/setup/${what}`, { method: "POST", headers, body: JSON.stringify(body) })).json();
}

const errorMessage = (thrown: unknown) => thrown instanceof Refused ? thrown.message : "baton setup is not responding.";
const stepOf = (keyPath: string) =>
  STEP_NAMES.find((name) => STEPS[name]!.includes(keyPath.split(".")[0]!)) ?? STEP_NAMES[0]!;

export function Setup() {
  const [start, setStart] = useState<SetupStart | string>("");
  useEffect(() => void settle(post<SetupStart>("start"), setStart, (thrown) => setStart(errorMessage(thrown))), []);
  document.title = "Set up · Baton";
  return (
    <div>
      <header>
        <h1>
          <img src="/console/icon.svg" alt="" />Set up {typeof start === "object" && start.path}
        </h1>
      </header>
      <main class="setup">{typeof start === "string" ? <p role="status">{start}</p> : <Wizard start={start} />}</main>
    </div>
  );
}

function Wizard({ start }: { start: SetupStart }) {
  const [values, setValues] = useState(start.values as Values);
  const [step, setStep] = useState(STEP_NAMES[0]!);
  // Each response is stored with the values that it applies to (`of`).
  const [review, setReview] = useState<Review & { of: Values } | null>(null);
  const [found, setFound] = useState<{ of: Values; notes: Note[] } | null>(null);
  const [status, setStatus] = useState({ text: "", busy: false });
  const failed = (thrown: unknown) => setStatus({ text: errorMessage(thrown), busy: false });
  useTask(() => {
    let isLatest = true;
    const reviewed = (answer: Review) => isLatest && setReview({ ...answer, of: values });
    const timer = setTimeout(() => void settle(post<Review>("review", { values }), reviewed, failed), DEBOUNCE_MS);
    return () => {
      isLatest = false;
      clearTimeout(timer);
    };
  }, [values]);
  const preflight = () => {
    setStatus({ text: "Running the preflight check…", busy: true });
    void settle(post<Note[]>("preflight", { values }), (notes) => {
      setFound({ of: values, notes });
      setStatus({ text: "The results are shown next to each field and under Review.", busy: false });
    }, failed);
  };
  const finish = (event: Event) => {
    event.preventDefault();
    const mayRestart = new FormData(event.target as HTMLFormElement).has("restart");
    setStatus({ text: "Saving the configuration…", busy: true });
    void settle(post<string>("finish", { values, mayRestart }), (text) => setStatus({ text, busy: true }), failed);
  };
  const notes = [...review?.notes ?? [], ...found?.of === values ? found.notes : []];
  const isReady = review?.of === values && review.valid && !status.busy;
  const set = (path: readonly string[], value: unknown) => setValues((all) => withValue(all, path, value) as Values);
  const all = {
    ...Object.fromEntries(Object.keys(values).map((key) => [key, {}])),
    ...(start.schema as Schema).properties,
  };
  const keys = Object.fromEntries(Object.entries(all).filter(([key]) => stepOf(key) === step)) as Record<
    string,
    Schema
  >;
  const errorsIn = (name: string) =>
    notes.filter(({ keyPath, status }) => keyPath !== "" && status === "error" && stepOf(keyPath) === name).length;
  return (
    <div>
      <nav aria-label="Steps">
        {STEP_NAMES.map((name, index) => (
          <button
            key={name}
            type="button"
            aria-current={name === step ? "step" : "false"}
            onClick={() => setStep(name)}
          >
            {index + 1}. {name}
            {errorsIn(name) > 0 && ` (${errorsIn(name)} to fix)`}
          </button>
        ))}
      </nav>
      <section class="card" key={step}>
        <h2>{step}</h2>
        {step !== "Review"
          ? (
            <Keys
              form={{ notes, set }}
              path={[]}
              keys={keys}
              shown={STEPS[step]!.slice(0, step === STEP_NAMES[0] ? 2 : 1)}
              value={values}
            />
          )
          : (
            <form onSubmit={finish}>
              <Notes
                notes={notes.map((note) => ({
                  ...note,
                  message: [note.keyPath, note.message].filter(Boolean).join(": "),
                }))}
              />
              {!start.isNew && <pre aria-label="Changes">{review?.changes.join("\n") || "No changes."}</pre>}
              <pre aria-label="Configuration">{review?.text}</pre>
              {!start.isNew && (
                <label class="bar">
                  <input type="checkbox" name="restart" /> Allow groups to move to apply this change
                </label>
              )}
              <button type="submit" class="primary" disabled={!isReady || review.changes.length === 0 && !start.isNew}>
                {start.isNew ? "Save configuration and key" : "Apply to all servers"}
              </button>
            </form>
          )}
      </section>
      <div class="bar">
        <p role="status">{status.text}</p>
        <button type="button" disabled={!isReady} onClick={preflight}>Run preflight on this server</button>
      </div>
    </div>
  );
}
