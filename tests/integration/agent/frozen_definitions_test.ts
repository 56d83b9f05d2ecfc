/** An agent starts while a group is frozen only if the user's definition of it is unchanged. Defaults may differ. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FrozenDefinitions } from "../../../core/agent/groups/frozen_definitions.ts";
import { changeOf } from "../../../core/config/change.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { inDirectory } from "../../kit/directory.ts";
import { fromText } from "../../unit/config/from_text.ts";

const builtIn = pluginLoader({ builtIns, dropInDirs: [] });
const MINE = {
  kind: "resource",
  description: "a drop-in, or an OCF agent",
  options: { port: { type: "integer", description: "port" }, user: { type: "string", description: "user" } },
  activate() {},
  deactivate() {},
};

/** Loads a configuration with these resources. `declare` changes the options of each resource type. */
function read(resources, declare = (options) => options) {
  const text = `cluster: c
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
quorum: { nat: { type: ping, addresses: [10.0.0.3] } }
groups:
  web:
    resources:
${resources.map((resource, index) => `      r${index}: { ${resource} }`).join("\n")}
`;
  return fromText(text, async (type, kind) => {
    const plugin = ["mine", "ocf:me:Mine"].includes(type) ? MINE : await builtIn(type, kind);
    return kind === "resource" ? { ...plugin, options: declare(plugin.options) } : plugin;
  });
}

const nice = (value) => (options) => ({ nice: { type: "integer", default: value, description: "new" }, ...options });

/** Simulates a later version: it adds an option, reorders them all, and changes some defaults. */
function later(options) {
  const turned = Object.entries(nice(0)(options)).reverse()
    .map(([name, spec]) => [name, spec.default === false ? { ...spec, default: true } : spec]);
  return Object.fromEntries(turned);
}

function withNotes(work) {
  return inDirectory(async (dir) => {
    const notes = new FrozenDefinitions(dir, "server1");
    const starts = (config) => notes.check(config, () => true);
    await work({
      dir,
      notes,
      digestPath: join(dir, "frozen.web.digest"),
      freeze: (config) => notes.save(config.groups[0]),
      starts,
      refuses: (config) =>
        assert.rejects(
          starts(config),
          /^StateError: .*\bweb\b.*baton freeze.*cluster\.yaml/,
        ),
    });
  });
}

Deno.test("frozen: an agent does not start with a configuration that defines the group differently", () =>
  withNotes(async ({ notes, freeze, starts, refuses }) => {
    const frozen = ["type: mine, port: 1", "type: service, service: web"];
    await starts(await read(frozen));
    await freeze(await read(frozen));
    await starts(await read(frozen));
    await starts(await read(["port: 1, type: mine, individually: { server2: { port: 2 } }", frozen[1]]));
    const others = ["", ", port: 2", ", port: 1, user: me", ", port: 1, individually: { server1: { port: 2 } }"];
    for (const other of others) await refuses(await read([`type: mine${other}`, frozen[1]]));
    await refuses(await read(["type: 'ocf:me:Mine', port: 1", frozen[1]]));
    await refuses(await read([frozen[0]]));
    await refuses(await read([...frozen, "type: mine"]));
    await notes.check(await read([frozen[0]]), () => false);
  }));

Deno.test("frozen: a default may be added, changed or removed, unless the configuration sets the option", () =>
  withNotes(async ({ freeze, starts, refuses }) => {
    await freeze(await read(["type: mine, port: 1"]));
    await starts(await read(["type: mine, port: 1"], nice(0)));
    await refuses(await read(["type: mine, port: 2"], nice(0)));
    await refuses(await read(["type: mine, port: 1, nice: 5"], nice(0)));

    await freeze(await read(["type: mine, port: 1"], nice(0)));
    await starts(await read(["type: mine, port: 1"]));
    await starts(await read(["type: mine, port: 1"], nice(5)));
    await starts(await read(["type: mine, port: 1, nice: 0"], nice(5)));
    await refuses(await read(["type: mine, port: 1, nice: 5"], nice(5)));

    await freeze(await read(["type: mine, nice: 0"], nice(0)));
    await starts(await read(["type: mine, nice: 0"], nice(5)));
    await refuses(await read(["type: mine"], nice(5)));
  }));

Deno.test("frozen: a default that is written out is no change, for apply and for the next version", () =>
  withNotes(async ({ freeze, starts }) => {
    const [short, long] = ["type: service, service: web", "type: service, service: web, nice: 0"];
    const running = await read([short], nice(0));
    assert.equal(changeOf(running, await read([long], nice(0))).reach, "nothing");
    await freeze(running);
    await starts(await read([long], later));
  }));

