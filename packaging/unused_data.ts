/**
 * Removes data that no code uses from a bundled script. The AWS SDK describes every operation of a service in one
 * module. The bundler keeps most of that, because it can't tell that an object with a computed key has no effect.
 *
 * @module
 */
import { type AnyNode, parse, type Token, tokTypes } from "acorn";

/** A statement that only gives data a name. */
interface Declaration {
  name: string;
  start: number;
  end: number;
}

/** Returns the script without the top-level variables that are plain data, and that no other code can reach. */
export function withoutUnusedData(script: string): string {
  const tokens: Token[] = [];
  const { body } = parse(script, { ecmaVersion: "latest", sourceType: "module", onToken: tokens });
  const declarations = body.flatMap((statement) => declarationOf(statement) ?? []);
  // Any word with the name of a variable counts as a use, so too much is kept, but never too little.
  const used = new Set<string>();
  const uses = new Map(declarations.map(({ name }) => [name, [] as string[]]));
  let next = 0;
  for (const { type, start, end } of tokens) {
    if (type !== tokTypes.name) continue;
    while (next < declarations.length && declarations[next]!.end <= start) next += 1;
    const [around, word] = [declarations[next], script.slice(start, end)];
    if (around !== undefined && around.start <= start) uses.get(around.name)!.push(word);
    else used.add(word);
  }
  for (const name of used) for (const word of uses.get(name) ?? []) used.add(word);
  let [kept, copied] = ["", 0];
  for (const { start, end } of declarations.filter(({ name }) => !used.has(name))) {
    kept += script.slice(copied, start);
    copied = script[end] === "\n" ? end + 1 : end;
  }
  return kept + script.slice(copied);
}

function declarationOf(statement: AnyNode): Declaration | undefined {
  if (statement.type !== "VariableDeclaration" || statement.kind !== "var") return undefined;
  const [only, ...others] = statement.declarations;
  if (others.length > 0 || only?.id.type !== "Identifier" || !isData(only.init)) return undefined;
  return { name: only.id.name, start: statement.start, end: statement.end };
}

function isData(node: AnyNode | null | undefined): boolean {
  switch (node?.type) {
    case "Literal":
    case "Identifier":
    case "ArrowFunctionExpression":
      return true;
    case "TemplateLiteral":
      return node.expressions.length === 0;
    case "UnaryExpression":
      return node.argument.type === "Literal";
    case "BinaryExpression":
      return node.left.type === "Literal" && node.right.type === "Literal";
    case "ArrayExpression":
      return node.elements.every(isData);
    case "ObjectExpression":
      return node.properties.every(isData);
    case "Property":
      return isData(node.key) && isData(node.value);
    default:
      return false;
  }
}
