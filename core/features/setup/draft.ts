/**
 * The configuration that a user edits in the browser with `baton setup`. It is validated, compared and applied by the
 * same code as any other configuration.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { writePrivate } from "../../base/private_files.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { keyChangeLine, keyChanges, secretOptions } from "../../config/change.ts";
import { ConfigError } from "../../config/problem.ts";
import type { Note, Review } from "./routes.ts";
import { apply } from "../apply/command.ts";
import { describeChange } from "../apply/change_text.ts";
import { WorkError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { writeCluster } from "./init/write.ts";
import type { Options } from "../../cli/options.ts";
import { preflightAlone } from "../preflight/command.ts";
import { trustFile } from "../../cli/trust.ts";
import { editedText } from "../../config/edited_text.ts";

/** A configuration being edited. `base` is the file's text when the command started, or null for a new file. */
export class Draft {
  private constructor(readonly path: string, readonly base: string | null, private readonly options: Options) {}

  static async open(path: string, options: Options): Promise<Draft> {
    const base = await textIfThere(path);
    // Check the file's permissions here, because the preflight only sees a copy of it.
    if (base !== null) await trustFile(path);
    return new Draft(path, base, options);
  }

  /** Returns the text that results from the form's values, with its errors or its changes. */
  review(values: unknown): Promise<Review> {
    return this.#withTempFile(values, async (tempPath, text) => {
      try {
        const config = await openConfig(tempPath);
        const notes = config.warnings.map(noteOfWarning);
        return { text, valid: true, notes, changes: await this.#changes(config, text) };
      } catch (thrown) {
        if (!(thrown instanceof ConfigError)) throw thrown;
        const notes = thrown.problems.map(({ keyPath, message }): Note => ({ keyPath, status: "error", message }));
        return { text, valid: false, notes, changes: [] };
      }
    });
  }

  /** Returns the findings of `baton check --here`, each at the key that it is about. */
  preflight(values: unknown): Promise<Note[]> {
    return this.#withTempFile(values, async (tempPath) => {
      const keyPaths = keyPathsByName(await openConfig(tempPath));
      const { own } = await preflightAlone(tempPath, this.options);
      // Ignore findings about the key of a new cluster, which is only created together with the file.
      return own!.findings.filter(({ subject }) => this.base !== null || !subject.startsWith("key ")).map((finding) => {
        const { subject, status, message, remedy } = finding;
        const keyPath = keyPaths.get(subject.split(" ")[0]!) ?? "";
        return { keyPath, status, message: `${keyPath ? "" : `${subject}: `}${message}${remedy && `; ${remedy}`}` };
      });
    });
  }

  /**
   * Writes a new configuration with its key, or applies a changed one. Returns a message that says what was done and
   * what to do next.
   */
  async finish(values: unknown, mayRestart: boolean): Promise<string> {
    const { path, base, options } = this;
    if (base === null) {
      const { key } = await writeCluster(path, editedText("", values), openConfig, true);
      return `Wrote ${path}. Copy it and ${key} to each server. Then run baton check --here and baton install there.`;
    }
    if (await textIfThere(path) !== base) {
      throw new WorkError(`${path} was modified after baton setup started, so nothing was applied; run it again`);
    }
    const url = options.string("url");
    const more = [...url === undefined ? [] : ["--url", url], ...mayRestart ? ["--allow-restart"] : []];
    await this.#withTempFile(values, (tempPath) => apply.run([tempPath, "-c", path, "--wait", "0", ...more]));
    return "The servers have received the new configuration and are applying it. Run baton status to see the progress.";
  }

  async #changes(after: ClusterConfig, text: string): Promise<string[]> {
    if (this.base === null) return [];
    // The existing file may be invalid, because the user may be repairing it.
    const before = await openConfig(this.path).catch(() => undefined);
    const keys = keyChanges(this.base, text, secretOptions(after, before ?? after)).map(keyChangeLine);
    return before === undefined || keys.length === 0 ? keys : [...keys, describeChange(before, after)];
  }

  /**
   * Runs `work` on a temporary file with these values. It is in the same directory as the real file, because relative
   * paths and drop-ins are resolved from there.
   */
  async #withTempFile<Result>(
    values: unknown,
    work: (tempPath: string, text: string) => Promise<Result>,
  ): Promise<Result> {
    const text = editedText(this.base ?? "", values);
    const tempPath = join(dirname(this.path), `setup-${crypto.randomUUID().slice(0, 8)}.trial`);
    await writePrivate(tempPath, text, { createNew: true });
    try {
      return await work(tempPath, text);
    } finally {
      await Deno.remove(tempPath);
    }
  }
}

async function textIfThere(path: string): Promise<string | null> {
  try {
    return await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw new WorkError(`${path} can't be read (${(error as Error).message}); run the command as the file's owner`);
  }
}

/** A warning begins with its key path. */
function noteOfWarning(warning: string): Note {
  const [, keyPath = "", message = warning] = /^(\S+): (.*)$/s.exec(warning) ?? [];
  return { keyPath, status: "warning", message };
}

/** Returns the key path of each thing that a finding can be about, by name. */
function keyPathsByName({ groups, monitors, quorum, witness }: ClusterConfig): Map<string, string> {
  return new Map([
    ["fence", "fence"],
    ...[...quorum, ...witness ? [witness] : []].map(({ name }) => [name, `quorum.${name}`] as const),
    ...monitors.map(({ name }) => [name, `monitors.${name}`] as const),
    ...groups.flatMap((group) =>
      group.resources.map(({ name }) => [name, `groups.${group.name}.resources.${name}`] as const)
    ),
  ]);
}
