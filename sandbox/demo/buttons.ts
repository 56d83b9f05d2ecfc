/**
 * A page with a button for each fault of the demo, for use while the consoles show how the agents respond.
 *
 * @module
 */
import type { DemoCluster } from "./cluster.ts";
import type { Machine } from "./machine.ts";

/** The faults by their labels. Windows has no equivalent of SIGSTOP. */
const FAULTS: Readonly<Record<string, (cluster: DemoCluster, machine: Machine) => Promise<void> | void>> = {
  "Kill the agent": (_, machine) => machine.kill(),
  ...Deno.build.os === "windows" ? {} : { "Hang the agent": (_, machine) => signal(machine, "SIGSTOP") },
  "Isolate the server": (cluster, machine) => cluster.isolate(machine),
  "Fail its zone": (cluster, machine) => cluster.loseZone(machine),
};
const [CUT, REPAIR] = ["Cut the link between the servers", "Repair everything"];

const STYLE = ":root { color-scheme: light dark; font: 1rem system-ui } body { max-width: 46rem; margin: 2rem auto } " +
  "button { font: inherit; margin: 0.2rem }";

/** The page. */
export interface Buttons extends AsyncDisposable {
  url: string;
}

/** Serves the page on this machine. Its path is a secret, so that no other page can press the buttons. */
export function serveButtons(clusters: readonly DemoCluster[]): Buttons {
  const path = `/${crypto.randomUUID()}`;
  let pressed: Promise<unknown> = Promise.resolve();
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
    if (new URL(request.url).pathname !== path) {
      return new Response("Open the address that the demo has printed.", { status: 404 });
    }
    if (request.method === "GET") {
      return new Response(pageOf(clusters), {
        headers: { "Content-Type": "text/html; charset=utf-8", "Referrer-Policy": "no-referrer" },
      });
    }
    const form = new URLSearchParams(await request.text());
    const cluster = clusters.find(({ kind }) => kind === form.get("cluster"));
    // Run one at a time: a repair must not start an agent that is still exiting.
    const done = pressed.then(() => cluster && press(cluster, form.get("server"), form.get("do") ?? ""));
    pressed = done.catch(() => {});
    await done;
    return new Response(null, { status: 303, headers: { Location: path } });
  });
  return {
    url: `http://127.0.0.1:${server.addr.port}${path}`,
    async [Symbol.asyncDispose]() {
      await server.shutdown();
      // An agent that got SIGSTOP could not exit.
      for (const machine of clusters.flatMap(({ machines }) => machines)) signal(machine, "SIGCONT");
    },
  };
}

async function press(cluster: DemoCluster, server: string | null, label: string): Promise<void> {
  const machine = cluster.machines.find(({ name }) => name === server);
  if (machine && Object.hasOwn(FAULTS, label)) await FAULTS[label]!(cluster, machine);
  if (label === CUT) cluster.cut();
  if (label !== REPAIR) return;
  cluster.heal();
  cluster.restoreZones();
  for (const each of cluster.machines) {
    if (each.pid === undefined) each.start();
    else signal(each, "SIGCONT");
  }
}

function signal({ pid }: Machine, name: "SIGSTOP" | "SIGCONT"): void {
  if (pid !== undefined && Deno.build.os !== "windows") Deno.kill(pid, name);
}

function pageOf(clusters: readonly DemoCluster[]): string {
  const form = (cluster: string, server: string, title: string, labels: readonly string[]) =>
    `<form method="post" aria-label="${cluster} ${server}"><p>${title}<input type="hidden" name="cluster" value="${cluster}">
     <input type="hidden" name="server" value="${server}">
     ${labels.map((label) => `<button name="do" value="${label}">${label}</button>`).join("")}</p></form>`;
  const parts = clusters.map(({ kind, machines }) => {
    const rows = machines.map(({ name, statusUrl }) =>
      form(kind, name, `<a href="${statusUrl}/console" target="_blank">${name}</a>`, Object.keys(FAULTS))
    );
    return `<h2>${kind}</h2>${rows.join("")}${form(kind, "both", "", [CUT, REPAIR])}`;
  });
  return `<!DOCTYPE html><html lang="en"><title>Baton: the demo</title><style>${STYLE}</style><main>
    <h1>Inject faults</h1><p>Open one server's console next to this page, then inject a fault on the other server.</p>
    <p>The consoles always warn that the configurations differ, because each demo server uses its own ports.</p>${
    parts.join("")
  }</main>`;
}
