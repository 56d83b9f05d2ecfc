/**
 * Derives the JSON Schemas of the HTTP API's responses from their TypeScript types, so that each shape is declared
 * once. Run this to update `core/http/shapes.json`. Doc comments become the descriptions, and can have these tags:
 *
 * - `@api NAME`, on a type or a property: its schema is the component NAME of the OpenAPI document.
 * - `@open`, on a property: later releases may add values, so the schema does not list the present ones.
 * - `@opaque`, on a property: its content may change between releases, so the schema does not describe it.
 *
 * The schema of a union of objects has only the properties that all of them share. This keeps the facts of each kind
 * of reason out of the API.
 *
 * @module
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { BuildError } from "./build_error.ts";

/** A JSON Schema. */
type Schema = Record<string, unknown>;

/** The doc comment of a type or a property. */
interface Doc {
  description?: string;
  api?: string;
  open?: boolean;
  opaque?: boolean;
}

const COMPILER_OPTIONS: ts.CompilerOptions = {
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  module: ts.ModuleKind.Preserve,
  target: ts.ScriptTarget.ESNext,
  lib: ["lib.esnext.d.ts"],
  types: [],
};

/** Returns the schemas of all types in `core` that have the tag `@api`, by their component names. */
export function apiShapes(root: string): Record<string, Schema> {
  const files = globSync("core/**/*.ts", { cwd: root }).map((file) => join(root, file))
    .filter((file) => readFileSync(file, "utf8").includes("* @api "));
  const program = ts.createProgram(files, COMPILER_OPTIONS);
  const shapes = new Shapes(program.getTypeChecker());
  for (const file of files) {
    for (const statement of program.getSourceFile(file)!.statements) {
      if (ts.isInterfaceDeclaration(statement) || ts.isTypeAliasDeclaration(statement)) shapes.declare(statement.name);
    }
  }
  return shapes.components();
}

const reference = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });

class Shapes {
  readonly #named = new Map<ts.Type, Doc>();
  readonly #components: Record<string, Schema> = {};

  constructor(private readonly checker: ts.TypeChecker) {}

  /** Registers a type, if it has the tag `@api`. */
  declare(name: ts.Identifier): void {
    const symbol = this.checker.getSymbolAtLocation(name)!;
    const doc = this.#docOf(symbol);
    if (doc.api !== undefined) this.#named.set(this.checker.getDeclaredTypeOfSymbol(symbol), doc);
  }

  components(): Record<string, Schema> {
    for (const [type, { api, description }] of this.#named) {
      this.#components[api!] = { ...this.#structure(membersOf(type), {}, api!), description };
    }
    return Object.fromEntries(Object.entries(this.#components).sort(([a], [b]) => a < b ? -1 : 1));
  }

  /** `path` locates the type, for error messages. */
  #schema(type: ts.Type, doc: Doc, path: string): Schema {
    if (doc.opaque || type.flags & ts.TypeFlags.Unknown) return {};
    const all = membersOf(type);
    const values = all.filter(({ flags }) => !(flags & (ts.TypeFlags.Null | ts.TypeFlags.Undefined)));
    const schema = this.#reference(type, values) ?? this.#structure(values, doc, path);
    return all.some(({ flags }) => flags & ts.TypeFlags.Null) ? { anyOf: [schema, { type: "null" }] } : schema;
  }

  /** Returns the reference to a component; undefined if the type is not a component. */
  #reference(type: ts.Type, values: readonly ts.Type[]): Schema | undefined {
    const named = this.#named.get(values.length === 1 ? this.#widened(values[0]!) : type);
    if (named !== undefined) return reference(named.api!);
    if (!values.every(isObject)) return undefined;
    // Each kind of reason has a type of its own, and all of them share one component.
    const isReason = values.every((value) => value.getProperty("kind") && value.getProperty("text"));
    return isReason ? reference("Reason") : undefined;
  }

