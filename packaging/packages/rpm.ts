/**
 * The package for Amazon Linux, Red Hat and similar systems. `rpmbuild` packs it.
 *
 * @module
 */
import { join } from "node:path";
import { pack } from "../program.ts";
import { DESCRIPTION, type PackageParts, SCRIPTS, SUMMARY, writeContents } from "./contents.ts";

const POLICY_FILE = "/usr/share/selinux/packages/baton.cil";

/**
 * The SELinux policy. The agent needs no rules, because systemd starts a `bin_t` unconfined. But the hard link or copy
 * from which the agent runs must be a `bin_t` too, and the kernel starts a mirror's DRBD handler confined as `drbd_t`.
 */
const POLICY = `(filecon "/var/lib/baton/running-.*" file (system_u object_r bin_t ((s0) (s0))))
(optional baton_mirrors
  (filecon "/var/lib/baton/mirrors(/.*)?" any (system_u object_r drbd_var_lib_t ((s0) (s0)))))
`;

/** The argument of a script is the number of versions that are installed afterwards. */
function specOf(version: string, contents: string): string {
  const withSelinux = (line: string) => `if command -v selinuxenabled >/dev/null && selinuxenabled; then ${line}; fi`;
  return `# The program is at the end of the executable, so nothing may strip that.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w4.gzdio
Name: baton
Version: ${version}
Release: 1
Summary: ${SUMMARY}
License: Apache-2.0
AutoReqProv: no
Requires: glibc >= 2.28, libgcc, iproute
Recommends: iputils

%description
${DESCRIPTION}

%install
cp -a '${contents}/.' %{buildroot}

%files
/usr/bin/baton
/usr/lib/systemd/system/baton.service
${POLICY_FILE}
%doc /usr/share/man/man1/*
%doc /usr/share/doc/baton
%dir /etc/baton
%dir %attr(700, root, root) /var/lib/baton
%dir %attr(700, root, root) /var/lib/baton/mirrors

%post
${withSelinux(`semodule -i ${POLICY_FILE} && restorecon -R /var/lib/baton`)}
${SCRIPTS.installed}
[ "$1" -gt 1 ] || exit 0
${SCRIPTS.upgraded}

%preun
[ "$1" -eq 0 ] || exit 0
${SCRIPTS.removing}

%postun
[ "$1" -eq 0 ] || exit 0
${withSelinux("semodule -r baton")}
${SCRIPTS.installed}
`;
}

/** Writes the package. Returns its name. */
export async function packRpm(parts: PackageParts): Promise<string> {
  const { version, target, scratch, out } = parts;
  const [architecture, contents] = [target === "linux-x64" ? "x86_64" : "aarch64", join(scratch, "contents")];
  await writeContents(parts, contents);
  for (const directory of ["var/lib/baton/mirrors", join(POLICY_FILE, "..")]) {
    await Deno.mkdir(join(contents, directory), { recursive: true });
  }
  await Deno.writeTextFile(join(contents, POLICY_FILE), POLICY, { mode: 0o644 });
  const [spec, name] = [join(scratch, "baton.spec"), `baton-${version}-1.${architecture}.rpm`];
  await Deno.writeTextFile(spec, specOf(version, contents));
  const places = { _topdir: scratch, _dbpath: join(scratch, "db"), _rpmdir: out, _rpmfilename: name };
  const defines = Object.entries(places).flatMap((pair) => ["--define", pair.join(" ")]);
  await pack(name, ["rpmbuild", "-bb", "--quiet", `--target=${architecture}-linux`, ...defines, spec]);
  return name;
}
