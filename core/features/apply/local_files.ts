/**
 * Watches `cluster.yaml` and the `plugins` directory of a running agent. An edited `cluster.yaml` is only reported,
 * with its first error, so that a mistake is not discovered months later at a reboot. A new version of a drop-in plugin
 * runs immediately, so it becomes the committed one as soon as the configuration can be loaded with it.
 *
 * @module
 */
import type { LoadConfig } from "../../agent/extension.ts";
import { adviceFor, findUnsafePermissions } from "../../base/ownership.ts";
import { digestOf } from "../../base/synced_files.ts";
import { type Reason, warning } from "../../cluster/reasons.ts";
import type { ReloadWait } from "../../cluster/reasons/configuration.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { readConfigText } from "../../config/load.ts";
import type { ConfigContent } from "./config_store.ts";
import { assertScriptsParse, type DropInFiles, dropInsOf } from "./drop_in_files.ts";
import { firstLineOf } from "./first_line.ts";
import type { Startup } from "./startup.ts";

const SCAN_INTERVAL_MS = 10_000;

/** The parts of the agent that {@linkcode LocalFiles} uses. */
export interface LocalFilesHost {
  running(): ClusterConfig;
  load: LoadConfig;
  record(reasons: readonly Reason[]): void;
}

/** The result of a scan. */
export interface ScanResult {
  /** The digest of `cluster.yaml`; empty if it can't be read. */
  digest: string;
  trouble: ReloadWait | null;
  /** New versions of the drop-ins that work. */
  dropIns?: DropInFiles;
}

/** Scans the configuration files of one agent for edits. */
export class LocalFiles {
  #lastScanMs = -Infinity;
  /**
   * The latest edit that was validated, and the latest drop-ins that failed. Cached, because validation spawns
   * processes.
   */
  #checkedEdit: { fingerprint: string; trouble: ReloadWait } | undefined;
  #brokenDropIns: { fingerprint: string; trouble: ReloadWait } | undefined;
  /** True until the drop-ins in `plugins` have been loaded once. */
  #dropInsUnverified: boolean;

  constructor(private readonly host: LocalFilesHost, private readonly startup: Startup) {
    this.#dropInsUnverified = startup.isUnpacked === true;
  }

  /** Lets the next scan run immediately, because a commit has written the files. */
  invalidate(): void {
    this.#lastScanMs = -Infinity;
  }

  /** Compares the files with the running configuration. Returns undefined if the previous scan is too recent. */
  async scan(committed: ConfigContent): Promise<ScanResult | undefined> {
    if (performance.now() - this.#lastScanMs < SCAN_INTERVAL_MS) return undefined;
    this.#lastScanMs = performance.now();
    const { path } = this.host.running();
    const file = await readTrusted(path).then((text) => ({ text }), (thrown) => ({ message: firstLineOf(thrown) }));
    const digest = "text" in file ? await digestOf(file.text) : "";
    const isPresented = digest === this.startup.presented?.config.digest;
    const isEdited = !("text" in file) || (file.text !== committed.text && !isPresented);
    const edit = isEdited ? await this.#checkEdit(path, digest, file) : this.#checkedEdit = undefined;
    const { trouble, dropIns } = await this.#checkDropIns(committed);
    return { digest, trouble: edit ?? trouble ?? null, ...dropIns && { dropIns } };
  }

  async #checkEdit(path: string, digest: string, file: { text: string } | { message: string }): Promise<ReloadWait> {
    const fingerprint = "text" in file ? digest : file.message;
    if (this.#checkedEdit?.fingerprint === fingerprint) return this.#checkedEdit.trouble;
    const { unusable } = this.startup;
    const message = !("text" in file)
      ? file.message
      : unusable?.digest === digest
      ? unusable.message
      : await this.host.load(file).then(() => undefined, firstLineOf);
    const facts = { path, ...message !== undefined && { message } };
    this.host.record([warning({ kind: "file-changed-by-hand", ...facts })]);
    return (this.#checkedEdit = { fingerprint, trouble: { kind: "changed-by-hand", ...facts } }).trouble;
  }

  async #checkDropIns({ text, dropIns }: ConfigContent): Promise<{ trouble?: ReloadWait; dropIns?: DropInFiles }> {
    const { files } = await dropInsOf(this.host.running());
    const fingerprint = canonical(files);
    if (fingerprint === canonical(dropIns) && !this.#dropInsUnverified) return {};
    // Wrong permissions don't show in the content, so drop-ins that match the committed ones are retried each time.
    if (fingerprint === this.#brokenDropIns?.fingerprint && fingerprint !== canonical(dropIns)) {
      return { trouble: this.#brokenDropIns.trouble };
    }
    try {
      await assertScriptsParse(await this.host.load({ text }), dropIns);
      // A file that changed meanwhile is left to the next scan.
      if (canonical((await dropInsOf(this.host.running())).files) !== fingerprint) return {};
      this.#dropInsUnverified = false;
      return { dropIns: files };
    } catch (thrown) {
      const trouble: ReloadWait = { kind: "drop-ins-unusable", message: firstLineOf(thrown) };
      if (fingerprint !== this.#brokenDropIns?.fingerprint) {
        this.host.record([warning({ kind: "file-not-taken-up", why: trouble })]);
      }
      this.#brokenDropIns = { fingerprint, trouble };
      return { trouble };
    }
  }
}

async function readTrusted(path: string): Promise<string> {
  const unsafePermissions = await findUnsafePermissions(path);
  if (unsafePermissions !== undefined) throw new Error(adviceFor(unsafePermissions));
  return await readConfigText(path);
}

function canonical(files: DropInFiles): string {
  return JSON.stringify(Object.entries(files).sort(([a], [b]) => a < b ? -1 : 1));
}
