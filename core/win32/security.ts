/**
 * Reads and sets the owner and ACL of files and kernel objects. Accounts are SIDs, such as `S-1-5-18`.
 *
 * @module
 */
import { advapi32 } from "./advapi32.ts";
import { kernel32 } from "./kernel32.ts";
import { bytesAt, type Handle, longPath, wide } from "./library.ts";
import { Struct } from "./struct.ts";
import { ACCESS_ALLOWED_ACE, ACL, SECURITY_DESCRIPTOR_RELATIVE, TOKEN_USER } from "./structures.ts";
import { errorText } from "./texts.ts";

/** The owner of an object, and its entries that allow something. Entries that deny are left out, to be safe. */
export interface Rights {
  owner: string;
  /** `inheritedOnly`: the entry applies not to the directory itself, but to what is created in it. */
  allowed: { account: string; mask: number; inheritedOnly: boolean }[];
}

const SE_FILE_OBJECT = 1;
const PARTS = { owner: 1, list: 4 } as const;
/** ACCESS_ALLOWED_ACE_TYPE and its conditional variant. */
const ALLOWING = [0, 9];
const INHERIT_ONLY_ACE = 8;
/** The file, or its directory, is not found. */
const ABSENT = [2, 3];
/** SYSTEM, Administrators, TrustedInstaller, and two names for the owner, who is checked separately. */
const TRUSTED = [
  ...["S-1-5-18", "S-1-5-32-544", "S-1-5-80-956008885-3418522649-1831038044-1853292631-2271478464"],
  ...["S-1-3-0", "S-1-3-4"],
];

/** Returns whether an account is `self`, or may do everything on this machine anyway. */
export function isTrusted(account: string, self = ownAccount()): boolean {
  return account === self || TRUSTED.includes(account);
}

/** Returns the rights in a self-relative security descriptor ([MS-DTYP], section 2.4.6). */
export function parseRights(descriptor: Uint8Array<ArrayBuffer>): Rights {
  const head = new Struct(SECURITY_DESCRIPTOR_RELATIVE, descriptor);
  const owner = head.number("Owner") === 0 ? "S-1-0-0" : sidText(descriptor.subarray(head.number("Owner")));
  const list = head.number("Dacl");
  // Without a DACL, everyone has full access.
  if (list === 0) return { owner, allowed: [{ account: "S-1-1-0", mask: 0xffff_ffff, inheritedOnly: false }] };
  const allowed: Rights["allowed"] = [];
  for (let left = new Struct(ACL, descriptor.subarray(list)).number("AceCount"), at = list + ACL.size; left-- > 0;) {
    const entry = new Struct(ACCESS_ALLOWED_ACE, descriptor.subarray(at));
    at += entry.number("Header.AceSize");
    if (!ALLOWING.includes(entry.number("Header.AceType"))) continue;
    allowed.push({
      account: sidText(entry.bytes.subarray(ACCESS_ALLOWED_ACE.fields.SidStart[0])),
      mask: entry.number("Mask"),
      inheritedOnly: (entry.number("Header.AceFlags") & INHERIT_ONLY_ACE) !== 0,
    });
  }
  return { owner, allowed };
}

/** Returns the ACL of a file or directory, or undefined if it does not exist. Throws if it can't be read. */
export async function rightsOf(path: string): Promise<Rights | undefined> {
  const descriptor = await descriptorOf(path);
  return descriptor && parseRights(descriptor);
}

/** Returns the owner of an object of the kernel; undefined if it has none, or hides it. */
export function ownerOf(handle: Handle): string | undefined {
  const bytes = new Uint8Array(256);
  if (!advapi32().GetKernelObjectSecurity(handle, PARTS.owner, bytes, bytes.length, new Uint32Array(1))) {
    return undefined;
  }
  return new Struct(SECURITY_DESCRIPTOR_RELATIVE, bytes).number("Owner") === 0 ? undefined : parseRights(bytes).owner;
}

/** Lets only SYSTEM, administrators and the owner use a file, or an empty directory and everything created in it. */
export async function restrict(path: string): Promise<void> {
  // Grants access to the file's owner, not to the current user: an administrator's files are owned by the
  // Administrators group, and the service would not trust an entry for that person.
  await setDacl(path, descriptorAllowing((await rightsOf(path))?.owner ?? ownAccount(), "OICI;FA"));
}

/**
 * Gives the administrators full access to a kernel object, if this account is one. By default they can only query it.
 */
export function shareWithAdministrators(handle: Handle): void {
  advapi32().SetKernelObjectSecurity(handle, PARTS.owner | PARTS.list, descriptorAllowing(ownAccount(), ";GA"));
}

/** Returns a descriptor for SYSTEM, administrators and the owner. `entry` has flags and rights in SDDL. */
function descriptorAllowing(owner: string, entry: string): Uint8Array<ArrayBuffer> {
  const made = new BigUint64Array(1);
  const accounts = new Set(["S-1-5-18", "S-1-5-32-544", owner]);
  const text = `O:BAD:P${[...accounts].map((account) => `(A;${entry};;;${account})`).join("")}`;
  advapi32().ConvertStringSecurityDescriptorToSecurityDescriptorW(wide(text), 1, made, null);
  return copyAndFree(made[0]!);
}

/** Gives a file the entries of another one. */
export async function copyRights(from: string, to: string): Promise<void> {
  const descriptor = await descriptorOf(from);
  if (descriptor) await setDacl(to, descriptor);
}

async function setDacl(path: string, descriptor: Uint8Array<ArrayBuffer>): Promise<void> {
  if (await advapi32().SetFileSecurityW(longPath(path), PARTS.list, descriptor)) return;
  throw new Error(`the permissions of ${path} can't be set; its volume must use NTFS or ReFS`);
}

async function descriptorOf(path: string): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const found = new BigUint64Array(1);
  const { GetNamedSecurityInfoW: get } = advapi32();
  const error = await get(longPath(path), SE_FILE_OBJECT, PARTS.owner | PARTS.list, null, null, null, null, found);
  if (ABSENT.includes(error)) return undefined;
  if (error !== 0) throw new Error(`the permissions of ${path} can't be read: ${errorText(error)}`);
  return copyAndFree(found[0]!);
}

/** Copies a descriptor that Windows has allocated, and frees the original. */
function copyAndFree(address: Handle): Uint8Array<ArrayBuffer> {
  const bytes = bytesAt(address, advapi32().GetSecurityDescriptorLength(address));
  kernel32().LocalFree(address);
  return bytes;
}

let own: string | undefined;

function ownAccount(): string {
  if (own !== undefined) return own;
  const [TOKEN_QUERY, TokenUser] = [8, 1];
  const [token, bytes] = [new BigUint64Array(1), new Uint8Array(256)];
  advapi32().OpenProcessToken(kernel32().GetCurrentProcess(), TOKEN_QUERY, token);
  advapi32().GetTokenInformation(token[0]!, TokenUser, bytes, bytes.length, new Uint32Array(1));
  kernel32().CloseHandle(token[0]!);
  return own = sidText(new Struct(TOKEN_USER, bytes).dereference("User.Sid"));
}

/** [MS-DTYP], section 2.4.2.2. */
function sidText(sid: Uint8Array): string {
  const view = new DataView(sid.buffer, sid.byteOffset);
  const parts = Array.from({ length: sid[1]! }, (_, index) => view.getUint32(8 + 4 * index, true));
  return ["S", sid[0], view.getUint32(4), ...parts].join("-");
}
