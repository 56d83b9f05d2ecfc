/**
 * Checks the ACL of a file on Windows for access by untrusted accounts. The masks are those of Microsoft's "File Access
 * Rights Constants".
 *
 * @module
 */
import { isTrusted, type Rights } from "../win32/security.ts";
import { powerShellWord } from "./powershell.ts";

/** GENERIC_ALL, WRITE_OWNER and WRITE_DAC, which give all other rights. */
const CONTROL = 0x1000_0000 | 0x8_0000 | 0x4_0000;
/** Also DELETE and FILE_DELETE_CHILD. Users may add directories to `C:\`, but that replaces nothing. */
const REPLACE = CONTROL | 0x1_0000 | 0x40;
/** Also GENERIC_WRITE, and the rights to write or add, and to append. */
const CHANGE = REPLACE | 0x4000_0000 | 0x2 | 0x4;
/** Also GENERIC_READ and FILE_READ_DATA. */
const READ = CONTROL | 0x8000_0000 | 0x1;

const NAMES: Readonly<Record<string, string>> = {
  "S-1-1-0": "Everyone",
  "S-1-5-11": "Authenticated Users",
  "S-1-5-32-545": "Users",
};

/** Whether a path is the file or directory being checked, or one of its parents. */
export type PathRole = "itself" | "above";

/** Returns an account other than administrators and `self` that could change a path, and the command that fixes it. */
export function untrustedWriter(path: string, { owner, allowed }: Rights, role: PathRole, self?: string) {
  if (!isTrusted(owner, self)) {
    return {
      who: `is owned by ${NAMES[owner] ?? owner}`,
      remedy: `icacls ${powerShellWord(path)} /setowner *S-1-5-32-544`,
    };
  }
  const { account } =
    allowed.find(({ account, mask, inheritedOnly }) =>
      !isTrusted(account, self) && (role === "above" ? !inheritedOnly && mask & REPLACE : mask & CHANGE)
    ) ?? {};
  if (account === undefined) return undefined;
  return { who: `can be modified by ${NAMES[account] ?? account}`, remedy: revokeCommand(account, path) };
}

/** Returns the command that revokes the read access of such an account; undefined if none has it. */
export function revokeReadCommand(path: string, { allowed }: Rights, self?: string): string | undefined {
  const reader = allowed.find(({ account, mask }) => !isTrusted(account, self) && mask & READ);
  return reader && revokeCommand(reader.account, path);
}

/** An inherited entry can be removed only after it has been converted to an explicit one. */
function revokeCommand(account: string, path: string): string {
  const word = powerShellWord(path);
  return `icacls ${word} /inheritance:d; icacls ${word} /remove:g *${account}`;
}
