/** The words for what keeps a server from taking a group over. */
import type { Obstacle } from "../cluster/protocol/obstacle.ts";
import { quoted } from "./words.ts";

/** Returns the predicate of a sentence whose subject is the server. */
export function obstacleText({ kind, group = "it", name, code, message }: Obstacle): string {
  const said = message === undefined ? "" : code === undefined ? `: ${message}` : ` ${quoted({ code, message })}`;
  switch (kind) {
    case "start":
      return `failed its last start of ${group}: ${name}${said}`;
    case "preflight":
      return `would fail to take ${group}: ${name}${said}`;
    case "vote":
      return `can't reach the vote ${name}${said}`;
    case "write":
      return `can't write to the witness${said}`;
    case "write-untested":
      return `can't test writes to the witness${said}`;
  }
}

/** Returns what removes the obstacle. */
export function obstacleRemedy({ kind, group, name }: Obstacle, server: string): string {
  switch (kind) {
    case "start":
      return `fix ${name} on ${server}, then: baton reset ${group}`;
    case "preflight":
      return `fix ${name} on ${server}: baton check --here there says how, and clears this once it passes`;
    case "vote":
      return `restore the access of ${server} to ${name}: baton check --here there`;
    case "write":
      return `check the space, quota and permissions of the witness, then on ${server}: baton check --here`;
    case "write-untested":
      return `let each server read and write the key CLUSTER/.probe-SERVER; on AWS: baton iam-policy`;
  }
}
