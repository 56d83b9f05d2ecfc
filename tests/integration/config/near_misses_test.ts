/** Configurations with the variations and mistakes that people really write, loaded with the real types. */
import assert from "node:assert/strict";
import { encodeState, MAX_STATE_BYTES } from "../../../core/agent/interconnect/heartbeat_state.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { editedText, valuesIn } from "../../../core/config/edited_text.ts";
import { GROUPS } from "../../../core/config/cluster.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { Random } from "../../../core/simulation/random.ts";
import { World } from "../../../core/simulation/world.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { fromText } from "../../unit/config/from_text.ts";
import { rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const read = (text) => fromText(text, pluginLoader({ builtIns, dropInDirs: [] }));
const meaning = async (text) => ({ ...await read(text), digest: "" });

const FILE = `cluster: shop
timing: standard
aws: { watchInstances: true, timeout: 90s }
servers: { a: { interconnect: 10.0.1.10 }, b: { interconnect: 10.0.2.10 } }
quorum: { votes: { type: s3, bucket: shop-votes, region: us-east-1 } }
groups:
  shop:
    resources:
      app: { type: script, start: [/etc/init.d/x, start], stop: [/etc/init.d/x, stop] }
      job: { type: exec, command: [x], with: { version: '9.10', umask: '0027', account: '012345678901' } }
      vip: { type: aws-vip, ip: 10.1.0.20, vpc: vpc-1234abcd, eni: eni-4bc00502, individually: { b: { eni: eni-5a3a7902 } } }
monitors:
  one: &tcp { type: tcp, host: db, port: 5432, interval: 30s }
  two: { type: tcp, host: db, port: 5433, interval: 30s }
`;

/** Each entry: a part of the file, and other ways to write it. */
const FORMS = [
  ["standard", "Standard", "'STANDARD'"],
  ["true", "yes", "On", '"true"'],
  ["90s", "1m30s", "1 min 30 sec", "90S", "1.5 minutes"],
  ["shop-votes", "s3://shop-votes", "'s3://shop-votes/'"],
  ["type: script", "type: Script"],
  ["[/etc/init.d/x, start]", "/etc/init.d/x start"],
  ["'9.10'", "9.10"],
  ["'0027'", "0027"],
  ["'012345678901'", "012345678901"],
  ["10.1.0.20", "10.1.0.20/32"],
  ["5432", '"5432"'],
  ["type: tcp, host: db, port: 5433, interval: 30s", "<<: *tcp, port: 5433", "port: 5433, <<: [*tcp, { host: x }]"],
  ["\n", "\r\n", "\r", "  # a “remark”\n"],
];

Deno.test("a file and its rewritten forms give the same configuration", async () => {
  const clean = await meaning(FILE);
  for (let seed = 1; seed <= 40; seed++) {
    const random = new Random(seed);
    const text = FORMS.reduce((text, forms) => text.replaceAll(forms[0], random.pick(forms)), FILE);
    assert.deepEqual(await meaning(text), clean, text);
    const edited = editedText(text, { ...valuesIn(text), cluster: "other" });
    assert.deepEqual(await meaning(edited), { ...clean, cluster: "other" }, edited);
  }
});

Deno.test("an accepted value that would fail later gets a warning that shows what was meant", async () => {
  const known = (await read(FILE)).warnings.length;
  const warningsOf = async (from, to) => (await read(FILE.replace(from, to))).warnings;
  const START = "[/etc/init.d/x, start]";
  for (
    const [from, to, expected] of [
      [START, "[/etc/init.d/x start]", /app\.start: .*\[\/etc\/init\.d\/x, start\]/],
      [START, "[x, '>', /tmp/log, '&']", /app\.start: .*without a shell/],
      [START, '["C:\\tools\\run.bat"]', /app\.start: .*backslash/],
      [START, "[x, –v]", /U\+2013/],
      [START, "[x, '{{ env }}']", /template/],
      ["host: db", "host: 'db:5432'", /one\.host: .*port: 5432/],
      ["us-east-1", "us-east-1a", /is an Availability Zone/],
    ]
  ) assert.match((await warningsOf(from, to)).join("\n"), expected);
  for (
    const right of [
      "['C:\\Program Files\\app\\start.bat']",
      '["C:\\\\tools\\\\run.bat"]',
      "['/opt/my app/start']",
      "[cmd, /c, x, '>', log]",
      "[docker, inspect, '{{.State}}']",
      "[find, ., -exec, x, ';']",
    ]
  ) assert.equal((await warningsOf(START, right)).length, known, right);
});

Deno.test("the message for a rejected value gives the cause", async () => {
  for (
    const [from, to, expected] of [
      ["[/etc/init.d/x, start]", '["C:\\Program Files\\start.bat"]', /single quotes/],
      ["[/etc/init.d/x, start]", "x start >log", /contains shell syntax/],
      ["timing: standard", "timing:\u00a0standard", /U\+00A0/],
      ["timing: standard", "timing: “standard”", /typographic quote/],
      ["timing: standard", "timing: {{ timing }}", /template/],
      ["90s", "2M", /is not a duration/],
      ["90s", "30s1m", /is not a duration/],
      ["10.1.0.20", "10.1.0.20/24", /without a prefix length/],
      ["&tcp {", "&tcp { <<: [*tcp, *tcp],", /merge key/],
    ]
  ) await assert.rejects(read(FILE.replace(from, to)), expected);
});

Deno.test("the limits of groups agree with the size of real heartbeats", async (t) => {
  const head = FILE.slice(0, FILE.indexOf("  shop:\n"));
  const group = (_, i) => `  g${i}: { resources: { r${i}: { type: script, start: [a], stop: [b] } } }\n`;
  const file = (length) => head + Array.from({ length }, group).join("");
  await wording(t, await rejectionOf(read(file(GROUPS.most + 1))));
  const world = new World(toSpec(await read(file(20))), 1);
  const sizes = [];
  for (const machine of world.machines) {
    machine.start();
    const step = machine.engine.step.bind(machine.engine);
    machine.engine.step = (...event) => {
      const output = step(...event);
      if (output.heartbeat) sizes.push(encodeState(output.heartbeat).text.split("\n")[11].length + 1);
      return output;
    };
  }
  world.run(5_000);
  assert.ok(GROUPS.most * sizes.at(-1) > MAX_STATE_BYTES, `${Math.min(...sizes)} ${sizes.at(-1)}`);
  assert.ok(GROUPS.safe * Math.max(...sizes) < MAX_STATE_BYTES, String(Math.max(...sizes)));
});
