/** Tests that Baton identifies failures by their symptoms, and never parses its own messages. */
import assert from "node:assert/strict";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { OUTSIDE_TEXT, symptomIn } from "../../../core/base/outside_text.ts";
import { SYMPTOMS, validSymptom } from "../../../core/base/symptom.ts";
import { causesOf, CODES, meaningOf } from "../../../core/explain/codes.ts";
import { bareCode } from "../source_scanner.ts";
import { sourcesBelow } from "./scan_codes.ts";
import { faultSitesIn, messagesIn } from "./scan_symptoms.ts";

const sources = await sourcesBelow("core", "plugins");
/** The sources that real agents run, which excludes the simulator and the examples for plugin authors. */
const real = [...sources].filter(([path]) =>
  !/^core\/(?:simulation|features\/(?:whatif\/model|plugin_kit)|explain|cli)\//.test(path)
);
const made = real.flatMap((each) => faultSitesIn(...each));

Deno.test("symptoms: every fault and every failing verdict in the source has one", () => {
  assert.ok(made.length > 100, String(made.length));
  assert.deepEqual(made.filter(({ named }) => !named).map(({ place }) => place), []);
});

Deno.test("symptoms: every one that is used is in the list, and is explained under its code", () => {
  const wrong = made.flatMap(({ place, codes, symptoms }) =>
    symptoms.flatMap((symptom) => {
      if (!(SYMPTOMS as readonly string[]).includes(symptom)) return [`${place}: ${symptom} is not in the list`];
      const entries = codes.map((name) => meaningOf((FAULT_CODES as Record<string, number>)[name]!)!.entry);
      const explained = entries.length === 0 || entries.some((entry) => causesOf(entry, { symptom }).shown.length > 0);
      return explained ? [] : [`${place}: ${symptom} has no cause under ${codes}`];
    })
  );
  assert.deepEqual(wrong, []);
});

Deno.test("symptoms: every one in the list has a cause, and is used", () => {
  const explained = new Set(CODES.flatMap(({ causes }) => causes.flatMap(({ symptoms = [] }) => symptoms)));
  assert.deepEqual(SYMPTOMS.filter((symptom) => !explained.has(symptom)), []);
  const text = real.filter(([path]) => path !== "core/base/symptom.ts").map(([, source]) => source).join("\n");
  assert.deepEqual(SYMPTOMS.filter((symptom) => !text.includes(`"${symptom}"`)), []);
  assert.equal(new Set(SYMPTOMS).size, SYMPTOMS.length);
  for (const symptom of SYMPTOMS) assert.equal(validSymptom(symptom), symptom);
});

Deno.test("symptoms: no pattern for external text matches one of Baton's own messages", () => {
  const ours = [...sources].filter(([path]) =>
    path !== "core/base/outside_text.ts" && !path.startsWith("core/explain/")
  )
    .flatMap(([path, source]) => messagesIn(source).map((text) => ({ path, text })));
  assert.ok(ours.length > 1_000, String(ours.length));
  const read = ours.flatMap(({ path, text }) => {
    const symptom = symptomIn(text);
    return symptom === undefined ? [] : [`${path}: ${symptom} in "${text}"`];
  });
  assert.deepEqual(read, []);
});

Deno.test("symptoms: core/explain matches no text by a pattern", () => {
  const having = [...sources].filter(([path, source]) =>
    path.startsWith("core/explain/") && /[=:(,[&|?]\s*\/(?![/*])|\bRegExp\b/.test(bareCode(source))
  );
  assert.deepEqual(having.map(([path]) => path), []);
});

Deno.test("symptoms: the cause is found from external text, and from a drop-in's own symptom", () => {
  for (const [symptom, text] of Object.entries(OUTSIDE)) assert.equal(symptomIn(text), symptom, text);
  assert.deepEqual(new Set(Object.keys(OUTSIDE)), new Set(OUTSIDE_TEXT.map(([symptom]) => symptom)));
  const { entry } = meaningOf(5)!;
  const message = "aws: An error occurred (UnauthorizedOperation) when calling the ReplaceRoute operation";
  for (const symptom of [undefined, "queue-full", "program-failed"]) {
    const { shown } = causesOf(entry, { message, ...(symptom === undefined ? {} : { symptom }) });
    assert.deepEqual(shown.map(({ symptoms }) => symptoms), [["access-denied"]], symptom);
  }
});

/** Texts as AWS, its command line client, and operating systems write them. */
const OUTSIDE: Readonly<Record<string, string>> = {
  "no-credentials": 'Unable to locate credentials. You can configure credentials by running "aws configure".',
  "credentials-expired": "An error occurred (RequestExpired) when calling the DescribeVpcs operation",
  "owned-by-others": "AuthFailure: You do not have permission to access the specified resource.",
  "credentials-invalid": "(AuthFailure): AWS was not able to validate the provided access credentials",
  "access-denied": "An error occurred (AccessDenied) when calling the AssumeRole operation",
  "throttled": "An error occurred (RequestLimitExceeded): Request limit exceeded.",
  "no-vpc": "(InvalidVpcID.NotFound): The vpc ID 'vpc-1234abcd' does not exist",
  "no-interface": "(InvalidNetworkInterfaceID.NotFound): The networkInterface ID 'eni-1' does not exist",
  "no-elastic-ip": "(InvalidAllocationID.NotFound): The allocation ID 'eipalloc-1' does not exist",
  "other-zone": "(InvalidVolume.ZoneMismatch): The volume 'vol-1' is not in the same zone as instance 'i-1'",
  "no-volume": "(InvalidVolume.NotFound): The volume 'vol-1' does not exist.",
  "no-route-table": "(InvalidRouteTableID.NotFound): The routeTable ID 'rtb-1' does not exist",
  "no-zone": "(InvalidParameterValue): Invalid availability zone: [ap-northeast-1x]",
  "no-route": "(InvalidParameterValue): There is no route defined for '10.1.0.20/32' in the route table",
  "route-exists": "(RouteAlreadyExists): The route identified by 10.1.0.20/32 already exists.",
  "record-not-writable": "(NoSuchHostedZone): No hosted zone found with ID: Z1",
  "no-store": "(NoSuchBucket): The specified bucket does not exist",
  "not-stoppable": "(OperationNotPermitted): Modify its 'disableApiStop' instance attribute and try again.",
  "quota-full": "(RouteLimitExceeded): The maximum number of routes has been reached.",
  "taken": "(Resource.AlreadyAssociated): resource eipalloc-1 is already associated",
  "no-gateway": "(Gateway.NotAttached): Network vpc-1 is not attached to any internet gateway",
  "not-supported": "(UnsupportedOperation): The instance does not support hibernation",
  "no-rights": "RTNETLINK answers: Operation not permitted",
  "connection-refused": "curl: (7) Failed to connect to 127.0.0.1 port 80: Connection refused",
  "unreachable": "connect: Network is unreachable",
};
