import { library } from "./library.ts";

/** The native API functions that no other library offers. */
export const ntdll = library("ntdll", {
  NtQuerySystemInformation: { parameters: ["i32", "buffer", "u32", "buffer"], result: "u32" },
  NtRaiseHardError: { parameters: ["u32", "u32", "u32", "buffer", "u32", "buffer"], result: "u32" },
  NtShutdownSystem: { parameters: ["i32"], result: "u32", nonblocking: true },
  RtlAdjustPrivilege: { parameters: ["u32", "u8", "u8", "buffer"], result: "u32" },
});
