/** `baton init --recipe`, and the CloudFormation stack that installs the resulting configuration. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { parse } from "yaml";
import { fillRecipe, RECIPES } from "../../../core/features/setup/init/recipes.ts";
import { inDirectory } from "../../kit/directory.ts";
import { baton } from "./accepting_agent.ts";

const INSTALL = ["--install", "https://example.com/baton", "--sha256", "ab".repeat(32)];
const scriptOf = ({ Server2Launch }) => Server2Launch.Properties.LaunchTemplateData.UserData["Fn::Base64"]["Fn::Sub"];

Deno.test("recipes: each gives a valid configuration, and all recipes in examples are offered", () =>
  inDirectory(async (directory) => {
    const files = [...Deno.readDirSync(new URL("../../../examples/recipes", import.meta.url))].map(({ name }) => name);
    assert.deepEqual(files.sort(), Object.keys(RECIPES).map((name) => `${name}.yaml`).sort());
    for (const name of Object.keys(RECIPES)) {
      const { status, out, err } = await baton(["init", "--recipe", name, "--out", join(directory, name), "--json"]);
      assert.equal(status, 0, out + err);
      assert.deepEqual(JSON.parse(out).warnings, [], name);
    }
  }));

Deno.test("recipes: the answers choose the types, and a wrong one writes nothing", () =>
  inDirectory(async (directory) => {
    const out = join(directory, "cluster.yaml");
    const init = (...more: string[]) => baton(["init", "--recipe", "nginx", "--out", out, ...more]);
    for (
      const wrong of [["--servers", "a=1.2.3.4"], ["--name", "a\nb: c"], ["--quorum", 'etcd:http://a"]'], [
        "--vpc",
        "x",
      ]]
    ) {
      assert.equal((await init(...wrong)).status, 2, String(wrong));
    }
    assert.deepEqual([...Deno.readDirSync(directory)], []);
    assert.equal((await init("--servers", "x=10.9.0.1,y=10.9.0.2", "--ip", "10.9.0.9")).status, 0);
    assert.match(await Deno.readTextFile(out), /type: s3[^]*aws-secondary-ip, ip: 10\.9\.0\.9/);
    await Deno.remove(out);
    assert.equal((await init("--servers", "x=10.9.0.1,y=10.9.0.2,z=10.9.0.3", "--ip", "10.9.0.9")).status, 0);
    const text = await Deno.readTextFile(out);
    assert.match(
      text,
      /^servers: \{ x: 10\.9\.0\.1, y: 10\.9\.0\.2, z: 10\.9\.0\.3 \}\nemergencyStop: reboot[^]*floating-ip, ip: 10\.9\.0\.9/m,
    );
  }));

Deno.test("stack: instances get the configuration with its own prefix, the role gets the real IDs, and unsupported setups are refused", () =>
  inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    const stack = async (text: string, ...more: string[]) => {
      await Deno.writeTextFile(path, text);
      return await baton(["cloudformation", "-c", path, "--json", ...INSTALL, ...more]);
    };
    const file = `# it's \${Vpc} $(reboot)\n${RECIPES.nginx}`;
    const { out } = await stack(file);
    const { Resources, Parameters } = JSON.parse(out);
    const packed = /echo '(\S+)' \| base64/.exec(scriptOf(Resources))![1]!;
    const shipped = gunzipSync(Uint8Array.fromBase64(packed)).toString();
    assert.ok(shipped.startsWith("# it's ${Vpc} $(reboot)\n"));
    assert.deepEqual(parse(shipped), parse(file.replace("my-votes", "my-votes, prefix: baton/sg-ofstack/")));
    assert.match(scriptOf(Resources), /sed -i 's.*sg-ofstack.*\$\{ServerSecurityGroup.GroupId\}/);
    assert.match(JSON.stringify(Resources.ServerRole), /my-votes\/baton\/\$\{ServerSecurityGroup.GroupId\}\/\*/);
    assert.equal(Parameters.ServicePort.Default, 80);
    assert.match(JSON.stringify(Resources.ServerRole), /vpc\/\$\{Vpc\}/);
    assert.doesNotMatch(JSON.stringify(Resources.ServerRole), /-auto|ofstack/);
    assert.match((await baton(["iam-policy", "-c", path])).out, /vpc\/\$\{aws:Ec2InstanceSourceVpc\}/);

    assert.match((await stack(RECIPES.postgresql!)).out, /mirror disk .*install DRBD/);
    assert.match(
      (await stack(file.replace("aws-vip,", "aws-vip, tables: [rtb-1],"))).out,
      /rtb-1, .*new stack/,
    );
    assert.match(
      (await stack(`${file}notify: { ops: { webhook: { url: "https://example.com/x" } } }`)).out,
      /Secrets Manager/,
    );
  }));

