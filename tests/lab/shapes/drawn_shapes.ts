/**
 * Draws the shape `drawn-N` from the seed N: a service and its *neighbors*, the units around it. It leaves out only the
 * combinations that systemd rejects, or that are a failure of the service itself.
 *
 * @module
 */
import { randomOf } from "../../kit/random.ts";
import { type Neighbor, service, type Shape, SHAPES } from "./catalogue.ts";

/** The time that the slowest neighbor needs to finish its work. */
export const SLOW_STOP_MS = 30_000;
const TIES = ["Requires", "Requires", "PartOf", "PartOf", "BindsTo", "Requisite", "StopPropagatedFrom", undefined];
const TYPES = ["simple", "simple", "exec", "notify", "forking"];
const FLAGS: Readonly<Record<string, string>> = { notify: " --notify", forking: " --fork" };
const KILL_MODES = ["control-group", "control-group", "mixed", "process"];
const RESTARTS = ["no", "on-failure", "always"];

type Picker = <const Item>(items: readonly Item[]) => Item;

/** Returns a function that picks an item with these random numbers. */
export function pickerOf(random: () => number): Picker {
  return (items) => items[Math.floor(random() * items.length)]!;
}

const lines = (...all: (string | false | undefined)[]): string => all.filter(Boolean).join("\n");

/** Returns the shape of this name, from the catalogue or drawn. */
export function shapeOf(name: string): Shape | undefined {
  if (Object.hasOwn(SHAPES, name)) return SHAPES[name];
  const seed = /^drawn-(\d+)$/.exec(name)?.[1];
  return seed === undefined ? undefined : drawShape(pickerOf(randomOf(Number(seed))));
}

function drawShape(pick: Picker): Shape {
  const drawn = Array.from({ length: pick([1, 2, 3]) }, (_, index) => drawNeighbor(pick, `u${index + 1}`));
  const type = pick(TYPES);
  const settings = lines(
    `Type=${type}\nExecStart=DAEMON${FLAGS[type] ?? ""}`,
    type === "forking" && "PIDFile=/run/shape/NAME.pid",
    `Restart=${pick(["no", ...RESTARTS])}\nKillMode=${pick(KILL_MODES)}`,
  );
  return {
    files: {
      "NAME.service": service(settings, lines(...drawn.map(({ ofService }) => ofService))),
      ...Object.fromEntries(drawn.map(({ neighbor, text }) => [`NAME-${neighbor.role}.service`, text])),
    },
    // With the short timeout, a slow neighbor stands for one that outlasts the default.
    resource: `type: service, service: NAME${pick(["", ", deactivation: { timeout: 15s }"])}`,
    neighbors: drawn.map(({ neighbor }) => neighbor),
  };
}

/** Returns a neighbor, its unit file, and the lines about it in the service's unit file. */
function drawNeighbor(pick: Picker, role: string): { neighbor: Neighbor; text: string; ofService: string } {
  const [pull, tie] = [pick([undefined, undefined, undefined, "Wants", "Requires"]), pick(TIES)];
  const order = pick(["none", "after", ...pull ? ["before"] : []]);
  const end = pick(pull ? ["never", "at once", "later"] : ["never", "never", "never", "later", "fails", "recycled"]);
  // The service would wait for a long oneshot, and `RuntimeMaxSec=` does not apply to one.
  const type = pick([...TYPES, ...(pull ? end === "at once" : end !== "recycled") ? ["oneshot"] : []]);
  const restart = pick(RESTARTS.filter((one) => one !== "always" || type !== "oneshot" && (!pull || end === "never")));
  const stopMs = pick(pull ? [0, 2_000] : [0, 2_000, SLOW_STOP_MS]);
  const lifeS = pick([5, 9, 13]);
  const ending = {
    "never": "",
    "at once": " --run 0.3",
    "later": ` --run ${lifeS}`,
    "fails": ` --run ${lifeS} --status 1`,
    "recycled": `\nRuntimeMaxSec=${lifeS}`,
  }[end];
  const settings = lines(
    `Type=${type}\nExecStart=PROGRAM NAME ${role}${FLAGS[type] ?? ""} --stop ${stopMs / 1_000}${ending}`,
    pick([false, "ExecStop=-/bin/kill $MAINPID"]),
    `Restart=${restart}\nRestartSec=${pick(["100ms", "1s"])}\nKillMode=${pick(KILL_MODES)}`,
    pick([false, "TimeoutStopSec=4s", "TimeoutStopSec=1h"]),
  );
  const returns = restart === "always" || restart === "on-failure" && (end === "fails" || end === "recycled");
  const life = end === "never" ? "steady" : returns ? "recurring" : "finite";
  return {
    neighbor: { role, isPulled: pull !== undefined, isTied: tie !== undefined, life, stopMs },
    text: service(settings, lines(tie && `${tie}=NAME.service`, order === "after" && "After=NAME.service")),
    ofService: lines(pull && `${pull}=NAME-${role}.service`, order === "before" && `After=NAME-${role}.service`),
  };
}
