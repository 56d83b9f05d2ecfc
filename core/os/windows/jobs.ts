/**
 * Job objects: sets of processes that their children belong to as well, whatever becomes of the parents. Each program
 * has a job, in the place of a process group. The mark of a group is a job too, around those of its programs. Jobs have
 * names, by which the dead man's switch and a later agent find them.
 *
 * @module
 */
import { elapsed } from "../../base/deadline.ts";
import { kernel32 } from "../../win32/kernel32.ts";
import { type Handle, wide } from "../../win32/library.ts";
import { isTrusted, ownerOf, shareWithAdministrators } from "../../win32/security.ts";
import { Struct } from "../../win32/struct.ts";
import { JOBOBJECT_BASIC_PROCESS_ID_LIST, JOBOBJECT_EXTENDED_LIMIT_INFORMATION } from "../../win32/structures.ts";
import { KILLED, MAY, programOf, withProcess } from "./processes.ts";

/** JOBOBJECTINFOCLASS. */
const [PROCESS_LIST, LIMITS] = [3, 9];
const [KILL_ON_JOB_CLOSE, BREAKAWAY_OK] = [0x2000, 0x800];
/** The rights to ask and to end a job, and one that allows nothing that matters. */
const [QUERY_AND_TERMINATE, SYNCHRONIZE] = [0xc, 0x10_0000];
/** Most processes of a job that are listed. */
const MAX_LISTED = 4_096;
/** The pause between two looks at killed processes, in milliseconds. */
const LOOK_MS = 5;

/** The jobs of programs whose names were taken, with the ids of these programs. */
const nameless = new Map<Job, number>();

/** An open job. */
export class Job implements Disposable {
  private constructor(readonly handle: Handle) {}

  /** Opens or creates the job of a mark, or of the program with this process id. Absent: one without a name. */
  static create(of?: string | number): Job {
    const handle = kernel32().CreateJobObjectW(null, of === undefined ? null : nameOf(of));
    const owner = handle === 0n ? "another account" : ownerOf(handle);
    if (owner === undefined || isTrusted(owner)) return new Job(handle);
    // Its owner could end and limit what runs in it.
    kernel32().CloseHandle(handle);
    if (typeof of !== "number") {
      const account = handle === 0n ? owner : `the untrusted account ${owner}`;
      throw new Error(
        `Baton can't use the Windows job object baton-${of}, because ${account} owns it; ` +
          "stop the process that created the job object",
      );
    }
    // Any account can guess process ids, and take their names. That must not keep a stop script from running.
    const job = Job.create();
    nameless.set(job, of);
    return job;
  }

  /** Opens it; undefined if there is none. */
  static open(of: string | number): Job | undefined {
    const handle = kernel32().OpenJobObjectW(QUERY_AND_TERMINATE, 0, nameOf(of));
    return handle === 0n ? undefined : new Job(handle);
  }

  /** Adds a process, with the children that it starts from now on. Throws if Windows refuses. */
  add(process: Handle): void {
    if (!kernel32().AssignProcessToJobObject(this.handle, process)) {
      throw new Error("the process can't be assigned to a job object");
    }
  }

  /** `tied`: its processes end when it is closed, also by the end of this process. `open`: children may leave it. */
  limit({ tied = false, open = false }): void {
    const { bytes } = new Struct(JOBOBJECT_EXTENDED_LIMIT_INFORMATION).set({
      "BasicLimitInformation.LimitFlags": (tied ? KILL_ON_JOB_CLOSE : 0) | (open ? BREAKAWAY_OK : 0),
    });
    kernel32().SetInformationJobObject(this.handle, LIMITS, bytes, bytes.length);
  }

  pids(): number[] {
    return pidsIn(this.handle);
  }

  /** Gives processes a handle of the job. Windows forgets its name with the last handle, although they still run. */
  anchorIn(pids: readonly number[]): void {
    const { DuplicateHandle, GetCurrentProcess } = kernel32();
    const give = (to: Handle) => DuplicateHandle(GetCurrentProcess(), this.handle, to, null, SYNCHRONIZE, 1, 0);
    for (const pid of pids) withProcess(pid, MAY.give, give);
  }

  /** Returns whether Windows terminates its processes. */
  kill(): boolean {
    return Boolean(kernel32().TerminateJobObject(this.handle, KILLED));
  }

  [Symbol.dispose](): void {
    nameless.delete(this);
    kernel32().CloseHandle(this.handle);
  }
}

function pidsIn(job: Handle): number[] {
  const [first, size] = JOBOBJECT_BASIC_PROCESS_ID_LIST.fields.ProcessIdList;
  const list = new Struct(JOBOBJECT_BASIC_PROCESS_ID_LIST, new Uint8Array(first + size * MAX_LISTED));
  kernel32().QueryInformationJobObject(job, PROCESS_LIST, list.bytes, list.bytes.length, null);
  return Array.from(new BigUint64Array(list.bytes.buffer, first, list.number("NumberOfProcessIdsInList")), Number);
}

/** Returns whether a process is in the job that somebody has put this one into. */
export function sharesOwnJob(pid: number): boolean {
  return pidsIn(0n).includes(pid);
}

/** The same in all sessions: an agent in a console may follow one that was a service. */
function nameOf(of: string | number): Uint8Array<ArrayBuffer> {
  return wide(`Global\\baton-${of}`);
}

const marks = new Map<string, Job>();

/** Returns the job of a mark. It stays open until this process ends. */
export function jobOfMark(mark: string): Job {
  if (!marks.has(mark)) {
    const job = Job.create(mark);
    shareWithAdministrators(job.handle);
    marks.set(mark, job);
  }
  return marks.get(mark)!;
}

/** Kills a program and all that it has started. */
export function killProgram(pid: number): void {
  for (const [job, of] of nameless) if (of === pid) return void job.kill();
  using job = Job.open(pid);
  job?.kill();
}

/** Returns the processes of a mark, by name and number. */
export function inJob(mark: string): string[] {
  return jobOfMark(mark).pids().flatMap((pid) => {
    const name = programOf(pid);
    // The window of a console, although hidden, outlives its last program by a moment.
    return name === undefined || name.toLowerCase() === "conhost.exe" ? [] : [`${name} (process ${pid})`];
  });
}

/** Kills them and waits until they are gone. Returns those that are left when `signal` aborts. */
export async function killJob(mark: string, signal: AbortSignal): Promise<string[]> {
  do jobOfMark(mark).kill(); while (inJob(mark).length > 0 && await elapsed(LOOK_MS, signal));
  return inJob(mark);
}
