/** A pause that begins while the service is runnable but gets nowhere, as on a server without free memory or CPU time. */
import assert from "node:assert/strict";
import * as freezer from "../../../core/os/linux/freezer.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { sleep, until } from "../../kit/wait.ts";
import { test } from "./fenced_unit.ts";

const [MEMFD_CREATE, PREADV] = Deno.build.arch === "x86_64" ? [319, 295] : [279, 69];

/**
 * Joins a cgroup, and stays in the kernel nearly all the time: each call reads 2 GB of a sparse file into one small
 * buffer. It prints once at the start, and once more as soon as it sees a file.
 */
const LONG_CALLS = `
  open my $procs, ">", "$ARGV[0]/cgroup.procs" or die $!;
  syswrite $procs, $$;
  open my $sparse, "+<&=", syscall(${MEMFD_CREATE}, my $name = "sparse", 0) or die $!;
  truncate $sparse, 2 ** 31 or die $!;
  my $buffer = "x" x 2 ** 21;
  my $vectors = pack("PQ", $buffer, 2 ** 21) x 1000;
  syswrite STDOUT, "busy\\n";
  syscall(${PREADV}, fileno $sparse, $vectors, 1000, 0, 0) > 0 or die $! until -e $ARGV[1];
  syswrite STDOUT, "acted\\n";
`;

const NAME = "a pause does not wait for a thread that is still runnable, and that thread does not act";

if (!lacks(NAME, "perl", await succeeds("perl", "-e", "1"))) {
  test(NAME, async ({ cgroup, fence, secured }) => {
    const go = `${cgroup}/own`;
    const server = new Deno.Command("perl", { args: ["-e", LONG_CALLS, cgroup, go], stdout: "piped" }).spawn();
    let output = "";
    const read = server.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (output += text) }));
    await until("the service is busy", () => output === "busy\n", { withinMs: 60_000 });

    fence.freeze();
    // An agent that stalls now finds its deadline over as soon as it waits for anything.
    await fence.confirm(AbortSignal.timeout(0));
    await Deno.mkdir(go);
    const holding = new AbortController();
    const held = fence.hold(holding.signal);
    await secured();
    const events = `${cgroup}/baton-paused/cgroup.events`;
    await until("the call has ended", () => Deno.readTextFileSync(events).includes("frozen 1"), { withinMs: 60_000 });
    assert.equal(await Promise.race([held, sleep(200).then(() => "still paused")]), "still paused");
    assert.equal(freezer.processesOf(cgroup).length, 2);
    assert.equal(output, "busy\n");

    holding.abort();
    fence.thaw();
    await Promise.all([assert.rejects(held, { name: "AbortError" }), read, server.status]);
    assert.equal(output, "busy\nacted\n");
  });
}
