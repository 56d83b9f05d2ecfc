// Hands pipes over in a process of its own, where descriptor numbers are predictable. Exits with an error if the reader
// takes a pipe that is not the program's.
import assert from "node:assert/strict";
import { ProgramPipes } from "../../../core/os/kept_output.ts";
import { until } from "../../kit/wait.ts";

const libc = Deno.dlopen("libc.so.6", { pipe2: { parameters: ["buffer", "i32"], result: "i32" } }).symbols;
const O_CLOEXEC = 0o2000000;

/** Opens a pipe on the lowest free descriptors, and returns its name. */
function unrelatedPipe() {
  const ends = new Int32Array(2);
  assert.equal(libc.pipe2(ends, O_CLOEXEC), 0);
  return Deno.readLinkSync(`/proc/self/fd/${ends[0]}`);
}

/** Returns all files that the readers of this process have open. */
function filesOfReaders() {
  return [...Deno.readDirSync("/proc")].flatMap(({ name: pid }) => {
    try {
      if (!Deno.readTextFileSync(`/proc/${pid}/environ`).includes(`BATON_OUTPUT_OF=${Deno.pid}\0`)) return [];
      return [...Deno.readDirSync(`/proc/${pid}/fd`)].map(({ name }) => Deno.readLinkSync(`/proc/${pid}/fd/${name}`));
    } catch {
      return [];
    }
  });
}

const isReused = Deno.args[0] === "reused";
const pipes = new ProgramPipes();
const unrelated = isReused ? [] : [unrelatedPipe()];
const child = new Deno.Command("cat", { stdin: "piped", stdout: "piped", stderr: "piped" }).spawn();
const own = [1, 2].map((fd) => Deno.readLinkSync(`/proc/${child.pid}/fd/${fd}`));
// No process has the id 0, so it stands for a program that has already exited.
pipes.started(isReused ? child.pid : 0);
const handedOver = pipes.handOver();
if (isReused) {
  await Promise.all([child.stdout.cancel(), child.stderr.cancel()]);
  unrelated.push(...Array.from({ length: 4 }, unrelatedPipe));
}
assert.ok(await handedOver);
await until("the readers hold the pipes", () => {
  const files = filesOfReaders();
  assert.deepEqual(files.filter((file) => unrelated.includes(file)), []);
  return own.every((pipe) => files.includes(pipe));
}, { withinMs: 60_000 });
Deno.exit();
