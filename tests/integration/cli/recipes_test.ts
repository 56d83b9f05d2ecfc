/** `baton init --recipe`, and the stack that installs its file. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { RECIPES } from "../../../core/features/setup/init/recipes.ts";
import { inFolder } from "../../unit/agent/helpers.ts";
import { baton } from "./willing_agent.ts";

const INSTALL = ["--install", "https://example.com/baton", "--sha256", "ab".repeat(32)];

Deno.test("recipes: each gives a sound file, and all in examples are offered", () =>
  inFolder(async (folder) => {
    const files = [...Deno.readDirSync(new URL("../../../examples/recipes", import.meta.url))].map(({ name }) => name);
    assert.deepEqual(files.sort(), Object.keys(RECIPES).map((name) => `${name}.yaml`).sort());
    for (const name of Object.keys(RECIPES)) {
      const { status, out, err } = await baton(["init", "--recipe", name, "--out", join(folder, name), "--json"]);
      assert.equal(status, 0, out + err);
      assert.deepEqual(JSON.parse(out).warnings, [], name);
    }
  }));

Deno.test("recipes: the answers choose the types, and a wrong one writes nothing", () =>
  inFolder(async (folder) => {
    const out = join(folder, "cluster.yaml");
    const init = (...more: string[]) => baton(["init", "--recipe", "nginx", "--out", out, ...more]);
    for (
      const wrong of [["--servers", "a=1.2.3.4"], ["--name", "a\nb: c"], ["--quorum", 'etcd:http://a"]'], [
        "--vpc",
        "x",
      ]]
    ) {
      assert.equal((await init(...wrong)).status, 2, String(wrong));
    }
    assert.deepEqual([...Deno.readDirSync(folder)], []);
    assert.equal((await init("--servers", "x=10.9.0.1,y=10.9.0.2,z=10.9.0.3", "--ip", "10.9.0.9")).status, 0);
    const text = await Deno.readTextFile(out);
    assert.match(
      text,
      /^servers: \{ x: 10\.9\.0\.1, y: 10\.9\.0\.2, z: 10\.9\.0\.3 \}\ngroups:[^]*floating-ip, ip: 10\.9\.0\.9/m,
    );
  }));

Deno.test("stack: its instances get the very file, its role the real ids; what they can't run is refused", () =>
  inFolder(async (folder) => {
    const path = join(folder, "cluster.yaml");
    const stack = async (text: string, ...more: string[]) => {
      await Deno.writeTextFile(path, text);
      return await baton(["cloudformation", "-c", path, "--json", ...INSTALL, ...more]);
    };
    const file = `# it's \${Vpc} $(reboot)\n${RECIPES.nginx}`;
    const { out } = await stack(file);
    const { Resources, Parameters } = JSON.parse(out);
    const packed = /echo '(\S+)' \| base64/.exec(Resources.Server2.Properties.UserData["Fn::Base64"]["Fn::Sub"])![1]!;
    assert.equal(gunzipSync(Uint8Array.fromBase64(packed)).toString(), file);
    assert.equal(Parameters.ServicePort.Default, 80);
    assert.match(JSON.stringify(Resources.ServerRole), /vpc\/\$\{Vpc\}/);
    assert.doesNotMatch(out, /-auto|ofstack/);
    assert.match((await baton(["iam-policy", "-c", path])).out, /vpc\/\$\{aws:Ec2InstanceSourceVpc\}/);

    assert.match((await stack(RECIPES.postgresql!)).out, /a mirror disk needs DRBD/);
    assert.match((await stack(file.replace("aws-vip,", "aws-vip, tables: [rtb-1],"))).out, /rtb-1 would not exist/);
    assert.match(
      (await stack(`${file}notify: { ops: { webhook: { url: "https://example.com/x" } } }`)).out,
      /Secrets Manager/,
    );
  }));
