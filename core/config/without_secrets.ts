/**
 * Removes from the text of a `cluster.yaml` what must not leave the servers.
 *
 * @module
 */
import { isPair, isScalar, parseDocument, visit } from "yaml";

/** Takes the place of a secret. */
const HIDDEN = "(secret)";

/**
 * Returns the text without the values of the keys in `secrets`, without the passwords and queries of URLs, and without
 * comments, which may hold anything. Throws for text that is not YAML, because nobody can say what is secret in it.
 */
export function withoutSecrets(text: string, secrets: ReadonlySet<string>): string {
  const document = parseDocument(text);
  if (document.errors.length > 0) {
    throw new Error("the configuration is not valid YAML, so its secrets can't be removed");
  }
  document.comment = document.commentBefore = null;
  visit(document, {
    Node(_, node) {
      node.comment = node.commentBefore = null;
    },
    // This takes the place of `Node` for scalars.
    Scalar(_, scalar, path) {
      scalar.comment = scalar.commentBefore = null;
      const url = typeof scalar.value === "string" ? URL.parse(scalar.value) : null;
      if (!url?.host) return;
      // The path of a webhook is often its only password.
      const isWebhook = path.some((node) => isPair(node) && isScalar(node.key) && node.key.value === "webhook");
      const hasMore = url.username + url.password + url.search !== "" || (isWebhook && url.pathname !== "/");
      if (hasMore) scalar.value = `${url.protocol}//${url.host}${isWebhook ? "/" : url.pathname} ${HIDDEN}`;
    },
    Pair(_, pair) {
      if (isScalar(pair.key) && secrets.has(String(pair.key.value))) pair.value = document.createNode(HIDDEN);
    },
  });
  return document.toString({ lineWidth: 0 });
}
