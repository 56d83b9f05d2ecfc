/**
 * Redacts the secrets in the text of a `cluster.yaml`, so that it can be shared.
 *
 * @module
 */
import { isPair, isScalar, parseDocument, visit } from "yaml";

/** The replacement for a secret. */
const HIDDEN = "(secret)";

/**
 * Returns the text without the values of the keys in `secrets`, without the passwords and queries of URLs, and without
 * comments, which may contain anything. Throws for text that is not YAML, because its secrets can't be identified.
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
    // For scalars, the visitor calls this instead of `Node`.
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
