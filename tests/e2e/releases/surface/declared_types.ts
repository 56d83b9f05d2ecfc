/**
 * Adds TypeScript types to a surface (a description of Baton's public interface, see `lines.ts`), as `deno doc` reads
 * them. It follows names, and knows the few operators that the public types use; a computed type is an object without
 * fields.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { ANY, type Surface } from "./lines.ts";

/** A type where it is written. `args`: the values of the type parameters there. */
interface Written {
  // deno-lint-ignore no-explicit-any -- the nodes of `deno doc` have no published types.
  node: any;
  file: string;
  args: Readonly<Record<string, Written>>;
}

/** One form of a value, with the steps that lead into it. */
interface Form {
  type: string;
  inner?: Map<string, Written>;
}

const TYPE_IMPORTS = /^(?:import|export) (?:type [^;]*?|\{[^}]*\btype [^;]*?) from "(\.[^"]+)";/gm;
const keyword = (value: string) => ({ kind: "keyword", value });

/** The types of some files, and of those from which they import types. */
export class DeclaredTypes {
  private constructor(private readonly modules) {}

  static async read(root: URL, files: readonly string[]): Promise<DeclaredTypes> {
    const urls = new Set(files.map((file) => new URL(file, root).href));
    for (const url of urls) {
      for (const [, path] of (await Deno.readTextFile(new URL(url))).matchAll(TYPE_IMPORTS)) {
        urls.add(new URL(path!, url).href);
      }
    }
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["doc", "--json", "--private", ...urls],
      cwd: fileURLToPath(root),
    }).output();
    if (!success) throw new Error(`deno doc has failed: ${new TextDecoder().decode(stderr)}`);
    return new DeclaredTypes(JSON.parse(new TextDecoder().decode(stdout)).nodes);
  }

  /** Returns the names of the types that a file exports. */
  exported(file: URL): string[] {
    return this.modules[file.href].symbols.filter(({ declarations: [{ declarationKind, kind }] }) =>
      declarationKind === "export" && (kind === "interface" || kind === "typeAlias")
    ).map(({ name }) => name);
  }

  /** Returns whether the file declares or imports a type. */
  has(file: URL, name: string): boolean {
    return this.#find(file.href, name) !== undefined;
  }

  /** Adds a type. Where it refers to one of `named`, which has lines of its own, only that name is added. */
  add(surface: Surface, path: string, file: URL, name: string, named: readonly string[] = []): void {
    if (!this.#find(file.href, name)) throw new Error(`${file.href} has no type ${name}`);
    const visit = (path: string, forms: Form[], above: readonly unknown[]) => {
      for (const { type, inner = [] } of forms) {
        surface.add(path, type);
        for (const [step, written] of inner) {
          if (!above.includes(written.node)) visit(path + step, this.#forms(written, named), [...above, written.node]);
        }
      }
    };
    visit(path, this.#named(name, [], file.href, named), []);
  }

  #find(file: string, name: string) {
    const module = this.modules[file];
    const declared = module?.symbols.find((symbol) => symbol.name === name)?.declarations[0];
    if (declared?.kind === "reference") return this.#find(declared.def.target.filename, name);
    if (declared) return { ...declared, file: declared.location.filename };
    const imported = module?.imports?.find(({ importedName }) => importedName === name);
    return imported && this.#find(imported.src, imported.originalName);
  }

  #forms(written: Written, named: readonly string[]): Form[] {
    const { kind, value } = written.node ?? keyword(ANY);
    const at = (node): Written => ({ ...written, node });
    const of = (node, stops = named) => this.#forms(at(node), stops);
    switch (kind) {
      case "keyword":
        return [{ type: { undefined: "absent", unknown: ANY }[value] ?? value }];
      case "literal":
        return [{ type: value.kind === "template" ? "string" : JSON.stringify(value[value.kind]) }];
      case "union":
        return value.flatMap((node) => of(node));
      case "intersection":
        return value.map((node) => of(node, [])).reduce(both);
      case "parenthesized":
        return of(value);
      case "typeOperator":
        return value.operator === "readonly" ? of(value.tsType) : [{ type: "string" }];
      case "array":
      case "rest":
        return [list(at(value))];
      case "tuple":
        return value.map((node) => node.kind === "rest" ? of(node.value)[0] : list(at(node)));
      case "typeLiteral":
        return [members(value, at)];
      case "fnOrConstructor": {
        const params = value.params.map((param, index) => [`(${index + 1})`, at((param.left ?? param).tsType)]);
        return [{ type: "function", inner: new Map([...params, ["()", at(value.tsType)]]) }];
      }
      case "indexedAccess": {
        const step = value.indexType.kind === "literal" ? `.${value.indexType.value.string}` : "[]";
        return of(value.objType, []).flatMap(({ inner }) =>
          inner?.has(step) ? this.#forms(inner.get(step)!, named) : [{ type: "object" }]
        );
      }
      case "typeRef": {
        const { typeName: name, typeParams = [] } = value;
        if (written.args[name]) return this.#forms(written.args[name], named);
        return named.includes(name) ? [{ type: name }] : this.#named(name, typeParams.map(at), written.file, named);
      }
      default:
        return [{ type: "object" }];
    }
  }

  #named(name: string, given: Written[], file: string, named: readonly string[]): Form[] {
    const declared = this.#find(file, name);
    if (!declared) return this.#builtIn(name, given, named);
    const { kind, def } = declared;
    if (kind !== "interface" && kind !== "typeAlias") return [{ type: name }];
    const open = { node: keyword(ANY), file, args: {} };
    const args = Object.fromEntries((def.typeParams ?? []).map(({ name }, index) => [name, given[index] ?? open]));
    const at = (node): Written => ({ node, file: declared.file, args });
    if (kind === "typeAlias") return this.#forms(at(def.tsType), named);
    return [...(def.extends ?? []).map((node) => this.#forms(at(node), [])), [members(def, at)]].reduce(both);
  }

  #builtIn(name: string, [first, second]: Written[], named: readonly string[]): Form[] {
    if (first === undefined) return [{ type: name }];
    if (name === "Record") return [{ type: "object", inner: new Map([[".*", second!]]) }];
    if (name === "Array" || name === "ReadonlyArray") return [list(first)];
    if (name === "NonNullable") return this.#forms(first, named).filter(({ type }) => !/^(null|absent)$/.test(type));
    if (["Promise", "Readonly", "Partial"].includes(name)) return this.#forms(first, named);
    if (name !== "Omit" && name !== "Pick") return [{ type: name }];
    const steps = this.#forms(second!, []).map(({ type }) => `.${type.slice(1, -1)}`);
    return this.#forms(first, []).map(({ type, inner = [] }) => ({
      type,
      inner: new Map([...inner].filter(([step]) => steps.includes(step) === (name === "Pick"))),
    }));
  }
}

function list(element: Written): Form {
  return { type: "array", inner: new Map([["[]", element]]) };
}

function members({ properties = [], methods = [], indexSignatures = [] }, at: (node) => Written): Form {
  const functions = methods.map(({ name, optional, params, returnType: tsType }) => ({
    name,
    optional,
    tsType: { kind: "fnOrConstructor", value: { params, tsType } },
  }));
  const inner = [...properties, ...functions, ...indexSignatures].map(({ name = "*", optional, tsType }) =>
    [`.${name}`, at(optional ? { kind: "union", value: [tsType, keyword("undefined")] } : tsType)] as const
  );
  return { type: "object", inner: new Map(inner) };
}

/** Returns the forms of a value that has both types. Of a field that both have, the second one is the narrower. */
function both(first: Form[], second: Form[]): Form[] {
  return first.flatMap((one) =>
    second.map((other) => ({ type: other.type, inner: new Map([...one.inner ?? [], ...other.inner ?? []]) }))
  );
}
