/**
 * An agent's durable state after a power loss at any moment. A real kernel and file system write the state. The test
 * then loads it from every prefix of the writes that reached the disk, including prefixes that end within a write.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { run } from "../../kit/commands.ts";
import { inDirectory } from "../../kit/directory.ts";
import { programs } from "../../kit/guests/programs.ts";
import { startKernels } from "../../kit/guests/kernel.ts";
import { numberOf, savedState, WRITER } from "./lab/saved_state.ts";
import { type Logged, recordedWrites, recordWrites } from "./lab/write_log.ts";

/** The size of a write that a disk does as a whole or not at all, in bytes. */
const SECTOR = 512;
/** How many states the first agent saves, and how many the next one does. */
const FIRST = 10;
const SECOND = 6;

/** Records the writes of a guest's program to its own disk. Returns them with the disk's earlier content. */
async function written(): Promise<{ disk: Uint8Array; log: Logged[] }> {
  await using guests = await startKernels({ disksMb: [16, 256] });
  const guest = guests.guest(1);
  await programs(guests);
  await guest.run("mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 /dev/ubdb");
  const disk = await recordWrites(guest);
  await guest.run("mkdir -p /data && mount /dev/mapper/logged /data");
  const writer = "DENO_DIR=/run/deno /host/deno run -A --no-config /host/state_writer.js /data/state";
  await guest.run(`${writer} 1 ${FIRST}`, 120_000);
  await guest.run(`${writer} ${FIRST + 1} ${SECOND}`, 120_000);
  await guest.run("umount /data");
  return { disk, log: await recordedWrites(guest) };
}

/** Returns the state directory from a disk that lost its power, after the file system's journal was replayed. */
async function stateOn(disk: Uint8Array, scratch: string): Promise<string> {
  const image = join(scratch, "disk");
  const directory = await Deno.makeTempDir({ dir: scratch, prefix: "found-" });
  await Deno.writeFile(image, disk);
  await run(["sh", "-c", 'e2fsck -fy -E journal_only "$0" || [ $? -eq 1 ]', image]);
  await run(["debugfs", "-R", `rdump /state ${directory}`, image]);
  await Deno.mkdir(join(directory, "state"), { recursive: true, mode: 0o700 });
  return join(directory, "state");
}

/** Returns the content of a directory as one string. */
async function contentOf(directory: string): Promise<string> {
  const hash = createHash("sha256");
  const names = [...Deno.readDirSync(directory)].map(({ name }) => name).sort();
  for (const name of names) hash.update(`${name}\0`).update(await Deno.readFile(join(directory, name)));
  return hash.digest("hex");
}

Deno.test("power loss: after every prefix of the writes, the state is the latest acknowledged one or the next", () =>
  inDirectory(async (scratch) => {
    const { disk, log } = await written();
    const known = new Map<string, { number: number; remembers: boolean }>();
    let confirmed = 0;
    let checks = 0;
    const look = async (now: Uint8Array) => {
      checks += 1;
      const directory = await stateOn(now, scratch);
      const content = await contentOf(directory);
      if (!known.has(content)) {
        const file = await StateFile.open(directory, WRITER);
        const { state, remembers } = await file.load();
        await file.close();
        const number = numberOf(state);
        if (number > 0) assert.deepEqual(state, savedState(number));
        known.set(content, { number, remembers });
      }
      await Deno.remove(join(directory, ".."), { recursive: true });
      const { number, remembers } = known.get(content)!;
      const description = `write ${checks}: ${number} is remembered (${remembers}), ${confirmed} was confirmed`;
      assert.ok(number === confirmed || number === confirmed + 1, description);
      // Before the first state was acknowledged there may be none, and the agent has to know that.
      assert.equal(remembers, number > 0, description);
    };
    for (const entry of log) {
      if ("mark" in entry) {
        // The log has marks of its own.
        confirmed = Number(/^saved-(\d+)$/.exec(entry.mark)?.[1] ?? confirmed);
        continue;
      }
      const { offset, bytes } = entry;
      disk.set(bytes.subarray(0, Math.floor(bytes.length / SECTOR / 2) * SECTOR), offset);
      await look(disk);
      disk.set(bytes, offset);
      await look(disk);
    }
    assert.equal(confirmed, FIRST + SECOND);
    console.log(`figure: ${checks} losses of power, ${known.size} different folders`);
  }));
