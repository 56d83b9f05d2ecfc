import assert from "node:assert/strict";
import { childEnvironment, commonEnvironment } from "../../../core/os/environment.ts";

const OWN = {
  PATH: "/bin",
  HOME: "/root",
  LC_ALL: "C",
  TZ: "UTC",
  AWS_SECRET_ACCESS_KEY: "secret",
  AWS_PROFILE: "p",
  NOTIFY_SOCKET: "/run/x",
  HTTPS_PROXY: "http://user:word@proxy",
  LD_PRELOAD: "/x.so",
  SystemRoot: "C:\\Windows",
  "ProgramFiles(x86)": "C:\\P",
};

Deno.test("a drop-in gets the variables that programs need and those meant for it, and no others of the agent", () => {
  const common = { PATH: "/bin", HOME: "/root", LC_ALL: "C", TZ: "UTC" };
  assert.deepEqual(commonEnvironment({ PATH: "/opt", BATON_X: "1" }, OWN, "linux"), {
    ...common,
    PATH: "/opt",
    BATON_X: "1",
  });
  assert.deepEqual(commonEnvironment({}, OWN, "windows"), {
    ...common,
    SystemRoot: "C:\\Windows",
    "ProgramFiles(x86)": "C:\\P",
  });
});

Deno.test("a script gets the unit's variables, without Baton's secrets and its systemd notification socket", () => {
  const { AWS_SECRET_ACCESS_KEY: _key, NOTIFY_SOCKET: _socket, ...unit } = OWN;
  const own = { ...OWN, BATON_TOKEN: "t", AWS_SESSION_TOKEN: "t", OTEL_EXPORTER_OTLP_HEADERS: "t", BATON_MARK: "m" };
  assert.deepEqual(childEnvironment({ PATH: "/opt" }, own, "linux"), { ...unit, PATH: "/opt" });
  assert.deepEqual(childEnvironment({ BATON_TOKEN: "its own" }, own, "linux"), { ...unit, BATON_TOKEN: "its own" });
  assert.deepEqual(childEnvironment({ PATH: "b" }, { Path: "a", baton_token: "t" }, "windows"), { PATH: "b" });
});
