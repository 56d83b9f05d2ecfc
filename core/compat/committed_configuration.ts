/**
 * Tells which releases support a committed configuration: the version that the cluster has agreed on, which agents run
 * even if `cluster.yaml` has been edited since.
 */

/** Returns whether Baton `version` is 0.1 or 0.2, which run whatever `cluster.yaml` says when they start. */
export function lacksCommittedConfiguration(version: string): boolean {
  return /^0\.[12]\./.test(version);
}

/** Returns whether an agent of Baton `version` tests a configuration change before it is committed. */
export function testsChanges(version: string): boolean {
  return !/^0\.[123]\./.test(version);
}
