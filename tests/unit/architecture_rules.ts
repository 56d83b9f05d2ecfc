/**
 * The architecture rules of docs/architecture.md: what each package may import, and which code patterns are forbidden
 * where. `tests/unit/architecture_test.ts` applies them to every source file.
 *
 * @module
 */
import { posix } from "node:path";
import { bareCode, type Import, importsOf, lineAt } from "./source_scanner.ts";

/** The imports that a package may have from another: anything, only types, or only the listed files. */
type Access = "all" | "types" | readonly string[];

const OUTAGE = "core/features/history/outage";
const MODEL = "core/features/whatif/model";

/** The packages that features may import. */
const CORE = [
  ...["base", "compat", "cluster", "operations", "problems", "messages", "simulation", "os", "aws", "plugin"],
  ...["config", "drop_ins", "agent", "status", "http", "explain", "cli", "features", "win32"],
].map((name) => `core/${name}`);
const all = (packages: readonly string[]) => Object.fromEntries(packages.map((pkg) => [pkg, "all" as const]));

/**
 * The features that depend on other features. A feature that none depends on can be deleted with its directory and its
 * registry line.
 */
const NEEDS: Readonly<Record<string, readonly string[]>> = {
  apply: ["preflight"],
  cloudformation: ["preflight"],
  drill: ["history"],
  install: ["apply", "preflight"],
  mirror: ["history"],
  preflight: ["history"],
  report: ["history", "preflight"],
  selftest: ["preflight"],
  setup: ["apply", "preflight"],
  whatif: ["history"],
};
/** The only files through which the program may import features. */
const REGISTRY = ["core/features/registry.ts", "core/features/feature.ts"];

/** The modules of `core/base` that pure packages may use. They have no imports and are pure themselves. */
const DURATIONS = "core/base/durations.ts";
const PURE_BASE = [DURATIONS, "core/base/defined.ts"];

/** The packages that each package may import. Everything else is forbidden. */
const ALLOWED_IMPORTS: Readonly<Record<string, Readonly<Record<string, Access>>>> = {
  "core/cluster": {},
  "core/problems": { "core/cluster": "all" },
  "core/operations": { "core/base": PURE_BASE, "core/cluster": "types" },
  "core/messages": {
    "core/base": PURE_BASE,
    "core/cluster": "all",
    "core/problems": "types",
    "core/operations": "all",
  },
  "core/simulation": all(["core/cluster", "core/messages", "core/operations"]),
  [OUTAGE]: { "core/base": PURE_BASE, ...all(["core/cluster", "core/messages"]) },
  [MODEL]: { "core/base": PURE_BASE, ...all(["core/cluster", "core/messages", "core/simulation"]) },
  "core/win32": {},
  "core/base": { "core/win32": "all" },
  // Only the outer layers use it, so that the names of earlier releases stay out of the engine.
  "core/compat": { "core/base": "all", "core/cluster": "all" },
  "core/os": {
    // The dead man's switch runs the stop plan.
    "core/cluster": ["executor", "stop_budget", "stop_plan", "switch_rules"].map((name) =>
      `core/cluster/stopping/${name}.ts`
    ),
    "core/base": "all",
    "core/compat": "all",
    "core/win32": "all",
  },
  "core/aws": { "core/base": "all" },
  "core/plugin": {
    "core/base": "all",
    "core/compat": "all",
    "core/win32": "all",
    "core/os": "types",
    "core/aws": "types",
    "core/cluster": ["core/cluster/stopping/stop_plan.ts", "core/cluster/groups/unanswered.ts"],
  },
  "core/config": {
    "core/aws": ["core/aws/own_interfaces.ts"],
    "core/compat": "all",
    "core/base": "all",
    "core/plugin": "all",
    "core/cluster": "all",
    "core/problems": ["core/problems/problem.ts"],
    "core/messages": ["core/messages/timing.ts"],
  },
  "core/drop_ins": {
    "core/compat": "all",
    "core/base": "all",
    "core/plugin": "all",
    "core/os": "all",
    "core/aws": "types",
    "core/cluster": "types",
  },
  "core/agent": {
    "core/compat": "all",
    "core/win32": "all",
    "core/base": "all",
    "core/cluster": "all",
    "core/problems": "all",
    "core/operations": "all",
    "core/messages": "all",
    "core/os": "all",
    "core/aws": "all",
    "core/plugin": "all",
    "core/config": "all",
    "core/drop_ins": "types",
  },
  "core/status": {
    ...all(["core/base", "core/problems", "core/messages", "core/config", "core/compat"]),
    "core/agent": "types",
    "core/cluster": ["core/cluster/numbers.ts", "core/cluster/view.ts", "core/cluster/votes/vote_record.ts"],
  },
  "core/explain": {
    "core/base": "all",
    "core/cluster": "all",
    "core/problems": "all",
    "core/messages": "all",
    "core/agent": "types",
  },
  "core/http": {
    "core/compat": "all",
    "core/agent": "types",
    "core/operations": "all",
    "core/status": "all",
    "core/cluster": "types",
    "core/base": "all",
    "core/problems": "all",
    "core/messages": "all",
    "core/plugin": ["core/plugin/options.ts"],
  },
  // It runs in a browser. If it imported other code, its bundle would have to be rebuilt after each change there.
  "core/console": {
    "core/base": PURE_BASE,
    "core/operations": "all",
    "core/messages": "types",
    "core/agent": "types",
    "core/status": "types",
    ...Object.fromEntries(
      ["history", "history/outage", "setup", "whatif"].map((one) => [`core/features/${one}`, "types"]),
    ),
  },
  "core/cli": { ...all(CORE.filter((pkg) => pkg !== "core/features")), plugins: "all" },
  "core/app": { ...all(CORE), "core/features": REGISTRY, plugins: "all" },
  "core/features": Object.fromEntries(CORE.map((pkg) => [pkg, "types"])),
  plugins: { "core/base": "all", "core/plugin": "all", "core/aws": "all", "core/os": "types" },
  // The mock of AWS shares no code with the product that it tests.
  sandbox: {},
  examples: {},
  bench: {
    ...all([...CORE, "core/features/history", "core/features/preflight"]),
    sandbox: "all",
    tests: "all",
    packaging: "all",
    plugins: "all",
  },
  packaging: {
    "core/base": ["core/base/own_command.ts", "core/base/symptom.ts"],
    "core/config": ["core/config/cluster.ts", "core/config/shape/shape.ts"],
    "core/explain": ["core/explain/codes.ts"],
    "core/cli": ["core/cli/command.ts", "core/cli/version.ts"],
    "core/app": ["core/app/commands.ts"],
    "core/plugin": "types",
    plugins: ["plugins/mod.ts"],
    examples: ["examples/plugins/port443.ts"],
  },
};

