/**
 * Reports the configured route to AWS on this server: the proxy, the hosts that bypass it, and the trusted
 * certificates.
 *
 * @module
 */
import { findWay, shownProxy, trusted } from "../../aws/proxy_settings.ts";
import type { AwsConfig } from "../../config/config.ts";
import { type Finding, findingOfThrown, fine } from "../../plugin/finding.ts";

const SUBJECT = "route to AWS";

/** Returns a finding even for the default settings, so that nobody has to guess. */
export function wayFindings({ way }: Pick<AwsConfig, "way">): Finding[] {
  try {
    const found = findWay(way);
    trusted(found);
    const without = found.exceptions.length === 0 ? "" : `, but ${found.exceptions.join(", ")} directly (NO_PROXY)`;
    const asked = found.proxy === undefined
      ? "AWS is reached directly, without a proxy"
      : `AWS is reached through the proxy ${shownProxy(found.proxy)}${without}`;
    const bundles = found.bundles.map(({ file, source }) => `${file} (${source})`);
    const also = bundles.length === 0 ? "" : ` and those of ${bundles.join(" and ")}`;
    return [fine(SUBJECT, `${asked}; the well-known CAs${also} are trusted`)];
  } catch (thrown) {
    return [findingOfThrown(SUBJECT, thrown, true)];
  }
}