/** Each built-in type of 0.1.0 and an OCF agent, with the digest that the code of 0.1.0 has stored for server1. */
const STORED = [
  [
    "type: aws-dns, zone: Z0123456789ABCDEFGHIJ, name: db.example.com, ttl: 5s, individually: { server1: { value: 10.0.0.1 }, server2: { value: 10.0.0.2 } }",
    "7f22a82600b0be948141a929e0152eee511621a8b0170eadecb8ec574996b590",
  ],
  [
    "type: aws-ebs, volume: vol-0123456789abcdef0, individually: { server1: { instance: i-0a1b2c3d }, server2: { instance: i-1a1b2c3d } }",
    "bcc58b852d7f634a677442f2f054e5bb54261aba3ae412e2aa392aea56c6e665",
  ],
  [
    "type: aws-eip, allocation: eipalloc-1234abcd, individually: { server1: { eni: eni-4bc00502 }, server2: { eni: eni-5a3a7902 } }",
    "2b1a952027c27894763ecb36837ee1bc71b5d85629d567014c6669a26dace5ce",
  ],
  [
    "type: aws-secondary-ip, nic: eth0, ip: 10.0.0.9, individually: { server1: { eni: eni-4bc00502 }, server2: { eni: eni-5a3a7902 } }",
    "0197f1064725a5165628402cc213c41eff9c8e8d0ae929e807b8917131dfd7ac",
  ],
  [
    "type: aws-vip, nic: eth0, vpc: vpc-1234abcd, ip: 10.1.0.20, individually: { server1: { eni: eni-4bc00502, vpc: vpc-1234abce }, server2: { eni: eni-5a3a7902 } }",
    "d0b2e9ce4751c89741e8bc16a35e1860951116c583ceb4e249876d2bbfccbae4",
  ],
  [
    "type: bgp, ip: 10.1.0.20, peers: [10.0.0.250], asn: 65001, peerAsn: 65000",
    "ec96cf50a7547bf8457281372ca84d3a3a46ff7c8743ceb73d97008dbe600341",
  ],
  [
    "type: exec, with: { b: 1, a: 2 }, command: [/bin/agent]",
    "007709846a06fcf24776bd4672cebaa7572e52035169ad9e945a4f4c7c8b9ae6",
  ],
  [
    "type: filesystem, path: /data, device: /dev/sdf, fsType: ext4",
    "67ae4b4fb89682d93f42ab16bbbe237c506b342e8896e9740c94f8b8f30df8cc",
  ],
  ["type: floating-ip, ip: 10.0.0.9, nic: eth0", "13972edc13fdd0580bc19c0f0da65171abf129d6dc920957afa3625cdf5b597b"],
  [
    "type: mirror-disk, dataPartition: /dev/sdb2, clusterPartition: /dev/sdb1, mountPoint: /data",
    "f55366e087eb3454e26e5c2154b0a437b7b1cd36e459e9ed1c61a2f8b2e41cd2",
  ],
  [
    "type: script, stop: [/bin/stop], start: [/bin/start, now]",
    "7c1566e87893e4962084ec1932dae255337392b99c1a2b736e733be8245749f9",
  ],
  ["type: service, service: web", "7fbaa3481fc2d9720b47bc28ecd6943bd06c330f48512575b950978f9e935de9"],
  ["type: 'ocf:me:Mine', user: me, port: 1", "34f132073e22de1ac29271f1ce121124a2ae873f783c7982f4b924dcec5f02bb"],
];

Deno.test("frozen: a later version accepts the digests of 0.1.0, and stores the same ones for a downgrade", async () => {
  for (const [resource, digest] of STORED) {
    await withNotes(async ({ digestPath, freeze, starts, refuses }) => {
      const declare = resource.includes("ocf:") ? nice(0) : later;
      await Deno.writeTextFile(digestPath, digest);
      await starts(await read([resource], declare));
      await refuses(await read([`${resource}, nice: 5`], declare));
      await Deno.remove(digestPath);
      await freeze(await read([resource], declare));
      assert.equal(await Deno.readTextFile(digestPath), digest, resource);
    });
  }
});

Deno.test("frozen: a definition file that 0.1.0 left from an earlier freeze is ignored, and so is a torn one", () =>
  withNotes(async ({ dir, digestPath, freeze, starts, refuses }) => {
    const [resource, digest] = STORED.at(-1);
    await freeze(await read(["type: mine, port: 1"]));
    await Deno.writeTextFile(digestPath, digest);
    await refuses(await read(["type: mine, port: 1"]));
    await starts(await read([resource]));
    await Deno.writeTextFile(join(dir, "frozen.web.json"), "{");
    await refuses(await read(["type: mine, port: 1"]));
    await starts(await read([resource]));
  }));

Deno.test("frozen: a definition file is replaced atomically, so a full disk or a kill -9 leaves no empty one", () =>
  withNotes(async ({ dir, freeze }) => {
    await freeze(await read(["type: mine, port: 1"]));
    const paths = ["digest", "json"].map((ending) => join(dir, `frozen.web.${ending}`));
    for (const path of paths) await Deno.link(path, `${path}.before`);
    await freeze(await read(["type: mine, port: 2"]));
    for (const path of paths) assert.notEqual(await Deno.readTextFile(`${path}.before`), await Deno.readTextFile(path));
  }));
