/** A pause that begins while the service is inside `fork`, as PostgreSQL is for each new connection. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import * as freezer from "../../../core/os/linux/freezer.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { until } from "../../kit/wait.ts";
import { test } from "./fenced_unit.ts";

const [USERFAULTFD, MMAP] = Deno.build.arch === "x86_64" ? [323, 9] : [282, 222];

/**
 * Joins a cgroup and forks. With UFFD_FEATURE_EVENT_FORK, the kernel holds the fork until its event is read
 * (userfaultfd(2)). A helper outside the cgroup prints a line when the fork is held, and reads the event at the end of
 * its input.
 */
const HELD_FORK = `
  use constant { UFFDIO_API => 0xc018aa3f, UFFDIO_REGISTER => 0xc020aa00, EVENT_FORK => 2, O_NONBLOCK => 04000 };
  open my $events, "<&=", syscall(${USERFAULTFD}, O_NONBLOCK) or die $!;
  ioctl $events, UFFDIO_API, my $api = pack "Q3", 0xaa, EVENT_FORK, 0 or die $!;
  if (!fork) {
    vec(my $ready, fileno $events, 1) = 1;
    select $ready, undef, undef, 60;
    syswrite STDOUT, "held\\n";
    <STDIN>;
    sysread $events, my $event, 32;
    exit;
  }
  open my $procs, ">", "$ARGV[0]/cgroup.procs" or die $!;
  syswrite $procs, $$;
  my $memory = syscall ${MMAP}, 0, 65536, 3, 0x22, -1, 0;
  ioctl $events, UFFDIO_REGISTER, my $range = pack "Q4", $memory, 65536, 1, 0 or die $!;
  fork ? wait : print "the child ran";
`;

const NAME = "a fork that completes during the pause does not end it, and the child is paused too";

if (!lacks(NAME, "perl and userfaultfd", await succeeds("perl", "-e", `exit(syscall(${USERFAULTFD}, 0) < 0)`))) {
  test(NAME, async ({ cgroup, fence, secured, signal }) => {
    const server = new Deno.Command("perl", { args: ["-e", HELD_FORK, cgroup], stdin: "piped", stdout: "piped" })
      .spawn();
    let output = "";
    const read = server.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (output += text) }));
    await until("the fork is held", () => output === "held\n", { withinMs: 60_000 });

    fence.freeze();
    await fence.confirm(signal);
    const holding = new AbortController();
    const held = fence.hold(holding.signal);
    await secured();
    assert.equal(freezer.processesOf(cgroup).length, 2);
    await server.stdin.close();
    await until("three processes are paused", () => freezer.processesOf(`${cgroup}/baton-paused`).length === 3, {
      withinMs: 60_000,
    });
    assert.equal(await Promise.race([held, sleep(500, "still paused")]), "still paused");
    assert.equal(output, "held\n");

    holding.abort();
    fence.thaw();
    await Promise.all([assert.rejects(held, { name: "AbortError" }), read, server.status]);
    assert.equal(output, "held\nthe child ran");
  });
}
