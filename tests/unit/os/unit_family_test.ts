import assert from "node:assert/strict";
import {
  cachedUnitQuery,
  coreNeighboursOf,
  familyFrom,
  healthOf,
  inStopOrder,
  parseUnits,
  reachableUnits,
  type Unit,
} from "../../../core/os/linux/unit_family.ts";
import { bootStarters, holdCommand } from "../../../core/os/linux/unit_order.ts";

/** Returns a unit as `systemctl show` prints it. `;` stands for a line break. */
const unit = (id: string, lines: string) =>
  parseUnits(`Id=${id}\n${lines.replaceAll(/; */g, "\n")}\nLoadState=loaded\nResult=success\nType=simple\n`)[0]!;
const showing = (...units: Unit[]) => (names: readonly string[]) =>
  Promise.resolve(names.map((name) => units.find(({ Id }) => Id === name) ?? unit(name, "ActiveState=inactive")));
const ids = (units: readonly Unit[]) => units.map(({ Id }) => Id).join(" ");
const healthText = (...family: Unit[]) =>
  (({ state, unit, detail }) => `${state}: ${unit} ${detail}`)(healthOf(family));

const RUNS = "ActiveState=active; SubState=running";
const SKIPPED = "ActiveState=inactive; ConditionResult=no; ConditionTimestampMonotonic=5";
const EMPTY = unit("pg.service", "ActiveState=active; Type=oneshot; RemainAfterExit=yes; ConsistsOf=a b; Wants=a");

Deno.test("units: names with a backslash are unquoted, and a family is followed to its end", async () => {
  const top = unit("top.target", String.raw`ConsistsOf="p@a\\x2db.service" q.service`);
  const all = [top, unit("q.service", "TriggeredBy=q.socket"), unit("q.socket", "Triggers=q.service")];
  assert.equal(
    ids(await reachableUnits([top], coreNeighboursOf, showing(...all))),
    String.raw`top.target p@a\x2db.service q.service q.socket`,
  );
});

Deno.test("units: systemd is not asked again for known relatives, and one that has left is dropped", async () => {
  const [asked, gone] = [[], unit("gone.service", RUNS)];
  const show = (names) => (asked.push(...names), showing()(names));
  const family = async (...shown) => ids(await familyFrom([EMPTY], cachedUnitQuery(shown, show), () => false));
  assert.deepEqual([await family(unit("a", RUNS), unit("b", RUNS), gone), asked], ["pg.service a b", []]);
  assert.deepEqual([await family(unit("a", RUNS)), asked], ["pg.service a b", ["a", "b"]]);
});

for (
  const [lines, expected] of [
    [RUNS, "running: x running"],
    ["ActiveState=failed; Result=signal", "down: x failed (signal)"],
    ["ActiveState=inactive", "down: x stopped"],
    ["ActiveState=inactive; LoadState=not-found", "down: x missing"],
    [SKIPPED, "down: x skipped"],
    ["ActiveState=deactivating; Restart=no; Result=signal", "down: x failed (signal)"],
    ["ActiveState=deactivating; Restart=always; Result=signal", "changing: x stopping"],
    ["ActiveState=deactivating; Restart=no; Job=7", "changing: x stopping"],
    ["ActiveState=inactive; Job=7", "changing: x starting"],
    ["ActiveState=activating; SubState=auto-restart; Result=signal", "changing: x being restarted by systemd"],
    ["ActiveState=inactive; Type=oneshot; RemainAfterExit=no", "idle: x done"],
    ["ActiveState=inactive; Type=oneshot; RemainAfterExit=yes", "down: x stopped"],
  ] as const
) {
  Deno.test(`units: ${lines} is ${expected}`, () => assert.equal(healthText(unit("x", lines)).split(",")[0], expected));
}

Deno.test("units: a skipped unit is reported with the cause", () =>
  assert.match(healthText(unit("x", SKIPPED)), /condition/));

Deno.test("units: a socket-activated service is healthy while it is inactive, unless it has failed", () => {
  const socket = unit("x.socket", "ActiveState=active; Triggers=x");
  assert.match(healthText(unit("x", "ActiveState=inactive; TriggeredBy=x.socket"), socket), /^running/);
  assert.match(healthText(unit("x", "ActiveState=failed; Result=signal; TriggeredBy=x.socket"), socket), /^down/);
});

