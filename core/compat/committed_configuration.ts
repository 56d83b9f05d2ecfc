/** Which releases keep a committed configuration. @module */

/** Returns whether Baton `version` is 0.1 or 0.2, which run whatever `cluster.yaml` says when they start. */
export function lacksCommittedConfiguration(version: string): boolean {
  return /^0\.[12]\./.test(version);
}

/** Returns whether an agent of Baton `version` tests a change before its commit. */
export function testsChanges(version: string): boolean {
  return !/^0\.[123]\./.test(version);
}
