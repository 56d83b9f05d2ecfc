/** Resources without a configured monitor crash under real agents, and are soon restarted. */
import { openPair } from "./pair.ts";
import { until } from "../../kit/wait.ts";

/** A program that logs each start. Its `monitor` reads the command line, because a zombie has none. */
const PROGRAM = `cd "$(dirname "$0")"
case $1 in
  start) setsid sleep 600 >/dev/null 2>&1 & echo $! >pid; echo >>starts ;;
  stop) [ ! -e pid ] || kill "$(cat pid)"; rm -f pid ;;
  monitor) grep -q sleep "/proc/$(cat pid)/cmdline" ;;
esac
`;

const SERVICES = "server1/machine/services";

/** Breaks the resource once its monitor has passed, and waits until `isBack`. */
async function crashes(
  resource: (directory: string) => string,
  crash: (directory: string) => Promise<void>,
  isBack: (directory: string) => Promise<boolean>,
): Promise<void> {
  await using pair = await openPair(
    "",
    "{ detection: 6s }",
    (directory) => `groups: { orders: { servers: [server1], resources: { app: { ${resource(directory)} } } } }`,
  );
  const status = async () => (await pair.host("server1").ask("status")).answer;
  try {
    await Deno.writeTextFile(`${pair.directory}/program`, PROGRAM);
    await Deno.mkdir(`${pair.directory}/${SERVICES}`, { recursive: true });
    await Deno.writeTextFile(`${pair.directory}/${SERVICES}/db`, "stopped");
    pair.host("server1").start();
    pair.host("server2").start();
    await until("it has passed", async () => /appw +normal/.test(await status()), {
      describeFailure: status,
    });
    await crash(pair.directory);
    // Two failures at the interval of `exec` take longer.
    const startedMs = performance.now();
    await until("it runs again", () => isBack(pair.directory), {
      withinMs: 55_000,
      describeFailure: status,
    });
    console.log(`it runs again after ${Math.round(performance.now() - startedMs)} ms`);
  } finally {
    await pair.host("server1").stop();
  }
}

const textOf = (path: string) => Deno.readTextFile(path).catch(() => "");

Deno.test("crash: the daemon of an exec program is killed", () =>
  crashes(
    (directory) => `type: exec, command: [sh, ${directory}/program]`,
    async (directory) => Deno.kill(Number(await textOf(`${directory}/pid`)), "SIGKILL"),
    async (directory) => await textOf(`${directory}/starts`) === "\n\n",
  ));

Deno.test("crash: the resource of an OCF agent, which has no process, vanishes", () =>
  crashes(
    (directory) => `type: "ocf:heartbeat:Dummy", state: ${directory}/dummy`,
    (directory) => Deno.remove(`${directory}/dummy`),
    (directory) => Deno.stat(`${directory}/dummy`).then(() => true, () => false),
  ));

Deno.test("crash: a service fails", () =>
  crashes(
    () => "type: service, service: db",
    (directory) => Deno.writeTextFile(`${directory}/${SERVICES}/db`, "failed"),
    async (directory) => (await textOf(`${directory}/${SERVICES}/db`)).trim() === "running",
  ));
