/** Mistypes the values of a cluster's configuration one after the other, and judges each reload by a client. */
import assert from "node:assert/strict";
import { isScalar, parseDocument, visit } from "yaml";
import type { Guest } from "../../kit/guests/guest.ts";
import { nowMs } from "../../kit/commands.ts";
import { totalMs } from "../../kit/intervals.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import { SERVICES } from "../services/services.ts";
import { type BackEnd, Site } from "../services/site.ts";

const FILE = "/etc/baton/cluster.yaml";
const COMMAND_MS = 330_000;
/** A wrong check of a recipe has started its recovery after this time. */
const WATCH_MS = 9_000;
/** The time for a cluster to serve with a standby again. */
const RECOVERY_MS = 60_000;

/** The typos that Baton accepts although they make the service unavailable, and why it can't detect them. */
const UNKNOWABLE: Readonly<Record<string, string>> = {
  "groups.main.resources.vip.ip": "another free address of the subnet is a valid choice",
};

interface Typo {
  key: string;
  value: string;
  text: string;
}

/** Returns a value with two characters swapped, with one left out, and with a wrong digit, all near its end. */
function slipsOf(value: string): string[] {
  const letters = [...value];
  const [last, digit] = [value.search(/\w\W*$/), value.search(/\d\D*$/)];
  const swap = letters.findLastIndex((one, index) => index > 0 && index < last && one !== letters[index - 1]);
  return [
    ...swap > 0 ? [letters.toSpliced(swap - 1, 2, letters[swap], letters[swap - 1])] : [],
    value.length > 1 ? letters.toSpliced(digit === -1 ? last - 1 : digit, 1) : [value, value],
    ...digit === -1 ? [] : [letters.with(digit, String((Number(letters[digit]) + 3) % 10))],
  ].map((slip) => slip.join(""));
}

function typosOf(yaml: string): Typo[] {
  const typos: Typo[] = [];
  visit(parseDocument(yaml), {
    Scalar(role, { range, type }, path) {
      if (role === "key") return;
      const key = path.flatMap((node) => "key" in node && isScalar(node.key) ? node.key.value : []).join(".");
      const quote = type === "PLAIN" ? 0 : 1;
      const [from, to] = [range![0] + quote, range![1] - quote];
      for (const value of slipsOf(yaml.slice(from, to))) {
        typos.push({ key, value, text: yaml.slice(0, from) + value + yaml.slice(to) });
      }
    },
  });
  return typos;
}

async function reload(guest: Guest, text: string): Promise<{ status: number; out: string }> {
  await guest.write(FILE, text);
  return await guest.try("baton reload --allow-restart 2>&1", COMMAND_MS);
}

/** Defines the test of one service, for the keys that match. */
export function testTypos(name: string, backEnd: BackEnd, keys = /./): void {
  Deno.test(`typos: ${name} is served and has a standby after each`, async () => {
    await using site = await Site.start(SERVICES[name]!, "baton", backEnd);
    await site.manage();
    const guest = site.guests.guest(1);
    const yaml = await guest.run(`cat ${FILE}`);
    const isHealthy = async () => site.client.servedSince(nowMs() - 2_000) && await site.manager.isReady();
    const generation = () => guest.run("grep -o '\"generation\":[0-9]*' /var/lib/baton/applied.json || true");
    const harmful: string[] = [];
    await site.rest();
    for (const { key, value, text } of typosOf(yaml).filter(({ key }) => keys.test(key))) {
      const [fromMs, before] = [nowMs(), await generation()];
      const { status, out } = await reload(guest, text);
      const tookMs = nowMs() - fromMs, isCommitted = await generation() !== before;
      if (isCommitted) await sleep(WATCH_MS);
      const hasRecovered = await happensWithin(key in UNKNOWABLE ? WATCH_MS : RECOVERY_MS, isHealthy, 250);
      const downMs = totalMs(site.client.outages(fromMs));
      const fate = status === 0 ? "accepted" : isCommitted ? "failed after its commit" : "refused";
      const harm = hasRecovered ? "" : `; NOT SERVED with a standby (${UNKNOWABLE[key] ?? "a failure"})`;
      const [took, down] = [tookMs, downMs].map((ms) => (ms / 1_000).toFixed(1));
      console.log(`figure: ${key}: ${value}: ${fate} in ${took} s, down for ${down} s${harm}`);
      if (!hasRecovered && !(key in UNKNOWABLE)) harmful.push(`${key}: ${value}\n${out}`);
      if (!isCommitted) continue;
      const back = await reload(guest, yaml);
      assert.equal(back.status, 0, `the correction of ${key}: ${value}\n${out}\n${back.out}`);
      await site.rest();
    }
    assert.deepEqual(harmful, []);
  });
}
