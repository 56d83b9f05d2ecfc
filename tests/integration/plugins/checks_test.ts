import { join } from "node:path";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import awsAz from "../../../plugins/aws-az.ts";
import awsEip from "../../../plugins/aws-eip/monitor.ts";
import awsVip from "../../../plugins/aws-vip/monitor.ts";
import ip from "../../../plugins/ping/monitor.ts";
import script from "../../../plugins/script/monitor.ts";
import tcp from "../../../plugins/tcp/monitor.ts";
import quorumPing from "../../../plugins/ping/tie_breaker.ts";
import quorumTcp from "../../../plugins/tcp/tie_breaker.ts";
import { createBench, EIP, ENI, PEER_ENI, type TestBench, VIP, VPC, ZONE } from "../conformance/bench.ts";
import type { CheckSubject } from "../conformance/check_suite.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { quorumSuite } from "../conformance/quorum_suite.ts";
import { untilClosed } from "../../kit/until_closed.ts";

type SubjectOverrides = Omit<CheckSubject, "context" | typeof Symbol.asyncDispose>;

async function onBench(
  parts: (bench: TestBench) => SubjectOverrides | Promise<SubjectOverrides>,
): Promise<CheckSubject> {
  const bench = await createBench();
  return {
    ...await parts(bench),
    context: (options, signal) => bench.context(options, signal === undefined ? {} : { signal }),
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
}

monitorSuite("aws-vip (routes)", awsVip, () =>
  onBench(async (bench) => {
    const signal = new AbortController().signal;
    await bench.os.addAddress("eth0", VIP, signal);
    for (const table of bench.ec2.tables.slice(0, 2)) for (const route of table.routes) route.eniId = ENI;
    return {
      options: { ip: VIP, vpc: VPC, eni: ENI },
      breakIt: () => void Object.assign(bench.ec2.tables[1]?.routes[0] ?? {}, { eniId: PEER_ENI }),
      hideIt: () => bench.ec2.cutOff(),
      hang: () => void bench.ec2.hanging.add("routeTables"),
      errorCode: FAULT_CODES.routeChanged,
    };
  }));

monitorSuite("aws-vip (address)", awsVip, () =>
  onBench(async (bench) => {
    const signal = new AbortController().signal;
    await bench.os.addAddress("eth0", VIP, signal);
    for (const table of bench.ec2.tables.slice(0, 2)) for (const route of table.routes) route.eniId = ENI;
    return {
      options: { ip: VIP, vpc: VPC, eni: ENI },
      // A certain failure although EC2 does not respond, because the address is checked locally.
      breakIt: async () => {
        bench.ec2.cutOff();
        await bench.os.removeAddress(VIP, signal);
      },
      errorCode: FAULT_CODES.address,
    };
  }), ["hideIt", "hang"]);

monitorSuite("aws-eip", awsEip, () =>
  onBench((bench) => {
    const eip = bench.ec2.eips.get(EIP);
    if (eip) eip.eniId = ENI;
    return {
      options: { allocation: EIP, eni: ENI },
      breakIt: () => void (eip && (eip.eniId = PEER_ENI)),
      hideIt: () => bench.ec2.cutOff(),
      hang: () => void bench.ec2.hanging.add("elasticIp"),
      errorCode: FAULT_CODES.address,
    };
  }));

monitorSuite("aws-az", awsAz, () =>
  onBench((bench) => ({
    options: {},
    breakIt: () => void bench.ec2.zones.set(ZONE, { name: ZONE, state: "unavailable", messages: ["power"] }),
    hideIt: () => void bench.ec2.zones.clear(),
    hang: () => void bench.ec2.hanging.add("availabilityZone"),
    errorCode: FAULT_CODES.requestFailed,
  })));

function pinging(pingTimeout: string): () => Promise<CheckSubject> {
  return () =>
    onBench(async (bench) => {
      const near = join(bench.folder, "reach", "10.0.0.1");
      await Deno.writeTextFile(near, "1");
      return {
        // An address that never responds does no harm as long as another does.
        options: { addresses: ["10.0.0.1", "10.0.0.2"], pingTimeout },
        breakIt: () => Deno.remove(near),
        hang: () => Deno.remove(near),
        errorCode: FAULT_CODES.timeout,
      };
    });
}
// The ping timeout has to be longer than the time after which the suite aborts the check.
monitorSuite("ip", ip, pinging("130ms"), ["hideIt"]);
quorumSuite("ping", quorumPing, pinging("130ms"), ["hideIt"]);

/** A listener on a free port. Its backlog completes connections without an accept. */
function listening(): () => Promise<CheckSubject> {
  return async () => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    let open = true;
    const close = () => {
      if (open) listener.close();
      open = false;
    };
    const subject = await onBench(() => ({
      options: { host: "127.0.0.1", port: listener.addr.port },
      breakIt: () => (close(), untilClosed(listener.addr.port)),
      errorCode: FAULT_CODES.requestFailed,
    }));
    return {
      ...subject,
      [Symbol.asyncDispose]: async () => {
        close();
        await subject[Symbol.asyncDispose]();
      },
    };
  };
}
monitorSuite("tcp", tcp, listening(), ["hideIt", "hang"]);
quorumSuite("tcp", quorumTcp, listening(), ["hideIt", "hang"]);

/** An unresolvable host: a DNS failure says nothing about the port. */
function unresolvable(): () => Promise<CheckSubject> {
  return async () => {
    const subject = await listening()();
    let hidden = false;
    return {
      options: subject.options,
      breakIt: () => subject.breakIt(),
      hideIt: () => void (hidden = true),
      errorCode: FAULT_CODES.requestFailed,
      context: (options, signal): PluginContext<Record<string, unknown>> =>
        subject.context(hidden ? { ...options, host: "no-such-host.invalid" } : options, signal),
      [Symbol.asyncDispose]: () => subject[Symbol.asyncDispose](),
    };
  };
}
monitorSuite("tcp (names)", tcp, unresolvable(), ["hang"]);

monitorSuite("script", script, () =>
  onBench((bench) => {
    const answer = join(bench.folder, "answer.sh");
    const setAnswer = (text: string) => Deno.writeTextFileSync(answer, text);
    setAnswer("echo fine");
    return {
      options: { command: ["sh", answer] },
      breakIt: () => setAnswer("echo the queue is full >&2; exit 2"),
      hideIt: () => setAnswer("exec /nowhere/program"),
      hang: () => setAnswer("sleep 30"),
      errorCode: 2,
    };
  }));