Deno.test("recipes: volumes by ID, the address in commands, Windows line endings, and a recipe's former name", () =>
  inDirectory(async (directory) => {
    const written = async (name: string, ...more: string[]) => {
      const { status, err } = await baton(["init", "--recipe", name, "--out", join(directory, name), ...more]);
      assert.equal(status, 0, err);
      return await Deno.readTextFile(join(directory, name));
    };
    const mirrored = await written("postgresql", "--mirror", "vol-0a,vol-0b");
    assert.match(mirrored, /mkfs.*_vol0a /);
    assert.match(parse(mirrored).groups.main.resources.data.individually.b.dataPartition, /by-id.*_vol0b$/);
    assert.equal((await written("redis", "--ip", "10.2.0.7")).match(/replicaof:? 10\.2\.0\.7\b/gi)?.length, 2);
    assert.match(await written("windows-service"), /service: WAS[^]*service: W3SVC/);
    const values = { cluster: "c", servers: "{}", quorum: "{}", vip: "{}" };
    assert.equal(fillRecipe(RECIPES.nginx.replaceAll("\n", "\r\n"), values), fillRecipe(RECIPES.nginx, values));
    assert.throws(() => fillRecipe("cluster: a\n", values), /no line for servers/);
  }));

Deno.test("stack: the operating system fits the service, each server can be logged into, and no update touches an instance", () =>
  inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    const run = async (text: string, ...more: string[]) => {
      await Deno.writeTextFile(path, text);
      return await baton(["cloudformation", "-c", path, "--json", ...more]);
    };
    const stack = async (text: string, ...more: string[]) => JSON.parse((await run(text, ...more)).out);
    const install = (url: string) => ["--install", url, "--sha256", "ab".repeat(32)];
    const instancesOf = ({ Resources }) => Object.values(Resources).filter(({ Type }) => Type === "AWS::EC2::Instance");

    const first = await stack(RECIPES.nginx, ...install("s3://my-votes/baton"));
    const later = await stack(`${RECIPES.nginx}timing: relaxed\n`, ...install("https://example.com/next"));
    assert.deepEqual(instancesOf(first), instancesOf(later));
    assert.doesNotMatch(JSON.stringify(instancesOf(first)), /InstanceType|UserData|Latest/);
    assert.doesNotMatch(JSON.stringify(first.Parameters), /SSM::Parameter/);
    assert.deepEqual([first, later].map(({ Parameters }) => Parameters.MakeBucket.Default), ["no", "yes"]);
    assert.match(JSON.stringify(first.Resources.KeyPolicy), /s3:GetObject.*:::my-votes\/baton"/);
    assert.equal(later.Resources.WitnessBucket.DeletionPolicy, "RetainExceptOnCreate");

    const guide = await Deno.readTextFile(new URL("../../../examples/guide-vip.yaml", import.meta.url));
    for (const [text, image] of [[RECIPES.nginx, /al2023/], [RECIPES.postgresql, /debian/], [guide, /Windows/]]) {
      const { Parameters, Resources, Outputs } = await stack(text, "--instances");
      assert.match(Parameters.ImageId.Default, image);
      assert.match(JSON.stringify([Resources.SessionPolicy, Outputs.Server2Shell]), /ssmmessages:.*start-session/);
      if (text === guide) assert.match(Parameters.NatImageId.Default, /al2023/);
    }
    const script = scriptOf((await stack(RECIPES.iis, ...install("s3://b/baton.exe"))).Resources);
    assert.match(script, /^<powershell>/);
    assert.ok(script.includes(/-Name shutdownTimeLimit .*/.exec(RECIPES.iis)![0]));
    const patient = await stack(RECIPES.iis.replace("stopTime: 15s", "stopTime: 95s"), ...install("s3://b/baton.exe"));
    assert.doesNotMatch(scriptOf(patient.Resources), /-Name shutdownTimeLimit/);
    for (const wrong of [install("s3://b/baton"), ["--instances", "--os", "beos"], ["--os", "debian"]]) {
      assert.equal((await run(RECIPES.iis, ...wrong)).status, 2, String(wrong));
    }
  }));

Deno.test("recipes: the check of SQL Server names a mirrored database, and the setup enables TCP", () => {
  const text = RECIPES["sql-server"];
  const { type, database = "master" } = parse(text).groups.main.resources.app.check;
  assert.equal(type, "sql-server");
  // The database master is on the system drive.
  assert.notEqual(database, "master");
  assert.match(text, /^#.*Enable TCP\/IP/m);
});
