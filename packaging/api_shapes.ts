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
import { createRequire } from "node:module";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import * as ast from "typescript/ast";
// The synchronous API does not run on Deno.
import * as ts from "typescript/async";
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

const COMPILER_OPTIONS: ts.RawCompilerOptions = {
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  module: ts.ModuleKind.Preserve,
  target: ast.ScriptTarget.ESNext,
  lib: ["lib.esnext.d.ts"],
  types: [],
};

/** Returns the schemas of all types in `core` that have the tag `@api`, by their component names. */
export async function apiShapes(root: string): Promise<Record<string, Schema>> {
  const files = globSync("core/**/*.ts", { cwd: root }).map((file) => join(root, file))
    .filter((file) => readFileSync(file, "utf8").includes("* @api "));
  await using compiler = new ts.API({ cwd: root, tsserverPath: compilerPath() });
  const program = await compiler.createProgram(files, COMPILER_OPTIONS);
  const shapes = new Shapes(program.getProject().checker);
  for (const file of files) {
    for (const statement of (await program.getSourceFile(file))!.statements) {
      if (ast.isInterfaceDeclaration(statement) || ast.isTypeAliasDeclaration(statement)) {
        await shapes.declare(statement.name);
      }
    }
  }
  return await shapes.components();
}

/** Returns the native compiler. TypeScript itself looks for it only in `node_modules`, which this project does not have. */
function compilerPath(): string {
  const { platform, arch } = process;
  const manifest = createRequire(import.meta.resolve("typescript"))
    .resolve(`@typescript/typescript-${platform}-${arch}/package.json`);
  return join(manifest, "../lib", platform === "win32" ? "tsc.exe" : "tsc");
}

const reference = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });

class Shapes {
  readonly #named = new Map<ts.Type, Doc>();
  readonly #components: Record<string, Schema> = {};

  constructor(private readonly checker: ts.Checker) {}

  /** Registers a type, if it has the tag `@api`. */
  async declare(name: ast.Identifier): Promise<void> {
    const symbol = (await this.checker.getSymbolAtLocation(name))!;
    const doc = await this.#docOf(symbol);
    if (doc.api !== undefined) this.#named.set(await this.checker.getDeclaredTypeOfSymbol(symbol), doc);
  }

  async components(): Promise<Record<string, Schema>> {
    for (const [type, { api, description }] of this.#named) {
      this.#components[api!] = { ...await this.#structure(await membersOf(type), {}, api!), description };
    }
    return Object.fromEntries(Object.entries(this.#components).sort(([a], [b]) => a < b ? -1 : 1));
  }

  /** `path` locates the type, for error messages. */
  async #schema(type: ts.Type, doc: Doc, path: string): Promise<Schema> {
    if (doc.opaque || type.flags & ts.TypeFlags.Unknown) return {};
    const all = await membersOf(type);
    const values = all.filter(({ flags }) => !(flags & (ts.TypeFlags.Null | ts.TypeFlags.Undefined)));
    const schema = await this.#reference(type, values) ?? await this.#structure(values, doc, path);
    return all.some(({ flags }) => flags & ts.TypeFlags.Null) ? { anyOf: [schema, { type: "null" }] } : schema;
  }

  /** Returns the reference to a component; undefined if the type is not a component. */
  async #reference(type: ts.Type, values: readonly ts.Type[]): Promise<Schema | undefined> {
    const named = this.#named.get(values.length === 1 ? await this.#widened(values[0]!) : type);
    if (named !== undefined) return reference(named.api!);
    if (!values.every(isObject)) return undefined;
    // Each kind of reason has a type of its own, and all of them share one component.
    const isReason = await propertyOfAll(values, "kind") && await propertyOfAll(values, "text");
    return isReason ? reference("Reason") : undefined;
  }

  /** Returns the base of an interface that only narrows the properties of that base; otherwise the type itself. */
  async #widened(type: ts.Type): Promise<ts.Type> {
    const [base] = await type.getBaseTypes() ?? [];
    if (base === undefined || this.#named.has(type)) return type;
    return (await base.getProperties()).length === (await type.getProperties()).length ? base : type;
  }

  async #structure(values: readonly ts.Type[], doc: Doc, path: string): Promise<Schema> {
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
    const item = await first.getNumberIndexType();
    const entry = await first.getStringIndexType();
    if (entry !== undefined) {
      return { type: "object", additionalProperties: await this.#schema(entry, doc, `${path}.*`) };
    }
    if (item !== undefined) return { type: "array", items: await this.#schema(item, doc, `${path}[]`) };
    return await this.#object(values, path);
  }

  async #object(values: readonly ts.Type[], path: string): Promise<Schema> {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    for (const symbol of await values[0]!.getProperties()) {
      const { name } = symbol;
      const own = await propertyOfAll(values, name);
      if (own === undefined) continue;
      const types = [...new Set(await this.checker.getTypeOfSymbol(own))];
      const doc = await this.#docOf(symbol);
      const { api, description } = doc;
      const at = `${path}.${name}`;
      const schema = types.length === 1 || doc.opaque ? await this.#schema(types[0]!, doc, at) : await this.#structure(
        [...new Set((await Promise.all(types.map(membersOf))).flat())].filter(isDefined),
        doc,
        at,
      );
      if (api !== undefined) this.#components[api] = { ...schema, description };
      properties[name] = api === undefined ? { ...schema, description } : reference(api);
      if (own.every(({ flags }) => !(flags & ts.SymbolFlags.Optional))) required.push(name);
    }
    return { type: "object", properties, ...required.length > 0 && { required } };
  }

  /** A property of an intersection has several declarations. The last one with a comment is the most specific. */
  async #docOf(symbol: ts.Symbol): Promise<Doc> {
    const nodes = await Promise.all(symbol.declarations.map((handle) => handle.resolve()));
    const comment = nodes.flatMap((node) => ast.getJSDocCommentsAndTags(node!)).findLast(ast.isJSDoc);
    const text = ast.getTextOfJSDocComment(comment?.comment) ??
      await symbol.getDocumentationComment(this.checker);
    const tag = (name: string) => comment?.tags?.find(({ tagName }) => tagName.text === name);
    return {
      description: text.replaceAll(/\s+/g, " ") || undefined,
      api: ast.getTextOfJSDocComment(tag("api")?.comment),
      open: tag("open") !== undefined,
      opaque: tag("opaque") !== undefined,
    };
  }
}

/** Returns the property of each type; undefined unless all of them have it. */
async function propertyOfAll(types: readonly ts.Type[], name: string): Promise<ts.Symbol[] | undefined> {
  const found = await Promise.all(types.map((type) => type.getProperty(name)));
  return found.every((symbol) => symbol !== undefined) ? found : undefined;
}

async function membersOf(type: ts.Type): Promise<readonly ts.Type[]> {
  return type.isUnionType() ? await type.getTypes() : [type];
}

function isObject({ flags }: ts.Type): boolean {
  return (flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
}

function isDefined({ flags }: ts.Type): boolean {
  return !(flags & ts.TypeFlags.Undefined);
}

if (import.meta.main) {
  const root = fileURLToPath(new URL("..", import.meta.url));
  await Deno.writeTextFile(join(root, "core/http/shapes.json"), `${JSON.stringify(await apiShapes(root), null, 2)}\n`);
}
