/**
 * Ties a validator to a type that is declared elsewhere. The engine and the other pure packages import no library, so
 * their types can't be derived from a validator. A plain annotation would not notice a forgotten optional field, which
 * the validator would then silently drop from every heartbeat and every stored state.
 *
 * @module
 */
import type * as z from "zod/mini";

type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;

/** The paths of the fields and variants that `Declared` has and `Checked` lacks. */
type Missing<Declared, Checked, Path extends string = ""> = IsSame<Declared, Checked> extends true ? never
  : Declared extends undefined ? never
  : MissingInVariant<Declared, Extract<Checked, Declared>, Path>;

type MissingInVariant<Declared, Checked, Path extends string> = [Checked] extends [never] ? Path
  : Declared extends readonly unknown[] ? Missing<Declared[number], Checked[number & keyof Checked], Path>
  : Declared extends object ? {
      [Key in keyof Declared & string]: Key extends keyof Checked
        ? Missing<Declared[Key], Checked[Key], `${Path}.${string extends Key ? "*" : Key}`>
        : `${Path}.${Key}`;
    }[keyof Declared & string]
  : never;

/** Accepts anything if no path is missing. Otherwise the compiler's error names the paths. */
type Complete<Paths> = [Paths] extends [never] ? unknown : { missingInSchema: Paths };

/**
 * Returns a function that passes a schema through, and compiles only if that schema covers all of `Declared`.
 * `Dropped`: the paths that the schema omits on purpose.
 */
export function schemaOf<Declared, Dropped extends string = never>(): <Schema extends z.ZodMiniType<Declared>>(
  schema: Schema & Complete<Exclude<Missing<Declared, z.output<Schema>>, Dropped>>,
) => z.ZodMiniType<Declared> {
  return (schema) => schema;
}

// These fail to compile if `Missing` stops noticing a field, a variant or a value.
".a.b" satisfies Missing<{ a: { b?: true; c: 1 }[] }, { a: { c: 1 }[] }>;
"" satisfies Missing<{ type: "a" } | { type: "b" }, { type: "a" }>;
".a" satisfies Missing<{ a: "x" | "y" }, { a: "x" }>;
