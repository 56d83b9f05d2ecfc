/** The life cycle of `baton.exe` as a service, by the steps of docs/windows.md. */
import assert from "node:assert/strict";
import { signalTo } from "../../kit/commands.ts";
import { EXE, HOME, HOME_HERE, Pair, STATE_HERE } from "./lab/pair.ts";
import { WORK } from "./lab/root.ts";
import { boot, built, launch, processes, succeed } from "./lab/windows.ts";

/** A drop-in that spins on Windows if its option says so. */
const PROBE = `export default {
  kind: "monitor",
  description: "Answers, or does not.",
  options: { spins: { type: "boolean", default: false, description: "whether it never ends" } },
  async check({ options }: { options: { spins: boolean } }) {
    while (options.spins && Deno.build.os === "windows");
    return { status: "normal", message: "on " + Deno.build.os };
  },
};`;
/** A second script, whose stop leaves its daemon running. The daemon prints a line every second. */
const TALKER = `      talker:
        type: script
        start: ["true"]
        stop: ["true"]
        deactivation: { timeout: 6s }
        individually: { windows: { start: ['${HOME}\\talker.bat'], stop: [tool, nothing] } }
`;
const TALKER_FILES = {
  "talker.bat": '@start "" /b cmd /c "%~dp0talk.bat"\r\n',
  "talk.bat": ":again\r\n@tool hold 1000\r\n@goto again\r\n",
};
const MONITORS = `monitors:
  probe: { type: probe, spins: false, interval: 1s, timeout: 2s, recovery: { target: LocalServer, finalAction: none } }
  runs:
    type: script
    command: ["true"]
    individually: { windows: { command: [tool, nothing] } }
    timing: active
    recovery: { target: app }
  talks:
    type: script
    command: ["true"]
    individually: { windows: { command: [tool, nothing] } }
    timing: active
    recovery: { target: talker }
`;

await boot();

Deno.test("the executable needs nothing beside it", async () => {
  const times: number[] = [];
  while (times.length < 3) {
    const startedMs = performance.now();
    assert.match(await succeed(built("baton-windows-x64.exe"), "version"), /^baton .*windows-msvc, deno 2\./);
    times.push(performance.now() - startedMs);
  }
  console.log(`figure: baton.exe version takes ${Math.round(Math.min(...times))} ms`);
});

Deno.test("the selftest passes but for addresses, dependents, recovery actions and PowerShell, which Wine lacks", async () => {
  const { text } = await launch([built("baton-windows-x64.exe"), "selftest"]).ended;
  for (const trial of ["service", "processes", "switch", "pace", "io", "batch", "refusal"]) {
    assert.match(text, new RegExp(`\\| ${trial} +\\| ok `));
  }
  assert.match(text, /I\/O counters are not available here; Baton falls back/);
  assert.doesNotMatch(text, /cleanup failed|could not be deleted/);
  assert.deepEqual(processes(/__selftest/), []);
});

Deno.test("the service", async (test) => {
  await using pair = await Pair.make("standard", TALKER + MONITORS, { ...TALKER_FILES, "plugins/probe.ts": PROBE });
  const step = async (name: string, body: () => Promise<void>) => assert.ok(await test.step(name, body));
  const probeIs = (wanted: string) =>
    pair.until(
      `the drop-in is ${wanted}`,
      async () => (await pair.status())?.view.monitors.find(({ name }) => name === "probe")?.status === wanted,
    );
  const apply = async (spins: boolean) => {
    const text = await Deno.readTextFile(`${HOME_HERE}/cluster.yaml`);
    await Deno.writeTextFile(`${HOME_HERE}/new.yaml`, text.replace(/spins: \w+/, `spins: ${spins}`));
    await succeed(EXE, "apply", `${HOME}\\new.yaml`);
    assert.ok((await Deno.readTextFile(`${pair.linux.directory}/cluster.yaml`)).includes(`spins: ${spins}`));
  };

  await step("is checked, installed and started", async () => {
    assert.match(
      await succeed(EXE, "check", "--here", "--server", "windows"),
      /only\s+the\s+owner\s+can\s+read\s+the\s+cluster\s+key/,
    );
    // The second command replaces the first.
    for (const server of ["linux", "windows"]) {
      assert.match(await succeed(EXE, "install", "--server", server, "--json"), /"state": ?"done"/);
    }
    assert.match(await succeed(EXE, "install", "--server", "windows", "--now"), /the service "baton" is running with /);
    await pair.moveToWindows();
    await probeIs("normal");
    assert.match(await succeed(EXE, "status"), /shop +online +windows/);
    assert.match(await Deno.readTextFile(`${WORK}/services.log`), /ReportEventW.*windows \(cluster pair\) runs/);
    const memory = (pid?: number) =>
      Number(/RssAnon:\s*(\d+)/.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) >> 10;
    const [agent, linux, guard] = [pair.agent, pair.linux.pid, processes(/__deadmans-switch$/)[0]?.pid].map(memory);
    console.log(`figure: private memory: agent ${agent} MiB (on Linux ${linux} MiB), switch ${guard} MiB`);
  });
  const { group } = pair;

  await step(
    "keeps running when a user logs off",
    async () => void await succeed("tool.exe", "event", "baton.exe", "5"),
  );

  await step("applies a new configuration, and a drop-in that spins fails only its own check", async () => {
    await apply(true);
    await probeIs("unknown");
    await apply(false);
    await probeIs("normal");
    assert.deepEqual(pair.group, group);
  });

  const talkers = () => processes(/cmd.*talk\.bat/).map(({ pid }) => pid);
  await step("restarts a script, and leaves one copy of its daemon", async () => {
    const [before] = talkers();
    await succeed(EXE, "restart", "talker");
    await pair.until("the daemon is replaced", () => talkers().length === 1 && talkers()[0] !== before);
    assert.deepEqual(pair.group, group);
  });

  await step("gets a new executable while its group runs", async () => {
    // As after an earlier upgrade.
    await Deno.writeTextFile(`${HOME_HERE}/baton.old`, "");
    await succeed(built("baton-windows-x64.exe"), "install", "--now", "--server", "windows");
    assert.notEqual((await Deno.stat(`${HOME_HERE}/baton.old`)).size, 0);
    // A drop-in host that exits now is restarted from the running version.
    const hosts = () => processes(/^C:.*__plugin-host/).map(({ pid }) => pid);
    const before = hosts();
    for (const pid of before) signalTo(pid, "SIGKILL");
    await pair.until("a new host runs", () => hosts().some((pid) => !before.includes(pid)));
    const { agent } = pair;
    assert.match(await succeed(EXE, "restart"), /shop kept running/);
    await pair.ready();
    assert.notEqual(pair.agent, agent);
    assert.deepEqual(pair.group, group);
    const output = [...Deno.readDirSync(`${STATE_HERE}/output`)].find(({ name }) => /talker.*stdout/.test(name))!;
    const size = () => Deno.statSync(`${STATE_HERE}/output/${output.name}`).size;
    const written = size();
    await pair.until("the daemon still writes", () => size() > written);
  });

  await step("is stopped gracefully and removed", async () => {
    assert.match(await succeed(EXE, "uninstall"), /stopped and removed/);
    await pair.failedOver();
    await pair.nothingLeft();
    assert.match(await Deno.readTextFile(`${HOME_HERE}/app.log`), /stop stop\s*$/);
    assert.match(JSON.stringify(JSON.parse(await succeed(EXE, "uninstall", "--json"))), /there is no service/);
  });
});
