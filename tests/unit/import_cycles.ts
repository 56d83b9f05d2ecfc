/** Finds files or packages that import each other, even indirectly or only for types. */
import { posix } from "node:path";
import { importsOf } from "./source_scanner.ts";

/**
 * Returns the import cycles among `sources` (path -> text), each as a sorted list of its members. `unitOf` names the
 * member that a file belongs to: by default, the file itself. Strongly connected components, after Tarjan (1972).
 */
export function importCycles(sources: ReadonlyMap<string, string>, unitOf = (path: string) => path): string[][] {
  const edges = new Map<string, string[]>();
  for (const [path, source] of sources) {
    const targets = importsOf(source).map(({ specifier }) => posix.join(posix.dirname(path), specifier));
    const units = targets.filter((target) => sources.has(target)).map(unitOf);
    edges.set(unitOf(path), [...new Set([...edges.get(unitOf(path)) ?? [], ...units])]);
  }
  const found: string[][] = [];
  const order = new Map<string, number>();
  const stack: string[] = [];
  /** Returns the earliest file on the stack that is reachable from `path`. */
  const visit = (path: string): number => {
    const own = order.size;
    order.set(path, own);
    stack.push(path);
    let earliest = own;
    for (const target of edges.get(path) ?? []) {
      if (!order.has(target)) earliest = Math.min(earliest, visit(target));
      else if (stack.includes(target)) earliest = Math.min(earliest, order.get(target)!);
    }
    if (earliest === own) {
      const part = stack.splice(stack.indexOf(path));
      if (part.length > 1) found.push(part.sort());
    }
    return earliest;
  };
  for (const path of edges.keys()) if (!order.has(path)) visit(path);
  return found;
}
