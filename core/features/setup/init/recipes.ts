/**
 * The recipes of `examples/recipes`, and how they get the values of a cluster.
 *
 * @module
 */
import container from "../../../../examples/recipes/container.yaml" with { type: "text" };
import nginx from "../../../../examples/recipes/nginx.yaml" with { type: "text" };
import patroni from "../../../../examples/recipes/patroni.yaml" with { type: "text" };
import postgresql from "../../../../examples/recipes/postgresql.yaml" with { type: "text" };
import samba from "../../../../examples/recipes/samba.yaml" with { type: "text" };
import windows from "../../../../examples/recipes/windows-service.yaml" with { type: "text" };

/** The texts by their names. */
export const RECIPES: Readonly<Record<string, string>> = {
  postgresql,
  patroni,
  nginx,
  samba,
  container,
  "windows-service": windows,
};

/** The volume that a recipe with a mirror names. */
export const SAMPLE_VOLUME = "/dev/sdf";

/** The values of the lines with these keys, as YAML; and the volume of a mirror. */
export interface Ingredients {
  cluster: string;
  servers: string;
  /** Absent: the servers are a majority by themselves. */
  quorum?: string | undefined;
  vip: string;
  volume?: string | undefined;
}

/** Returns a recipe with these values. */
export function cooked(recipe: string, { cluster, servers, quorum, vip, volume = SAMPLE_VOLUME }: Ingredients): string {
  return Object.entries({ cluster, servers, quorum, vip }).reduce(
    (text, [key, value]) =>
      text.replace(
        new RegExp(`^( *${key}: ).*\\n`, "m"),
        (_, start) => value === undefined ? "" : `${start}${value}\n`,
      ),
    recipe.replaceAll(SAMPLE_VOLUME, () => volume),
  );
}
