/** `baton check --here` and `--all` on real processes, and the IAM policy compared with the EC2 calls of a run. */
import assert from "node:assert/strict";
import { until } from "../../kit/wait.ts";
import { ensureActiveOn } from "../../kit/agents.ts";
import { demoCluster } from "../../kit/loopback.ts";

interface Found {
  reports: { server: string; findings: { status: string; code: number | null; subject: string; message: string }[] }[];
  readiness: { server: string; ready: boolean | null; message: string }[];
}

/**
 * Whether a finding is about a disk that other work on this machine has slowed down, which says nothing about the
 * cluster.
 */
const isAboutSlowDisk = ({ message }: { message: string }) => message.startsWith("a synced disk write took ");

const json = (text: string): Found => JSON.parse(text.slice(text.indexOf("{")));

for (const kind of ["vip", "eip"] as const) {
  Deno.test(`preflight on real servers (${kind}): before the agents run, while they run, and the IAM policy matches the EC2 calls`, async () => {
    await using cluster = await demoCluster(kind);
    const [server1, server2] = cluster.machines;
    assert.ok(server1 && server2);
    const policy = await server2.baton("iam-policy", "--region", "ap-northeast-1", "--account", "123456789012");
    assert.equal(policy.status, 0, policy.text);
    const document = JSON.parse(policy.text.slice(0, policy.text.lastIndexOf("\n}") + 2));
    const allowed: string[] = document.Statement.flatMap(({ Action }: { Action: string[] }) => Action);

    const alone = await server2.baton("check", "--here", "--server", "server2", "--json");
    const found = json(alone.text);
    const bad = found.reports[0]!.findings.filter(({ status }) => status !== "ok");
    assert.deepEqual(bad.filter((finding) => !isAboutSlowDisk(finding)), []);
    assert.equal(alone.status, bad.length === 0 ? 0 : 1);
    assert.deepEqual(found.readiness.map(({ server, ready }) => [server, ready]), [["server2", true]]);

    const nobody = await server2.baton("check", "--all");
    assert.equal(nobody.status, 1);
    assert.match(nobody.text, /requires a running agent/);

    server1.start();
    server2.start();
    await ensureActiveOn(server1, [server2]);
    const all = await server1.baton("check", "--all", "--json");
    const reports = json(all.text).reports;
    assert.deepEqual(reports.map(({ server }) => server).sort(), ["server1", "server2"], all.text);
    // Each demo server has its own ports, so the configurations differ. The uptime of this machine is outside the
    // test's control.
    const odd = reports.flatMap(({ findings }) => findings).filter((finding) =>
      finding.status !== "ok" && finding.code !== 45 && finding.code !== 43 && !isAboutSlowDisk(finding)
    );
    assert.deepEqual(odd, []);
    assert.equal(all.status, 1, "they differ");
    const text = await server1.baton("status", "-o", "wide");
    assert.match(text.text, /ready +server2 is ready to run failover1/);

    // A graceful failover with all monitors running uses every action of the policy, and no other.
    assert.equal(await server1.stop(), 0);
    await until(
      "server2 is online",
      async () => (await server2.status())?.view.groups[0]?.status === "online",
    );
    assert.equal(await server2.stop(), 0);
    const called = new Set(cluster.sandbox.calls.list().map(({ action }) => `ec2:${action}`));
    assert.deepEqual([...called].sort(), allowed.sort());
  });
}