Deno.test("units: a unit without a process is as healthy as the parts that it starts", () => {
  const [failed, stopped] = ["ActiveState=failed; Result=signal", "ActiveState=inactive"];
  assert.equal(healthText(EMPTY, unit("a", failed), unit("b", RUNS)), "down: a failed (signal)");
  assert.match(healthText(EMPTY, unit("a", RUNS), unit("b", stopped)), /^running/);
  assert.match(healthText(EMPTY, unit("a", SKIPPED)), /^running/);
  assert.match(healthText(unit("own", `${RUNS}; ConsistsOf=a; Wants=a`), unit("a", failed)), /^running/);
  assert.equal(healthOf([{ ...EMPTY, ActiveState: "inactive" }, unit("a", RUNS)]).runningPart, "a");
});

Deno.test("units: a family has what systemd stops with it, but no boot target and no unit of Baton or a resource", async () => {
  const db = unit("db", "BoundBy=worker; RequiredBy=backup app baton.service multi-user.target; Requires=shared");
  const show = showing(
    unit("backup", "TriggeredBy=backup.timer; ConsistsOf=upload"),
    unit("app", "RequiredBy=proxy"),
    unit("multi-user.target", "RequiredBy=display"),
  );
  const family = await familyFrom([db], show, (name) => name === "app");
  assert.equal(ids(family), "db worker backup upload");
  assert.equal(ids(family.filter(({ isDependent }) => isDependent)), "worker backup upload");
});

Deno.test("units: the exit of a tied unit is a crash only if the service requires it", () => {
  const crashed = { ...unit("a", "ActiveState=failed; Result=signal"), isDependent: true };
  assert.equal(healthText(unit("x", `${RUNS}; BoundBy=a; Requires=a`), crashed), "down: a failed (signal)");
  assert.match(healthText(unit("x", `${RUNS}; BoundBy=a; Wants=a`), crashed), /^running/);
  assert.match(healthText(unit("x", `${RUNS}; RequiredBy=a`), crashed), /^running/);
});

Deno.test("units: a tied unit is a part only if the service pulls it in", async () => {
  const dependents = async (lines: string) =>
    ids((await familyFrom([unit("x", lines)], showing(), () => false)).filter(({ isDependent }) => isDependent));
  assert.equal(await dependents("ConsistsOf=a b; BoundBy=c d; Wants=a c; TriggeredBy=x.socket"), "b d");
  assert.equal(await dependents("Type=oneshot; ConsistsOf=a; RequiredBy=b"), "b");
  assert.equal(await dependents("Type=oneshot; ConsistsOf=a b; Before=b"), "b");
});

Deno.test("units: the job of a timer is a part only if there is no other service", async () => {
  const show = showing(unit("j.timer", "Triggers=j.service"), unit("j.service", "TriggeredBy=j.timer"));
  for (const [name, expected] of [["x.service", "j.service"], ["x.target", ""]] as const) {
    const family = await familyFrom([unit(name, "Wants=j.timer; ConsistsOf=j.timer")], show, () => false);
    assert.equal(ids(family.filter(({ isDependent }) => isDependent)), expected);
  }
});

Deno.test("units: a timer does not hide the exit of the only daemon", () => {
  const family = [
    unit("x.target", "ActiveState=active; ConsistsOf=a.service j.timer; Wants=a.service j.timer"),
    unit("a.service", "ActiveState=inactive; ConditionTimestampMonotonic=5; ExecMainCode=1; ExecMainStatus=0"),
    unit("j.timer", "ActiveState=active; SubState=waiting; Triggers=j.service"),
  ];
  assert.equal(healthText(...family), "down: a.service stopped");
});

