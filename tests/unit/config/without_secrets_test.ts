import assert from "node:assert/strict";
import { withoutSecrets } from "../../../core/config/without_secrets.ts";

Deno.test("a redacted configuration keeps everything but its secrets and comments", () => {
  const text = `# password of the old cluster: hunter1

cluster: c # hunter2
quorum:
  store: { type: etcd, user: baton, password: hunter3 } # hunter4
groups:
  g:
    resources:
      # password: hunter5
      a: { type: exec, password: [hunter6, hunter7] }
notify: { chat: { webhook: { url: "https://chat.example.com/hunter9" } } }
monitors: { a: { url: "http://me:hunter10@web/up?token=hunter11" }, b: { url: "http://web/up" } }

# hunter8
`;
  const shown = withoutSecrets(text, new Set(["password"]));
  assert.doesNotMatch(shown, /hunter/);
  assert.match(shown, /store: \{ type: etcd, user: baton, password: \(secret\) \}/);
  assert.match(shown, /"http:\/\/web\/up \(secret\)".*"http:\/\/web\/up"/);
  assert.match(shown, /a: \{ type: exec, password: \(secret\) \}/);
});

Deno.test("nothing is shown of a configuration whose secrets can't be located", () => {
  assert.throws(() => withoutSecrets("a: { password: x", new Set(["password"])), /secrets can't be removed/);
});
