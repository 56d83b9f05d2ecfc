/** The findings of the preflight in a cluster with an Elastic IP, on the machine, and in the credentials. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { assertFound, type Breakage, onBench, problemsOf, type Wanted } from "../../preflight/bench.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

function finds(what: string, broken: Breakage, ...wanted: Wanted[]) {
  Deno.test(`preflight of an Elastic IP finds ${what}`, (t) =>
    onBench("eip", broken, async (bench) => await wording(t, assertFound(await bench.run(), ...wanted))));
}

Deno.test("preflight of the guide's cluster with an Elastic IP finds no problem, and moves nothing", () =>
  onBench("eip", {}, async ({ sandbox, run }) => {
    const before = structuredClone(sandbox.region);
    assert.deepEqual(problemsOf(await run()), []);
    assert.deepEqual(sandbox.region, before);
    for (const action of ["AssociateAddress", "DisassociateAddress", "StopInstances"]) {
      const tried = sandbox.calls.list({ action });
      assert.ok(tried.length > 0 && tried.every(({ params }) => params.DryRun === "true"), action);
    }
  }));

finds("an allocation that does not exist", {
  file: [["eipalloc-1234abcd", "eipalloc-99999999"]],
}, ["error", 5, "awseip1"]);

finds("a standby that can't reach EC2 without the Elastic IP", {
  world: ({ sandbox }) => {
    delete sandbox.region.networkInterfaces.find(({ id }) => id === "eni-3c8a1e5f")!.publicIp;
  },
}, ["error", 47, "awseip1"]);

finds("another cluster that has the same Elastic IP", {
  world: ({ sandbox }) => {
    const { region } = sandbox;
    const foreign = structuredClone(region.networkInterfaces[0]!);
    region.networkInterfaces.push({ ...foreign, id: "eni-0f0f0f0f", privateIps: ["10.0.10.99"] });
    region.addresses[0]!.association!.eniId = "eni-0f0f0f0f";
  },
}, ["error", 44, "awseip1"]);

finds("that the Elastic IP may not be moved", {
  allow: ["ec2:Describe*", "ec2:StopInstances", "ec2:DisassociateAddress"],
}, ["error", 5, "awseip1"]);

finds("that the Elastic IP may not be disassociated", {
  allow: ["ec2:Describe*", "ec2:StopInstances", "ec2:AssociateAddress"],
}, ["error", 5, "awseip1"]);

finds("a fence that has the instances interchanged", {
  file: [["instance: i-00000000000000001", "instance: i-0"], [
    "instance: i-00000000000000003",
    "instance: i-00000000000000001",
  ], [
    "instance: i-0,",
    "instance: i-00000000000000003,",
  ]],
}, ["error", 5, "fence of server1"]);

finds("an availability zone that is impaired", {
  world: ({ sandbox }) => {
    sandbox.region.zones[1]!.state = "impaired";
  },
}, ["warning", 5, "awsazw1"]);

finds("an access key in place of a role", {
  env: { AWS_ACCESS_KEY_ID: "AKIAIOSFODNN7EXAMPLE", AWS_SECRET_ACCESS_KEY: "secret" },
}, ["warning", 46, "credentials"]);

Deno.test("preflight of an Elastic IP finds that there are no credentials", () =>
  onBench("eip", { env: { AWS_EC2_METADATA_DISABLED: "true" } }, async ({ run }) => {
    const found = problemsOf(await run({ thorough: false }));
    assert.ok(
      found.some(({ status, subject, remedy }) =>
        status === "error" && subject === "credentials" && /IAM role.* attach/.test(remedy)
      ),
      JSON.stringify(found),
    );
  }));

finds("a key that others can read", {
  world: ({ directory }) => Deno.chmod(join(directory, "baton.key"), 0o644),
}, ["error", 306, "key TMP/baton.key"]);

finds("a key that is missing", {
  world: ({ directory }) => Deno.remove(join(directory, "baton.key")),
}, ["error", 306, "key TMP/baton.key"]);

finds("a state directory that is a file", {
  world: ({ directory }) => Deno.writeTextFile(join(directory, "state"), ""),
}, ["error", 308, "state TMP/state"]);

Deno.test("preflight prints no secret", () =>
  onBench(
    "eip",
    { env: { AWS_ACCESS_KEY_ID: "AKIAIOSFODNN7EXAMPLE", AWS_SECRET_ACCESS_KEY: "kept-for-itself" } },
    async ({ run }) => {
      const text = JSON.stringify(await run());
      assert.ok(
        !text.includes("kept-for-itself") && !text.includes("AKIAIOSFODNN7EXAMPLE") &&
          !text.includes("0123456789".repeat(4)),
      );
    },
  ));

Deno.test("preflight shows how AWS is reached, and finds a missing proxy and missing certificates", async (t) => {
  const accessFinding = async (env: Record<string, string>, file: [string, string][] = []) => {
    let summary = "";
    await onBench("eip", { env: { ...NO_PROXY_VARIABLES, ...env }, file }, async ({ run }) => {
      const { findings } = await run({ thorough: false });
      const found = findings.find(({ subject }) => subject === "route to AWS")!;
      summary = `${found.status} ${found.code ?? ""} ${found.message}; ${found.remedy}`;
    });
    return summary;
  };
  await wording(t, await accessFinding({}));
  const proxied = { HTTPS_PROXY: "http://user:geheim@127.0.0.1:1", NO_PROXY: "internal.test" };
  const shown = await accessFinding(proxied);
  assert.match(
    shown,
    /through the proxy http:\/\/127\.0\.0\.1:1 \(HTTPS_PROXY\), except for internal\.test \(NO_PROXY\)/,
  );
  assert.doesNotMatch(shown, /geheim/);
  const named: [string, string][] = [[
    "timeout: 3s }\nservers",
    "timeout: 3s, proxy: none, caBundle: ca.pem }\nservers",
  ]];
  assert.match(
    await accessFinding(proxied, named),
    /^error 5 the CA file .*\/ca\.pem \(set in aws\.caBundle\) can't be read/,
  );
  // This endpoint must be reached through the proxy, which does not exist.
  await onBench("eip", {
    env: { ...NO_PROXY_VARIABLES, HTTPS_PROXY: "http://127.0.0.1:1", AWS_ENDPOINT_URL_EC2: "https://ec2.aws.test" },
  }, async ({ run }) => {
    const found = problemsOf(await run({ thorough: false }));
    assert.ok(
      found.some(({ subject, code, message, remedy }) =>
        subject === "EC2 endpoint" && code === 47 && /127\.0\.0\.1:1 \(HTTPS_PROXY\) can't be reached/.test(message) &&
        /ec2\.aws\.test:443/.test(remedy)
      ),
      JSON.stringify(found),
    );
  });
});

const NO_PROXY_VARIABLES = {
  HTTPS_PROXY: "",
  https_proxy: "",
  NO_PROXY: "",
  no_proxy: "",
  AWS_CA_BUNDLE: "",
  NODE_EXTRA_CA_CERTS: "",
};
