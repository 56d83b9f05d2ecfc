/**
 * Components that the sections of the console's overview share.
 *
 * @module
 */
import type { Child } from "hono/jsx/dom";
import type { Subject } from "../actions/actions.ts";

/** Opens the action dialog for a subject; null if the user may not operate. */
export type OpenActions = ((subject: Subject) => void) | null;

export function ActionsButton({ act, ...subject }: Subject & { act: OpenActions }) {
  return act && (
    <button type="button" aria-label={`Actions for ${subject.name}`} onClick={() => act(subject)}>Actions</button>
  );
}

/**
 * A table whose first cell names its row. On a narrow screen each row becomes a card, with the column headings as
 * labels.
 */
export function Table({ heads, rows }: { heads: string[]; rows: [name: string, ...cells: Child[]][] }) {
  return (
    <table class="card">
      <thead>
        <tr>{heads.map((head) => head === "" ? <td key="" /> : <th key={head} scope="col">{head}</th>)}</tr>
      </thead>
      <tbody>
        {rows.map(([name, ...cells]) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            {cells.map((cell, index) => <td key={index} data-head={heads[index + 1]}>{cell}</td>)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Joins the first names of a list, and counts the rest. */
export function shortList(names: readonly string[], most = 3): string {
  return names.length > most + 1
    ? `${names.slice(0, most).join(", ")} and ${names.length - most} more`
    : names.join(", ");
}
