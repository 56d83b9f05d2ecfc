/**
 * Samples a server repeatedly, over the network that is never cut: whether it has the address, and which process is the
 * service's main one.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { ask } from "../../kit/ask.ts";
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import { Loops } from "../../kit/loops.ts";
import { Presence } from "../../kit/overlap.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { addressOf } from "../../kit/guests/network.ts";

const PORT = 2223;
/** The interval between two samples. */
const SAMPLE_INTERVAL_MS = 200;
/** The timeout of a sample. */
const SAMPLE_TIMEOUT_MS = 5_000;
/** A server that has not responded for this long is assumed to be in its last known state. */
const STALE_MS = 2_000;

/** Returns the files that serve the samples in a guest. `processes` matches the command line of the main process. */
export function observerFiles(address: string, processes: RegExp): Record<string, string> {
  // Without default dependencies, a shutdown ends them only with the last processes.
  const unit = "[Unit]\nDefaultDependencies=no\nIgnoreOnIsolate=yes\n";
  return {
    "/opt/lab/look": `use Socket; use POSIX ();
$| = 1;
sub matches {
  my ($file, $line) = POSIX::open("/proc/$_[0]/cmdline");
  POSIX::read($file, $line, 200), POSIX::close($file) if $file;
  $line =~ tr/\\0/ /;
  $line =~ /${processes.source}/;
}
while (<STDIN>) {
  socket my $socket, PF_INET, SOCK_DGRAM, 0;
  my $has = bind($socket, sockaddr_in(0, inet_aton("${address}"))) ? 1 : 0;
  $main = 0 unless $main && matches($main);
  # System calls are slow in a guest, so only the server with the address searches, and not at every look.
  if (!$main && $has && $looks++ % 10 == 0) {
    opendir my $all, "/proc";
    for (grep { /^\\d/ } readdir $all) { $main = $_, last if matches($_) }
  }
  print "$has $main\\n";
}\n`,
    "/etc/systemd/system/look.socket": `${unit}[Socket]\nListenStream=${PORT}\nAccept=yes\nNoDelay=yes\n`,
    "/etc/systemd/system/look@.service":
      `${unit}[Service]\nExecStart=-/usr/bin/perl /opt/lab/look\nStandardInput=socket\nStandardError=null\n`,
    "/etc/systemd/system/system-look.slice": unit,
  };
}

/** The observer of one server. */
export class Observer implements AsyncDisposable {
  readonly address = new Presence();
  /** The main process of the service, or 0. */
  pid = 0;
  /** When the latest successful sample was requested. */
  seenMs = 0;
  readonly #loops = new Loops();

  constructor(private readonly guest: Guest) {
    this.#loops.repeat(SAMPLE_INTERVAL_MS, () => guest.isOn && this.#watch().catch(() => {}));
    this.#loops.repeat(SAMPLE_INTERVAL_MS, () => this.#followPower());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops[Symbol.asyncDispose]();
  }

  #followPower(): void {
    const isUnseen = nowMs() - this.seenMs > STALE_MS;
    if (this.guest.isOn && !isUnseen) return;
    this.address.note(this.address.isThere && this.guest.isOn, nowMs());
    if (!this.guest.isOn) this.pid = 0;
  }

  async #watch(): Promise<void> {
    const hostname = addressOf(this.guest.number, "shell");
    using connection = await connectTcp(hostname, PORT, AbortSignal.timeout(1_000));
    for (; !this.#loops.signal.aborted; await sleep(SAMPLE_INTERVAL_MS)) {
      const askedMs = nowMs();
      const answer = await ask(connection, Uint8Array.of(10), [/\n/], SAMPLE_TIMEOUT_MS);
      const [has, pid = 0] = answer.trim().split(" ").map(Number);
      this.pid = pid;
      this.seenMs = askedMs;
      this.address.note(has === 1, askedMs, nowMs());
    }
  }
}
