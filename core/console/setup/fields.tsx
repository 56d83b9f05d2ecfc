/**
 * The form fields of the setup wizard, one for each key of `cluster.yaml`, with their validation messages (`notes`).
 *
 * @module
 */
import { type Child, useLayoutEffect, useRef, useState } from "hono/jsx/dom";
import type { Note } from "../../features/setup/routes.ts";
import { State } from "../display.tsx";
import { isValues, type Schema, type Shape, shapeOf, textOf, valueOf, type Values } from "./shapes.ts";

/** The state that all fields share. */
export interface Form {
  notes: readonly Note[];
  set(path: readonly string[], value: unknown): void;
}

interface FieldProps {
  form: Form;
  path: string[];
  schema: Schema;
  value: unknown;
}

export function Notes({ notes, id }: { notes: readonly Note[]; id?: string }) {
  return (
    <div id={id}>
      {notes.map(({ status, message }) => (
        <p key={message}>
          <State word={status} /> {message}
        </p>
      ))}
    </div>
  );
}

/**
 * The fields for the keys of an object. Those in `shown` or with a value are visible at once, the others on request.
 */
export function Keys({ form, path, keys, shown, value }: Omit<FieldProps, "schema"> & {
  keys: Record<string, Schema>;
  shown: readonly string[];
}) {
  const values = isValues(value) ? value : {};
  // Computed once, so that a field does not move while the user types.
  const [given] = useState(() => Object.keys(values));
  const [more, setMore] = useState(false);
  const isShown = (key: string) => shown.includes(key) || given.includes(key);
  const field = (key: string) => (
    <Field key={key} form={form} path={[...path, key]} schema={keys[key]!} value={values[key]} />
  );
  const others = Object.keys(keys).filter((key) => !isShown(key));
  const label = `More settings for ${path.join(".") || "the cluster"}`;
  return (
    <div>
      <div>{Object.keys(keys).filter(isShown).map(field)}</div>
      {others.length > 0 && (
        <button
          type="button"
          aria-label={label}
          aria-expanded={String(more)}
          onClick={() => setMore(!more)}
        >
          More settings
        </button>
      )}
      <div>{more && others.map(field)}</div>
    </div>
  );
}

function Field({ form, path, schema, value, children }: FieldProps & { children?: Child }): ReturnType<typeof Keys> {
  const [id, name, shape] = [path.join("."), path.at(-1)!, shapeOf(schema, value)];
  const notes = <Notes id={`${id}/notes`} notes={form.notes.filter(({ keyPath }) => keyPath === id)} />;
  if (shape.is === "keys" || shape.is === "named") {
    return (
      <fieldset>
        <legend>{name} {children}</legend>
        <p class="quiet">{schema.description}</p>
        {notes}
        {shape.is === "keys"
          ? <Keys form={form} path={path} keys={shape.keys} shown={shape.required} value={value} />
          : <NamedEntries form={form} path={path} schema={shape.each} value={value} />}
      </fieldset>
    );
  }
  const about = schema.anyOf?.find((one) => one.const === value && one.const)?.description ?? schema.description;
  return (
    <div class="field">
      <label for={id}>{name}</label>
      <Input form={form} path={path} schema={schema} value={value} shape={shape} />
      <div>
        <p class="quiet" id={`${id}/about`}>{about}{shape.is === "lines" && " (one per line)"} {children}</p>
        {notes}
      </div>
    </div>
  );
}

/** An editable map of named entries, such as servers. */
function NamedEntries({ form, path, schema, value }: FieldProps) {
  const values: Values = isValues(value) ? value : {};
  const add = (event: Event) => {
    event.preventDefault();
    const adding = event.target as HTMLFormElement;
    const name = String(new FormData(adding).get("name")).trim();
    if (!Object.hasOwn(values, name)) {
      form.set([...path, name], (schema.anyOf?.[0] ?? schema).type === "object" ? {} : "");
    }
    adding.reset();
  };
  return (
    <div>
      <div>
        {Object.keys(values).map((name) => (
          <Field key={name} form={form} path={[...path, name]} schema={schema} value={values[name]}>
            <button
              type="button"
              aria-label={`Remove ${name}`}
              onClick={() =>
                form.set([...path, name], undefined)}
            >
              Remove
            </button>
          </Field>
        ))}
      </div>
      <form class="bar add" onSubmit={add}>
        <input
          name="name"
          aria-label={`Add to ${path.join(".")}`}
          placeholder="New name"
          pattern="\s*\w\S*\s*"
          required
        />
        <button type="submit">Add</button>
      </form>
    </div>
  );
}

function Input({ form, path, schema, value, shape }: FieldProps & { shape: Shape }) {
  const id = path.join(".");
  const field = useRef<HTMLInputElement & HTMLSelectElement & HTMLTextAreaElement>(null);
  // A later effect could overwrite what the user has entered by then.
  useLayoutEffect(() => void (shape.is !== "fixed" && (field.current!.value = textOf(value))), []);
  const onInput = () => form.set(path, valueOf(field.current!.value, shape));
  const common = { id, ref: field, onInput, "aria-describedby": `${id}/about ${id}/notes` };
  const defaultHint = schema.default === undefined ? "" : `default: ${schema.default}`;
  if (shape.is === "fixed") return <input id={id} readonly value={JSON.stringify(value) ?? "edit in cluster.yaml"} />;
  if (shape.is === "lines") return <textarea {...common} rows={2} />;
  if (shape.is !== "choice") return <input {...common} placeholder={defaultHint} />;
  return (
    <select {...common}>
      {["", ...shape.choices].map(String).map((choice) => (
        <option key={choice} value={choice}>{choice || defaultHint}</option>
      ))}
    </select>
  );
}
