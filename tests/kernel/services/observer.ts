/**
 * Looks into a server again and again, over the network that is never cut: does it have the address, and which
 * processes of the service run?
 *
 * @module
 */
import { nowMs, sleep } from "../../lab/commands.ts";
import type { Interval } from "../../lab/intervals.ts";
import type { Guest } from "../lab/guest.ts";
import { addressOf } from "../lab/network.ts";
import { ask } from "./client.ts";

const PORT = 2223;
/** The pause between two looks, in milliseconds. */
const PAUSE_MS = 100;
/** The time for a look, in milliseconds. */
const LOOK_MS = 5_000;
/** A server that has not answered for this long counts as having what it had. In milliseconds. */
const BLIND_MS = 2_000;

/** Returns the files that answer the looks in a guest. `processes` matches the command lines of the service. */
export function observerFiles(address: string, processes: RegExp): Record<string, string> {
  // Without default dependencies, a shutdown ends them only with the last processes.
  const unit = "[Unit]\nDefaultDependencies=no\nIgnoreOnIsolate=yes\n";
  return {
    "/opt/lab/look": `use Socket; use POSIX ();
$| = 1;
while (<STDIN>) {
  socket my $socket, PF_INET, SOCK_DGRAM, 0;
  my $has = bind($socket, sockaddr_in(0, inet_aton("${address}"))) ? 1 : 0;
  opendir my $all, "/proc";
  $looks++;
  # System calls are slow in a guest: a process that has been something else for long is read only now and then.
  my @found = grep {
    if ($other{$_} < 50 || ($looks + $_) % 50 == 0) {
      my ($file, $line) = POSIX::open("/proc/$_/cmdline");
      POSIX::read($file, $line, 200), POSIX::close($file) if $file;
      $line =~ tr/\\0/ /;
      $other{$_} = $line =~ /${processes.source}/ ? 0 : $other{$_} + 1;
    }
    !$other{$_};
  } grep { /^\\d/ } readdir $all;
  print "$has @found\\n";
}`,
    "/etc/systemd/system/look.socket": `${unit}[Socket]\nListenStream=${PORT}\nAccept=yes\nNoDelay=yes\n`,
    "/etc/systemd/system/look@.service":
      `${unit}[Service]\nExecStart=-/usr/bin/perl /opt/lab/look\nStandardInput=socket\nStandardError=null\n`,
    "/etc/systemd/system/system-look.slice": unit,
  };
}

/** The times in which something was there. */
class Presence {
  readonly times: Interval[] = [];
  isThere = false;

  /** Notes a look that was sent at `askedMs`, and has just ended. */
  note(isThere: boolean, askedMs: number): void {
    if (isThere && this.isThere) this.times.at(-1)!.toMs = askedMs;
    else if (isThere) this.times.push({ fromMs: nowMs(), toMs: nowMs() });
    this.isThere = isThere;
  }
}

/** The observer of one server. */
export class Observer implements AsyncDisposable {
  readonly address = new Presence();
  readonly service = new Presence();
  /** The processes of the service at the latest look, the oldest first. */
  pids: number[] = [];
  /** When the latest look was sent that got an answer. */
  seenMs = 0;
  readonly #running: Promise<unknown>;
  #ended = false;

  constructor(private readonly guest: Guest) {
    this.#running = Promise.all([this.#run(), this.#followPower()]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    for (; !this.#ended; await sleep(PAUSE_MS)) {
      if (this.guest.isOn) await this.#watch().catch(() => {});
    }
  }

  async #followPower(): Promise<void> {
    for (; !this.#ended; await sleep(PAUSE_MS)) {
      const isUnseen = nowMs() - this.seenMs > BLIND_MS;
      if (this.guest.isOn && !isUnseen) continue;
      for (const one of [this.address, this.service]) one.note(one.isThere && this.guest.isOn, nowMs());
    }
  }

  async #watch(): Promise<void> {
    const hostname = addressOf(this.guest.number, "shell");
    using connection = await Deno.connect({ hostname, port: PORT, signal: AbortSignal.timeout(1_000) });
    for (; !this.#ended; await sleep(PAUSE_MS)) {
      const askedMs = nowMs();
      const answer = await ask(connection, Uint8Array.of(10), [/\n/], LOOK_MS);
      const [has, ...pids] = answer.trim().split(" ").map(Number);
      this.pids = pids;
      this.seenMs = askedMs;
      this.address.note(has === 1, askedMs);
      this.service.note(pids.length > 0, askedMs);
    }
  }
}
