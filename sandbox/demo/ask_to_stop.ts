const [PROCESS_ALL_ACCESS, CTRL_BREAK_EVENT] = [0x1f_ffff, 1n];

/**
 * Requests a graceful exit of a process: with SIGTERM, or with Ctrl-Break on Windows. A console would send Ctrl-Break
 * to all of its processes, so this starts the handler thread directly in the target process.
 */
export function askToStop(pid: number): void {
  if (Deno.build.os !== "windows") {
    try {
      return Deno.kill(pid, "SIGTERM");
    } catch {
      // The process has just exited.
      return;
    }
  }
  const library = Deno.dlopen("kernelbase.dll", {
    CloseHandle: { parameters: ["usize"], result: "i32" },
    CreateRemoteThread: {
      parameters: ["usize", "buffer", "usize", "pointer", "usize", "u32", "buffer"],
      result: "usize",
    },
    // The handler has the same address in all processes.
    CtrlRoutine: { type: "pointer" },
    OpenProcess: { parameters: ["u32", "i32", "u32"], result: "usize" },
  });
  const { CloseHandle, CreateRemoteThread, CtrlRoutine, OpenProcess } = library.symbols;
  try {
    const process = OpenProcess(PROCESS_ALL_ACCESS, 0, pid);
    CloseHandle(CreateRemoteThread(process, null, 0n, CtrlRoutine, CTRL_BREAK_EVENT, 0, null));
    CloseHandle(process);
  } finally {
    library.close();
  }
}
