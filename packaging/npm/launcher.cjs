#!/usr/bin/env node
// Starts the bundle on the runtime that the package `deno` brings. The install script of that package may not have run.
const { spawn } = require("node:child_process");
const { constants } = require("node:os");
const { dirname, join } = require("node:path");
const process = require("node:process");
const { flags, lazy, variables } = require("./launcher.json");

function runtime() {
  const { platform, arch } = process;
  const name = `@deno/${platform}-${arch}${platform === "linux" ? "-glibc" : ""}`;
  try {
    const found = require.resolve(`${name}/package.json`, { paths: [dirname(require.resolve("deno/package.json"))] });
    return join(dirname(found), platform === "win32" ? "deno.exe" : "deno");
  } catch {
    process.stderr.write(`error: npm did not install the runtime ${name}; reinstall Baton with --include=optional\n`);
    return process.exit(1);
  }
}

const own = process.argv.slice(2);
const variablesFlag = `--env-file=${join(__dirname, variables)}`;
const args = [...flags, variablesFlag, ...own[0] === "run" ? [] : [lazy], join(__dirname, "main.js"), ...own];
const program = runtime();

// If possible, replace the Node process, so that the process that was started is Baton itself.
if (process.execve && process.platform !== "win32") process.execve(program, [program, ...args], process.env);

const child = spawn(program, args, { stdio: "inherit" });
// A terminal sends Ctrl-C to both, and a second signal would end an agent at once.
const isTyped = (signal) => signal === "SIGINT" && process.stdin.isTTY;
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => isTyped(signal) || child.kill(signal));
child.on("error", ({ message }) => {
  process.stderr.write(`error: ${program} can't be started: ${message}\n`);
  process.exit(1);
});
child.on("exit", (status, signal) => process.exit(status ?? 128 + constants.signals[signal]));
