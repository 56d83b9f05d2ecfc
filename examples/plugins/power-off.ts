/**
 * A custom fence: powers a server off through its baseboard management controller (IPMI). Use it for your own
 * machines outside EC2.
 *
 *     plugins:
 *       power-off: { allow: { run: ipmitool } }
 *     fence:
 *       type: power-off
 *       user: baton
 *       passwordFile: /etc/baton/ipmi
 *       individually:
 *         server1: { controller: 10.0.9.1 }
 *         server2: { controller: 10.0.9.2 }
 */

interface Options {
  controller: string;
  user: string;
  passwordFile: string;
  program: string;
}

interface Context {
  options: Options;
  targetOptions: Options;
  target: string;
  signal: AbortSignal;
  exec(command: [string, ...string[]]): Promise<{ status: number; stdout: string; stderr: string }>;
}

/** The interval at which the power state is polled, in milliseconds. */
const POLL_MS = 500;

export default {
  kind: "fence" as const,
  description: "Powers off an unreachable server through its management controller (IPMI), and waits until it is off.",
  options: {
    controller: {
      type: "address" as const,
      required: true,
      distinct: true,
      description: "address of the management controller of the server",
    },
    user: { type: "string" as const, required: true, description: "IPMI user that may power off the server" },
    passwordFile: {
      type: "path" as const,
      required: true,
      description: "file with the password, readable by root only",
    },
    program: { type: "string" as const, default: "ipmitool", description: "ipmitool, or its path" },
  },
  defaults: { intervalMs: 60_000, timeoutMs: 60_000 },

  async ready(context: Context) {
    const state = await powerOf(context);
    return {
      status: "normal" as const,
      message: `the controller of ${context.target} responds: the power is ${state}`,
    };
  },

  async stop(context: Context) {
    if (await powerOf(context) === "on") await ask(context, ["power", "off"]);
    // An accepted power-off command does not prove that the server is off, so poll until it is.
    while (await powerOf(context) === "on") await pause(POLL_MS, context.signal);
    return `the controller ${context.targetOptions.controller} reports that ${context.target} is off`;
  },
};

async function powerOf(context: Context): Promise<"on" | "off"> {
  const said = await ask(context, ["power", "status"]);
  const [, state] = /is (on|off)\s*$/i.exec(said) ?? [];
  // Any other output proves nothing about the power state.
  if (state === undefined) {
    throw new Error(
      `unexpected response from the controller of ${context.target}: ${JSON.stringify(said.slice(0, 80))}`,
    );
  }
  return state.toLowerCase() as "on" | "off";
}

async function ask({ targetOptions, exec, signal }: Context, words: string[]): Promise<string> {
  signal.throwIfAborted();
  const { controller, user, passwordFile, program } = targetOptions;
  // ipmitool reads the password from the file, because command-line arguments are visible to all users.
  const how = ["-I", "lanplus", "-H", controller, "-U", user, "-f", passwordFile];
  const { status, stdout, stderr } = await exec([program, ...how, "chassis", ...words]);
  if (status !== 0) throw new Error(`${program} exited with status ${status}: ${stderr.trim().slice(0, 300)}`);
  return stdout;
}

function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = () => {
      clearTimeout(timer);
      reject(signal.reason);
    };
    const timer = setTimeout(() => {
      signal.removeEventListener("abort", stop);
      resolve();
    }, ms);
    signal.addEventListener("abort", stop, { once: true });
  });
}
