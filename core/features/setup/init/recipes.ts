/**
 * The recipes for `baton init --recipe` (the ready-made configurations in `examples/recipes`), and the substitution of
 * a cluster's values into them.
 *
 * @module
 */
import container from "../../../../examples/recipes/container.yaml" with { type: "text" };
import haproxy from "../../../../examples/recipes/haproxy.yaml" with { type: "text" };
import iis from "../../../../examples/recipes/iis.yaml" with { type: "text" };
import mysql from "../../../../examples/recipes/mysql.yaml" with { type: "text" };
import nginx from "../../../../examples/recipes/nginx.yaml" with { type: "text" };
import patroni from "../../../../examples/recipes/patroni.yaml" with { type: "text" };
import postgresql from "../../../../examples/recipes/postgresql.yaml" with { type: "text" };
import redis from "../../../../examples/recipes/redis.yaml" with { type: "text" };
import samba from "../../../../examples/recipes/samba.yaml" with { type: "text" };
import sqlServer from "../../../../examples/recipes/sql-server.yaml" with { type: "text" };

/** The texts by their names. */
export const RECIPES: Readonly<Record<string, string>> = {
  postgresql,
  patroni,
  mysql,
  redis,
  nginx,
  haproxy,
  samba,
  container,
  iis,
  "sql-server": sqlServer,
};

/** Returns a recipe by its name, or by its name in an earlier release. Undefined if there is none. */
export function recipeNamed(name: string): string | undefined {
  return name === "windows-service" ? iis : Object.hasOwn(RECIPES, name) ? RECIPES[name] : undefined;
}

/** The placeholder volume in the recipes with a mirror on Linux. */
export const SAMPLE_VOLUME = "/dev/sdf";
/** The placeholder for the address that clients connect to, in all recipes. */
export const SAMPLE_ADDRESS = "10.1.0.20";

/**
 * The values for a recipe. `cluster`, `servers`, `quorum` and `vip` are YAML for the lines with those keys; the others
 * replace the placeholders.
 */
export interface RecipeValues {
  cluster: string;
  servers: string;
  /** Absent: the servers need no extra vote. */
  quorum?: string | undefined;
  vip: string;
  address?: string | undefined;
  /** The mirror's volume on the first server, and on the second one if it has another name there. */
  volume?: string | undefined;
  second?: { server: string; volume: string } | undefined;
}

/** Returns a recipe with these values. */
export function fillRecipe(recipe: string, { address, volume, second, ...lines }: RecipeValues): string {
  const own = second ? `, individually: { ${second.server}: { dataPartition: ${second.volume} } }` : "";
  const filled = recipe.replaceAll("\r\n", "\n")
    .replace(/(type: mirror-disk.*) \}/, (_, start) => `${start}${own} }`)
    .replaceAll(SAMPLE_VOLUME, () => volume ?? SAMPLE_VOLUME)
    .replaceAll(SAMPLE_ADDRESS, () => address ?? SAMPLE_ADDRESS);
  return (["cluster", "servers", "quorum", "vip"] as const).reduce((text, key) => {
    const [line, value] = [new RegExp(`^( *${key}: ).*\\n`, "m"), lines[key]];
    if (!line.test(text)) throw new Error(`the recipe has no line for ${key}`);
    return text.replace(line, (_, start) => value === undefined ? "" : `${start}${value}\n`);
  }, filled);
}