  /** Returns the base of an interface that only narrows the properties of that base; otherwise the type itself. */
  #widened(type: ts.Type): ts.Type {
    const [base] = type.getBaseTypes() ?? [];
    return !this.#named.has(type) && base?.getProperties().length === type.getProperties().length ? base : type;
  }

  #structure(values: readonly ts.Type[], doc: Doc, path: string): Schema {
    const areAll = (flags: ts.TypeFlags) => values.length > 0 && values.every((value) => value.flags & flags);
    if (areAll(ts.TypeFlags.BooleanLike)) return { type: "boolean" };
    if (areAll(ts.TypeFlags.NumberLike)) return { type: "number" };
    if (areAll(ts.TypeFlags.StringLiteral) && !doc.open) {
      return { type: "string", enum: values.map((value) => (value as ts.StringLiteralType).value).sort() };
    }
    if (areAll(ts.TypeFlags.StringLike)) return { type: "string" };
    if (values.length === 0 || !values.every(isObject)) {
      throw new BuildError(`${path} has a type that the API can't describe; simplify it, or tag it with @opaque`);
    }
    const [first] = values as [ts.Type];
    const item = first.getNumberIndexType();
    const entry = first.getStringIndexType();
    if (entry !== undefined) return { type: "object", additionalProperties: this.#schema(entry, doc, `${path}.*`) };
    if (item !== undefined) return { type: "array", items: this.#schema(item, doc, `${path}[]`) };
    return this.#object(values, path);
  }

  #object(values: readonly ts.Type[], path: string): Schema {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    for (const symbol of this.#sharedProperties(values)) {
      const { name } = symbol;
      const own = values.map((value) => value.getProperty(name)!);
      const types = [...new Set(own.map((one) => this.checker.getTypeOfSymbol(one)))];
      const doc = this.#docOf(symbol);
      const { api, description } = doc;
      const at = `${path}.${name}`;
      const schema = types.length === 1 || doc.opaque
        ? this.#schema(types[0]!, doc, at)
        : this.#structure([...new Set(types.flatMap(membersOf))].filter(isDefined), doc, at);
      if (api !== undefined) this.#components[api] = { ...schema, description };
      properties[name] = api === undefined ? { ...schema, description } : reference(api);
      if (own.every(({ flags }) => !(flags & ts.SymbolFlags.Optional))) required.push(name);
    }
    return { type: "object", properties, ...required.length > 0 && { required } };
  }

  #sharedProperties(values: readonly ts.Type[]): ts.Symbol[] {
    return values[0]?.getProperties().filter(({ name }) => values.every((value) => value.getProperty(name))) ?? [];
  }

  /** A property of an intersection has several declarations. The last one with a comment is the most specific. */
  #docOf(symbol: ts.Symbol): Doc {
    const comment = symbol.declarations?.flatMap((node) => ts.getJSDocCommentsAndTags(node)).findLast(ts.isJSDoc);
    const text = ts.getTextOfJSDocComment(comment?.comment) ??
      ts.displayPartsToString(symbol.getDocumentationComment(this.checker));
    const tag = (name: string) => comment?.tags?.find(({ tagName }) => tagName.text === name);
    return {
      description: text.replaceAll(/\s+/g, " ") || undefined,
      api: ts.getTextOfJSDocComment(tag("api")?.comment),
      open: tag("open") !== undefined,
      opaque: tag("opaque") !== undefined,
    };
  }
}

function membersOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

function isObject({ flags }: ts.Type): boolean {
  return (flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
}

function isDefined({ flags }: ts.Type): boolean {
  return !(flags & ts.TypeFlags.Undefined);
}

if (import.meta.main) {
  const root = fileURLToPath(new URL("..", import.meta.url));
  await Deno.writeTextFile(join(root, "core/http/shapes.json"), `${JSON.stringify(apiShapes(root), null, 2)}\n`);
}
