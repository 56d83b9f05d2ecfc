/** The port of the status endpoint, unless `cluster.yaml` sets another. */
export const DEFAULT_STATUS_PORT = 7711;