Deno.test("units: under a wrapper, a sibling does not hide the exit of a daemon that has listened", () => {
  const ended = unit("a.service", "ActiveState=inactive; ConditionTimestampMonotonic=5; ExecMainCode=1");
  const state = (main: string, part: Unit) =>
    healthOf([unit(main, "ActiveState=active; ConsistsOf=a.service b; Requires=a.service b"), part, unit("b", RUNS)])
      .state;
  assert.equal(state("x.target", ended), "running");
  assert.equal(state("x.target", { ...ended, hasListened: true }), "down");
  assert.equal(state("x.service", { ...ended, hasListened: true }), "running");
});

Deno.test("units: a helper's success is no crash, unless nothing else is left", () => {
  const state = (main: string, helper: string) =>
    healthOf([
      unit("x", `${main}; ConsistsOf=a.service; Requires=a.service`),
      unit("a.service", `${helper}; ActiveState=inactive; ConditionTimestampMonotonic=5; ExecMainCode=1`),
    ]).state;
  for (const helper of ["ExecMainStatus=0", "ActiveState=deactivating"]) assert.equal(state(RUNS, helper), "running");
  assert.equal(state("ActiveState=active; SubState=exited", "ExecMainStatus=0"), "down");
  const failures = ["Result=exit-code", "ExecMainCode=2", "ExecStart=ignore_errors=yes; ExecMainStatus=1"];
  for (const helper of [...failures, "PIDFile=/run/a", "Restart=always", "ConditionTimestampMonotonic=0"]) {
    assert.equal(state(RUNS, helper), "down", helper);
  }
});

Deno.test("units: triggers stop first, then what started last", () => {
  const family = [unit("db", "Before=app"), unit("app", RUNS), unit("s", "Triggers=db; Before=db")];
  assert.equal(ids(inStopOrder(family)), "s app db");
});

Deno.test("units: the shutdown ordering leaves out units that start after the agent", async () => {
  const [early, late] = [unit("early", RUNS), unit("late", RUNS)];
  const show = showing(unit("baton.service", "Before=multi-user.target"), unit("multi-user.target", "Before=late"));
  const command = await holdCommand("db@1", [early, late], "baton.service", show);
  assert.deepEqual(command!.filter((word) => /After=|Before=|--unit/.test(word)), [
    "--unit=held-for-baton-db_1.service",
    "--property=Before=baton.service",
    "--property=After=early",
  ]);
  assert.equal(await holdCommand("late", [late], "baton.service", show), undefined);
});

Deno.test("units: a unit starts at boot if any unit that the boot reaches pulls it in", async () => {
  const family = [unit("app.target", "RequiredBy=user.service idle.service"), unit("part", "WantedBy=app.target")];
  const show = showing(unit("user.service", "WantedBy=default.target"), unit("idle.service", "WantedBy=rescue.target"));
  assert.deepEqual(await bootStarters(family, show), ["user.service"]);
});

Deno.test("units: a unit that stops when unneeded is a member, unless a running outsider needs it", async () => {
  const needs = {
    Requires: "RequiredBy",
    Requisite: "RequisiteOf",
    Wants: "WantedBy",
    BindsTo: "BoundBy",
    Upholds: "UpheldBy",
  };
  for (const [need, inverse] of Object.entries(needs)) {
    const top = unit("top.service", `${RUNS}; ${need}=a.service lasting.service`);
    const family = (outsider: string) =>
      familyFrom(
        [top],
        showing(
          unit(
            "a.service",
            `ActiveState=failed; StopWhenUnneeded=yes; ${inverse}=top.service x.service; Wants=b.service`,
          ),
          unit("b.service", `${RUNS}; StopWhenUnneeded=yes; WantedBy=a.service; ConsistsOf=c.service`),
          unit("x.service", outsider),
        ),
        () => false,
      );
    const whole = await family("ActiveState=inactive");
    assert.deepEqual([ids(whole), healthOf(whole).state], ["top.service a.service b.service c.service", "running"]);
    for (const busy of [RUNS, "ActiveState=inactive; Job=7"]) assert.equal(ids(await family(busy)), "top.service");
  }
});

Deno.test("units: the default dependencies of a service cost no query", async () => {
  const top = unit("top.service", "Requires=sysinit.target system.slice -.mount; Wants=network-online.target");
  assert.deepEqual(await familyFrom([top], () => assert.fail("a query"), () => false), [top]);
});