/** The top-level directories to which the rules apply. */
export const DIRECTORIES: readonly string[] = [
  ...new Set([...Object.keys(ALLOWED_IMPORTS).map((pkg) => pkg.split("/")[0] ?? ""), "tests"]),
];

/**
 * The packages that may use each third-party dependency, so that a new use is a deliberate decision. Tests may use all.
 */
const DEPENDENCY_USERS: Readonly<Record<string, readonly string[]>> = {
  "@aws-sdk/client-dynamodb": ["core/aws"],
  "@aws-sdk/client-ec2": ["core/aws"],
  "@aws-sdk/client-route-53": ["core/aws"],
  "@aws-sdk/client-s3": ["core/aws"],
  "@aws-sdk/client-secrets-manager": ["core/aws"],
  "@aws-sdk/client-kms": ["core/aws"],
  "@aws-sdk/client-sns": ["core/aws"],
  "@aws-sdk/client-sts": ["core/aws"],
  "@logtape/logtape": ["core/agent", "core/cli", "core/app"],
  "@rgrove/parse-xml": ["plugins"],
  acorn: ["packaging"],
  amaro: ["core/plugin"],
  hono: ["core/features/setup", "core/http", "core/console", "core/agent", "sandbox"],
  mysql2: ["plugins"],
  nodemailer: ["core/features/notify"],
  pg: ["plugins"],
  typescript: ["packaging"],
  yaml: ["core/config"],
  zod: ["core/agent", "core/cli", "core/http", "core/features", "core/config", "plugins", "sandbox"],
  "@sinonjs/fake-timers": [],
  "axe-core": [],
  "fast-check": [],
  "playwright-core": [],
};

/** The packages that may use no clock, I/O or randomness, such as the engine and its simulator. */
const PURE_PACKAGES = [
  "core/cluster",
  "core/problems",
  "core/operations",
  OUTAGE,
  "core/messages",
  "core/simulation",
  MODEL,
];

