import assert from "node:assert/strict";
import { selectionOf, variablesIn } from "../../../core/os/linux/container_commands.ts";
import { type ContainerFacts, stateOf, withAnswer } from "../../../core/os/linux/container_evidence.ts";
import { parseUnits } from "../../../core/os/linux/unit_family.ts";

function selected(start: string, stop = "true"): string | undefined {
  const line = (key: string, argv: string) => `${key}={ path=/bin/x ; argv[]=${argv} ; ignore_errors=no }\n`;
  const [unit] = parseUnits(line("ExecStart", start) + line("ExecStopPost", "true") + line("ExecStopPost", stop));
  const found = unit!.clientLines && selectionOf(unit!.clientLines, { BOX: "web" });
  return found && `${found.client.join(" ")}: ${[...found.names, ...found.listings.flat()].join(" ")}`;
}

Deno.test("containers: a unit's commands name its engine and its containers", () => {
  assert.equal(selected("/bin/docker -H unix:///a run --name web etcd --name x"), "/bin/docker -H unix:///a: web");
  assert.equal(selected("podman container run -d --name=${BOX} image"), "podman: web");
  assert.equal(selected("sh -c docker pull a && exec docker start -a web >log 2>&1; echo x"), "docker: web");
  assert.equal(selected("/opt/start", "sh -c true\n\ndocker stop -t 5 a b || true"), "docker: a b");
  assert.equal(selected("/opt/start", "sh -c docker rm -f $(cat ids of web)"), undefined);
  assert.equal(selected("docker compose -f a.yml up -d -t 5 web"), "docker: docker compose -f a.yml ps -a -q web");
  assert.equal(selected("docker-compose -p shop up"), "docker: docker-compose -p shop ps -a -q");
  for (const other of ["nginx", "docker exec db run", "podman system service", "runner --executor docker run"]) {
    assert.equal(selected(other), undefined, other);
  }
});

Deno.test("containers: one that a service only prepares or signals is not its own", () => {
  for (const step of ["docker start db &&", "docker run --rm migrate; exec", "docker compose up -d && exec"]) {
    assert.equal(selected(`sh -c ${step} app`), undefined, step);
  }
  for (const option of ["-s HUP", "--signal=USR1"]) assert.equal(selected("app", `docker kill ${option} a`), undefined);
  assert.equal(selected("sh -c docker start db a && app", "docker kill a"), "docker: a");
  assert.equal(selected("sh -c docker run -d --name web image && docker wait web"), "docker: web");
});

Deno.test("containers: variables are read from the unit and from its files", () => {
  assert.deepEqual(variablesIn('A=1 "B=x y"', "property"), { A: "1", B: "x y" });
  assert.deepEqual(variablesIn("# C=3\nA=1\n B = 'x y'\n", "file"), { A: "1", B: "x y" });
});

Deno.test("containers: only the engine or the kernel shows that they have ended", () => {
  const fresh: ContainerFacts = { own: [], foreign: ["old"], engine: "unheard" };
  const web = { id: "web", isRunning: true, match: "name" } as const;
  assert.deepEqual([stateOf(fresh, ["old"]), stateOf(fresh, ["new"])], ["ended", "unknown"]);
  assert.equal(stateOf({ ...fresh, engine: "inaccessible" }, ["new"]), "ended");

  const local = withAnswer(fresh, ["web", "twin"], [web, { id: "twin", isRunning: true, match: "image" }]);
  assert.deepEqual(["web", "twin", "new"].map((id) => stateOf(local, [id])), ["running", "ended", "unknown"]);
  assert.equal(stateOf(local, ["web"], []), "running");

  const remote = withAnswer(fresh, [], [web]);
  const answers = [undefined, [web], [{ ...web, isRunning: false }], []];
  assert.deepEqual(answers.map((all) => stateOf(remote, [], all)), ["unknown", "running", "ended", "ended"]);
});
