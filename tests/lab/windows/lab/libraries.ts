/** Loads the libraries of Windows before any test. They stay open on purpose, which would count as a leak of a test. */
import { advapi32 } from "../../../../core/win32/advapi32.ts";
import { iphlpapi } from "../../../../core/win32/iphlpapi.ts";
import { kernel32 } from "../../../../core/win32/kernel32.ts";
import { ntdll } from "../../../../core/win32/ntdll.ts";

for (const load of [advapi32, iphlpapi, kernel32, ntdll]) load();