/** Matches code that would make an engine depend on where and when it runs. */
const IMPURE =
  /\b(?:Deno|performance|crypto|process|globalThis)\s*\.|\bDate\b|\bMath\s*\.\s*random\b|\b(?:fetch|setTimeout|setInterval|queueMicrotask)\s*\(/g;

/** The package whose mutable state must all be in one copyable tree, and the one class that holds that tree. */
const STATE_PACKAGE = "core/cluster";
const STATE_HOLDER = "core/cluster/engine.ts";
/** Matches the body of an exported class, as the formatter lays it out. */
const CLASS = /^export class [^\n]*\{\n(?:(?!\}).*\n)*\}/gm;
/** Matches a field that is mutable, or is initialized in the class: a read-only map can still be filled. */
const OWN_FIELD =
  /^ {2}(?:(?:private|protected|public|override) )*(?:(?!readonly )#?\w+[?!]?(?::[^=(;]+)?(?: = [^;]+)?;|readonly #?\w+(?::[^=(;]+)? = )|\b(?:private|protected|public) (?!readonly )\w+:/gm;

/** Matches programs that power off a machine. Only `POWER_FILES` may name them; all other code calls `Os.power`. */
const POWER_WORDS =
  /\bpoweroff\b|\bshutdown\.exe\b|\bsysrq-trigger\b|\bWin32Shutdown\b|\bNtShutdownSystem\b|["'`](?:halt|reboot|shutdown)["'`],\s*["'`][-/]/g;
const POWER_FILES = [
  "core/os/power.ts",
  "core/os/linux/power.ts",
  "core/os/windows/power.ts",
  "core/win32/ntdll.ts",
];
/** The files that may call `Os.power`, so that power actions are suppressed, counted and observed in one place. */
const POWER_CALLERS = ["core/agent/power/power_actions.ts"];
/** Only one file may instantiate a real OS, so that nothing on a simulated machine escapes its directory. */
const REAL_MACHINES = /\bnew\s+(?:LinuxOs|WindowsOs)\s*\(/g;
const MACHINE_CHOICE = "core/os/mod.ts";

/**
 * Matches HTTP clients that obey the proxy variables of the environment. A proxy would see the operator's token, and
 * could answer for a target on the other side of a partition. `DIRECT_FILES` wrap them to bypass proxies.
 */
const PROXIED = /(?:\bglobalThis\.|(?<![.#\w]))fetch\s*\(|\bnew\s+(?:WebSocket|EventSource)\s*\(/g;
const HTTP_REQUEST =
  /\bimport\s*\{[^}]*\b(?:request|get)\b[^}]*\}\s*from\s*["']node:https?["']|\bimport\s+(?:\*\s+as\s+)?\w+\s+from\s*["']node:https?["']|\bimport\s*\(\s*["']node:https?["']/g;
/** Webhooks may use a proxy: they are on the internet, and no decision depends on them. */
const WEBHOOKS = "core/features/notify/senders/webhook.ts";
const DIRECT_FILES = ["core/base/direct_request.ts", "sandbox/demo/ask_directly.ts"];

/**
 * The packages that run in the process that renews leases. Their callbacks must be named (`core/base/callbacks.ts`), so
 * that an error in one is reported with its origin.
 */
const GUARDED_PACKAGES = [
  ...["base", "agent", "os", "aws", "drop_ins", "http", "plugin"].map((name) => `core/${name}`),
  "plugins",
];
const IN_AGENT = ["apply", "drill", "history", "install", "mirror", "notify", "preflight"];
/**
 * The exceptions: the module that names callbacks, and the modules in drop-in processes, which exit on an uncaught
 * error.
 */
const UNGUARDED_FILES = [
  "base/callbacks",
  "drop_ins/requests",
  "drop_ins/host_main",
  "drop_ins/plugin_thread",
  "drop_ins/worker",
  "plugin/conformance/prompt",
]
  .map((name) => `core/${name}.ts`);
/** Matches functions that schedule an unnamed callback, but not methods with the same names. */
const BARE_CALLBACKS = /(?<![.\w]|async )(?:setTimeout|setInterval|queueMicrotask)\s*\(|\.addEventListener\s*\(/g;

/** Matches code that is too slow for `tests/unit`: processes, sockets, and real clusters. */
const SLOW_CODE =
  /\bDeno\s*\.\s*(?:Command|listen\w*|serve|connect\w*)\b|\b(?:createServer|createSocket|startSandbox|freePorts|(?<!\.)exec)\s*\(|\bAgent\s*\.\s*start\s*\(/g;
const SLOW_HELPERS = ["tests/unit/agent/helpers.ts"];
/**
 * Matches code that sets an environment variable. Only `VARIABLES` may, for tests that have their process to
 * themselves.
 */
const SETS_VARIABLES = /\bDeno\s*\.\s*env\s*\.\s*(?:set|delete)\s*\(/g;
const VARIABLES = "tests/integration/environment/variables.ts";
/** The tests that may use `VARIABLES`, because nothing else runs in their process meanwhile. */
const ISOLATED_TESTS =
  /^tests\/(?:integration\/environment|e2e\/agents|interop\/(?:independent|protocols))\/|^tests\/integration\/(?:aws\/helpers|preflight\/bench)\.ts$/;

/** Matches the definition of a helper for waits or temporary directories, which the kit already has. */
const KIT_HELPER =
  /\bfunction\s+(?:until|eventually|sleep|inDirectory)\b|\bconst\s+(?:until|eventually|sleep|inDirectory)(?=\s*=\s*(?:async\s*)?[(<])/g;
/** The files that may define one. The simulator waits in virtual time. */
const MAY_DEFINE_HELPERS = /^tests\/(?:kit\/(?:wait|directory)\.ts$|sim\/)/;

/**
 * Matches a duration that is formatted by hand. Only packages that can't import `core/base/durations.ts` may do that.
 */
const OWN_DURATIONS = /\$\{[^}`]*(?:\/ 1_?000\b[^}]*\} s|(?:Ms|_MS)\b[^}]*\} ms)\b/g;
const WITHOUT_DURATIONS = ["core/cluster", "core/simulation", "sandbox", "packaging", "examples", "bench", "tests"];

