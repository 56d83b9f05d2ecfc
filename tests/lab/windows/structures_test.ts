/** A C compiler for Windows checks what `core/win32` declares against the headers of MinGW. */
import assert from "node:assert/strict";
import type { Layout } from "../../../core/win32/struct.ts";
import * as structures from "../../../core/win32/structures.ts";
import { VOLUME_CONTROLS } from "../../../core/os/windows/unmount.ts";
import { run } from "../../kit/commands.ts";
import { CC, SLOW_MS } from "./lab/windows.ts";

const HEADERS = [
  "winsock2",
  "ws2ipdef",
  "windows",
  "winternl",
  "winioctl",
  "iphlpapi",
  "icmpapi",
  "aclapi",
  "sddl",
  "psapi",
  "tlhelp32",
];

/** MinGW's headers lack this structure. Its members are those of Microsoft's reference. */
const MISSING = ["typedef struct { DWORD cTriggers; void *pTriggers; PBYTE pReserved; } SERVICE_TRIGGER_INFO;"];

function compile(lines: string[]): Promise<string> {
  const text = [...HEADERS.map((name) => `#include <${name}.h>`), ...lines].join("\n");
  return run([CC, "-fsyntax-only", "-xc", "-"], text, SLOW_MS);
}

function claims([name, { size, fields }]: [string, Layout]): string[] {
  return [
    `sizeof(${name}) == ${size}`,
    ...Object.entries(fields).map(([field, [offset, length]]) =>
      `offsetof(${name}, ${field}) == ${offset} && sizeof(((${name} *)0)->${field}) == ${length}`
    ),
  ].map((claim) => `_Static_assert(${claim}, "${claim}");`);
}

Deno.test("each structure and each field has the size and the offset of the headers", async () => {
  await compile([...MISSING, ...Object.entries(structures).flatMap(claims)]);
  await assert.rejects(compile(claims(["ACL", { size: 8, fields: { AceCount: [2, 2] } }])), /static assertion failed/);
});

Deno.test("each function has as many parameters as in the headers, also those that Wine lacks", async () => {
  const calls = ["kernel32", "iphlpapi", "advapi32", "user32"].flatMap((name) => {
    const text = Deno.readTextFileSync(new URL(`../../../core/win32/${name}.ts`, import.meta.url));
    return [...text.matchAll(/(\w+): \{\s*parameters: \[([^\]]*)\]/g)]
      .map(([, called, list]) => `${called}(${(list!.match(/\w+/g) ?? []).map(() => 0)});`);
  });
  assert.ok(calls.length > 60);
  await compile(["void all(void) {", ...calls, "}"]);
});

Deno.test("the control codes of volumes are those of the headers", async () => {
  await compile(
    Object.entries(VOLUME_CONTROLS).map(([name, code]) => `_Static_assert(${name} == ${code}, "${name}");`),
  );
});
