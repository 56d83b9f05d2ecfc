/** The starting point of a new user: two servers, a witness, and the files that `baton init` writes. */
import { Etcd } from "../../../interop/independent/etcd.ts";
import { withJournal } from "../baton.ts";
import type { Guest } from "../guest.ts";
import type { Guests } from "../guests.ts";
import { addressOf, OUTSIDE } from "../network.ts";
import { bringBaton, testedDistribution } from "../tested.ts";

/** The floating address. */
export const ADDRESS = "10.77.0.100";
/** The home of a user whose commands go through sudo. It holds `cluster.yaml` and the key. */
export const HOME = "/home/admin";
/** The time for one of the user's commands, also on a busy machine. */
export const SLOW_MS = 240_000;

/** The user's steps. `init` runs `baton init` with more options, gives both servers the files, and returns the YAML. */
export type SetUp = (a: Guest, b: Guest, init: (more: string) => Promise<string>) => Promise<void>;

/** Takes the steps on two guests, which have Baton as `/host/baton`. */
export async function onServers(guests: Guests, work: SetUp): Promise<void> {
  await using etcd = await Etcd.start(undefined, addressOf(OUTSIDE));
  const [a, b] = [guests.guest(1), guests.guest(2)];
  await bringBaton(guests, "baton");
  // `baton install` puts an executable into the path. For the package, npm does that.
  if (testedDistribution() === "package") {
    await Promise.all([a, b].map((guest) => guest.run("ln -s /host/baton /usr/local/bin/baton")));
  }
  const init = async (more: string) => {
    const where = `--servers a=${a.ip},b=${b.ip} --ip ${ADDRESS} --quorum etcd:${etcd.url}`;
    await Promise.all([a, b].map((guest) => guest.run(`mkdir -p ${HOME}`)));
    await a.run(`cd ${HOME} && /host/baton init ${more} ${where}`, SLOW_MS);
    // On a busy machine, a guest may stall for seconds.
    await a.run(`echo 'timing: relaxed' >>${HOME}/cluster.yaml`);
    for (const name of ["cluster.yaml", "baton.key"]) {
      await b.write(`${HOME}/${name}`, await a.run(`cat ${HOME}/${name}`), "600");
    }
    await Promise.all([a, b].map((guest) => guest.run(`chown -R 1000 ${HOME}`)));
    return await a.run(`cat ${HOME}/cluster.yaml`);
  };
  await withJournal(a, () => withJournal(b, () => work(a, b, init)));
}
