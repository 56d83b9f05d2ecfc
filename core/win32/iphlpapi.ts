import { library } from "./library.ts";

/** Adapters, addresses and ping. Wine lacks the optional functions. */
export const iphlpapi = library("iphlpapi", {
  CreateUnicastIpAddressEntry: { parameters: ["buffer"], result: "u32", nonblocking: true, optional: true },
  DeleteUnicastIpAddressEntry: { parameters: ["buffer"], result: "u32", nonblocking: true, optional: true },
  FreeMibTable: { parameters: ["usize"], result: "void" },
  GetIfTable2: { parameters: ["buffer"], result: "u32", nonblocking: true },
  GetTcpTable: { parameters: ["buffer", "buffer", "i32"], result: "u32", nonblocking: true },
  GetUnicastIpAddressTable: { parameters: ["u16", "buffer"], result: "u32", nonblocking: true },
  Icmp6CreateFile: { parameters: [], result: "usize", nonblocking: true },
  Icmp6SendEcho2: {
    parameters: [
      "usize",
      "usize",
      "buffer",
      "buffer",
      "buffer",
      "buffer",
      "buffer",
      "u16",
      "buffer",
      "buffer",
      "u32",
      "u32",
    ],
    result: "u32",
    nonblocking: true,
  },
  IcmpCloseHandle: { parameters: ["usize"], result: "i32" },
  IcmpCreateFile: { parameters: [], result: "usize", nonblocking: true },
  IcmpSendEcho: {
    parameters: ["usize", "u32", "buffer", "u16", "buffer", "buffer", "u32", "u32"],
    result: "u32",
    nonblocking: true,
  },
  ResolveIpNetEntry2: { parameters: ["buffer", "buffer"], result: "u32", nonblocking: true, optional: true },
  SetTcpEntry: { parameters: ["buffer"], result: "u32", nonblocking: true },
});