/**
 * The packages that must report to operators through structured reasons, and a pattern for callbacks that take a
 * message instead.
 */
const REASON_PACKAGES = ["core/cluster", "core/agent", "core/drop_ins"];
const MESSAGE_PORT =
  /\b(?:complain|log|note|onTrouble|record|refused|report|say|tell|warn)\??(?:\(|: (?:readonly )?\()(?:text|message|sentence): string\b|\bkind: "said"/g;

/**
 * Matches a reason's fact that is a prose message. That is allowed only for external text (`message`), and next to the
 * result of a check or the symptom of a failure.
 */
const MESSAGE_FACT =
  /\b(?:(?:why|waits|changes)\??: (?:"[^"\n]* [^"\n]*"|`)|(?:waits|changes)\??: string\b|(?<!\b(?:status|symptom|reached): [^\s,]+,\s*|\bkind: "(?:unreached|error)", )message: (?:"[^"\n]* [^"\n]*"|`))/g;

/** Matches file operations that wait for a frozen disk on the calling thread (`core/base/file_access.ts`). */
const BLOCKING_WRITE =
  /\b(?:(?:open|create|write(?:Text)?File|appendFile|copyFile|mkdir|makeTemp\w+|remove|rm|unlink|rename|(?:sym)?link|chmod|chown|truncate|f?sync(?:Data)?)Sync|Deno\.(?:create|makeTempFile))\(/g;
const NODE_WRITE =
  /^import (?:[^{;]+|\{[^}]*\b(?:open|write|writeFile|appendFile|createWriteStream)\b[^}]*\}) from "node:fs\b/gm;
/** The files that may use them. */
const MAY_BLOCK = [
  // These write only to /proc, /sys, /dev and /run, or only read.
  /^core\/os\/(?:linux\/|(?:kept_output|priority|session|watchdog)\.ts)|^core\/base\/interpreter\.ts/,
  // These never run on the main thread of a real agent.
  /^core\/(?:os\/simulated\/|drop_ins\/host_main\.ts|features\/(?:history\/store\.ts|plugin_kit\/))/,
  /^plugins\/mirror-disk\/windows\/helper\.ts/,
];

const CONSOLE_PACKAGES = ["core/cli", "packaging", "tests", "bench"];

/** Matches a doc comment that begins with "What" instead of a noun. */
const VAGUE_DOCSTRING = /(?<=\/\*\*(?:\s*\n\s*\*)? )What\b/g;

// The words are split so that this file does not break its own rules.
const VAGUE_PRONOUN = new RegExp(`\\b${"who" + "ever"}\\b`, "gi");
const UNFINISHED = new RegExp(`\\b(?:${["TO" + "DO", "FIX" + "ME", "X" + "XX"].join("|")})\\b`, "g");

/** Matches the directory of a feature, and captures its name. */
const FEATURE = /^core\/features\/(\w+)(?=\/)/;

/** Returns the package of a file, such as `core/agent` or `plugins`. */
export function packageOfFile(path: string): string {
  const inner = [OUTAGE, MODEL].find((pkg) => path.startsWith(`${pkg}/`)) ?? FEATURE.exec(path)?.[0];
  if (inner !== undefined) return inner;
  const [first = "", second = ""] = path.split("/");
  return first === "core" ? `core/${second}` : first;
}

/** The rules that a file breaks, one line each. `path` is relative to the root of the repository. */
export function violations(path: string, source: string): string[] {
  const pkg = packageOfFile(path);
  const code = bareCode(source);
  const found: string[] = [];
  // A feature's files that do not import the command line may run in an agent.
  const feature = FEATURE.exec(path)?.[1];
  const inAgent = IN_AGENT.includes(feature ?? "") && !PURE_PACKAGES.includes(pkg) &&
    !/"\.\.\/\.\.\/cli\//.test(source);
  for (const each of importsOf(source)) {
    const problem = importProblem(path, pkg, each);
    if (problem !== undefined) found.push(`${path}:${each.line}: ${problem}`);
  }
  const forbid = (text: string, pattern: RegExp, why: string) => {
    for (const match of text.matchAll(pattern)) {
      found.push(`${path}:${lineAt(text, match.index)}: ${match[0].trim()} ${why}`);
    }
  };
  if (!WITHOUT_DURATIONS.includes(pkg) && path !== DURATIONS) {
    forbid(source, OWN_DURATIONS, `has its own units; use ${DURATIONS}`);
  }
  if (/^(?:core|plugins)\//.test(path) && !MAY_BLOCK.some((files) => files.test(path))) {
    const why = "stops the heartbeats on a frozen disk; use a function that core/base/file_access.ts guards";
    forbid(code, BLOCKING_WRITE, why);
    forbid(source, NODE_WRITE, why);
  }
  forbid(source, UNFINISHED, "marks unfinished work");
  forbid(source, VAGUE_DOCSTRING, "begins a docstring; say what kind of thing it is");
  forbid(source, VAGUE_PRONOUN, "names nobody; say which server, process or person it is");
  if (PURE_PACKAGES.includes(pkg) || PURE_BASE.includes(path)) forbid(code, IMPURE, "has no place in the engine");
  if (pkg === STATE_PACKAGE && path !== STATE_HOLDER) {
    for (const { 0: body, index } of code.matchAll(CLASS)) {
      for (const field of body.matchAll(OWN_FIELD)) {
        const line = lineAt(code, index + field.index);
        found.push(
          `${path}:${line}: ${field[0].trim()} is lost when an engine is forked; put it into core/cluster/state.ts`,
        );
      }
    }
  }
  if (pkg !== "tests") {
    if (!POWER_FILES.includes(path)) forbid(source, POWER_WORDS, "turns a machine off; ask for it with Os.power");
    if (!POWER_CALLERS.includes(path)) {
      forbid(code, /\.power\s*\(/g, `is asked for in ${POWER_CALLERS.join(", ")} only`);
    }
    const ask = `obeys HTTP_PROXY or NODE_USE_ENV_PROXY; ask with ${DIRECT_FILES[0]}`;
    if (!DIRECT_FILES.includes(path)) {
      if (path !== WEBHOOKS && pkg !== "core/console") forbid(code, PROXIED, ask);
      forbid(source, HTTP_REQUEST, ask);
    }
    if (path !== MACHINE_CHOICE) forbid(code, REAL_MACHINES, `is made in ${MACHINE_CHOICE} only`);
  }
  if (path.startsWith("tests/unit/") && !SLOW_HELPERS.includes(path)) {
    forbid(code, SLOW_CODE, "is not for tests/unit; tests/integration has the same directories");
  }
  if (pkg === "tests" && !MAY_DEFINE_HELPERS.test(path)) {
    forbid(code, KIT_HELPER, "repeats the kit; use tests/kit/wait.ts or tests/kit/directory.ts");
  }
  if (pkg.startsWith("core/") && path !== "core/base/held_files.ts") {
    forbid(code, /\bDeno\.rename\(/g, "fails on Windows while a file is open; use core/base/held_files.ts");
  }
  if (path !== VARIABLES) forbid(code, SETS_VARIABLES, `is one for all tests at once; use ${VARIABLES}`);
  if ((GUARDED_PACKAGES.includes(pkg) || inAgent) && !UNGUARDED_FILES.includes(path)) {
    forbid(code, BARE_CALLBACKS, "runs a callback without a name; use core/base/callbacks.ts");
  }
  if (REASON_PACKAGES.includes(pkg) || (inAgent && feature !== "notify" && feature !== "preflight")) {
    forbid(source, MESSAGE_PORT, "takes a sentence; give the reason a kind in core/cluster/reasons/journal_events.ts");
    forbid(source, MESSAGE_FACT, "is a sentence; give the reason a kind in core/cluster/reasons, with its facts");
  }
  if (!CONSOLE_PACKAGES.includes(pkg) && !path.startsWith("sandbox/demo/")) {
    forbid(code, /\bconsole\s*\./g, "outside the command line; use the log");
  }
  for (const offset of floatingThens(code)) {
    found.push(`${path}:${lineAt(code, offset)}: .then( of a promise that nobody waits for`);
  }
  return found;
}

function importProblem(path: string, pkg: string, { specifier, typeOnly }: Import): string | undefined {
  if (specifier.startsWith(".")) {
    if (!/\.(?:tsx?|js|mjs|json|yaml|sh)$/.test(specifier)) return `${specifier} has no extension`;
    const target = posix.normalize(posix.join(posix.dirname(path), specifier));
    return packageImportProblem(path, pkg, target, typeOnly);
  }
  if (specifier.startsWith("node:")) return PURE_PACKAGES.includes(pkg) ? `the engine imports ${specifier}` : undefined;
  if (/^[a-z]+:/.test(specifier)) return `${specifier} belongs into the import map of deno.json`;
  if (pkg === "tests") return undefined;
  const name = specifier.split("/").slice(0, specifier.startsWith("@") ? 2 : 1).join("/");
  return DEPENDENCY_USERS[name]?.some((user) => user === pkg || (user === "core/features" && FEATURE.test(path)))
    ? undefined
    : `${pkg} imports the package ${name}`;
}

function packageImportProblem(path: string, pkg: string, target: string, typeOnly: boolean): string | undefined {
  if (target === VARIABLES && path !== VARIABLES && !ISOLATED_TESTS.test(path)) {
    return `${target} is for tests that have their process for themselves`;
  }
  if (pkg === "tests" || pkg === "main.ts") return undefined;
  // The version is defined in one place only.
  if (target === "deno.json") return pkg === "core/cli" ? undefined : `${pkg} may not import ${target}`;
  const targetPackage = packageOfFile(target);
  if (targetPackage === pkg) return undefined;
  const [feature, other] = [FEATURE.exec(path)?.[1], FEATURE.exec(target)?.[1]];
  if (path === "core/features/mod.ts" && target.endsWith("/feature.ts")) return undefined;
  // These import example files as text, and the demo belongs to the sandbox.
  if (targetPackage === "examples" && (feature === "setup" || path === "sandbox/demo/cluster.ts")) return undefined;
  if (feature === "demo" && targetPackage === "sandbox") return undefined;
  if (feature !== undefined && !PURE_PACKAGES.includes(pkg)) {
    const allowed = other === undefined
      ? targetPackage === "plugins" || (CORE.includes(targetPackage) && (targetPackage !== "core/features" || typeOnly))
      : other === feature || NEEDS[feature]?.includes(other);
    return allowed ? undefined : `${pkg} may not import ${target}`;
  }
  const access = ALLOWED_IMPORTS[pkg]?.[targetPackage];
  if (access === "all" || (access === "types" && typeOnly)) return undefined;
  if (Array.isArray(access) && access.includes(target)) return undefined;
  return access === "types"
    ? `${pkg} may import only types of ${targetPackage}, not ${target}`
    : `${pkg} may not import ${target}`;
}

/** Offsets of `.then(` in statements that neither await, return, store nor hand on the promise. */
function floatingThens(code: string): number[] {
  const offsets: number[] = [];
  for (const match of code.matchAll(/\.then\s*\(/g)) {
    const statement = statementBefore(code, match.index);
    if (statement !== undefined && !/\b(?:await|return|yield)\b|[=?:]/.test(statement)) offsets.push(match.index);
  }
  return offsets;
}

/**
 * Returns the statement up to `end`, without the contents of its brackets. Returns undefined inside a bracket, where
 * the value is passed on.
 */
function statementBefore(code: string, end: number): string | undefined {
  let statement = "";
  let depth = 0;
  for (let index = end - 1; index >= 0; index--) {
    const character = code[index] ?? "";
    if (depth === 0 && ";{}".includes(character)) return statement;
    if (")]".includes(character)) depth++;
    else if ("([".includes(character) && --depth < 0) return undefined;
    else if (depth === 0) statement = character + statement;
  }
  return statement;
}
