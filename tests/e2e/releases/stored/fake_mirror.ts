/**
 * A stub that replaces the type `mirror-disk` in the source of a release, where no DRBD runs. Its replicas are always
 * connected and in sync. From that, the release's engine and agent write the data record, the list of current replicas.
 *
 * @module
 */
const nothing = () => Promise.resolve();

export default {
  kind: "resource",
  description: "A mirror without data.",
  options: {},
  activate: nothing,
  deactivate: nothing,
  check: () => Promise.resolve({ status: "normal", message: "in use" }),
  mirrored: {
    copies: 2,
    bringUp: nothing,
    look: ({ server }: { server: string }) =>
      Promise.resolve({
        volume: `volume-of-${server}`,
        state: "up-to-date",
        together: [server === "server1" ? "server2" : "server1"],
        frozen: false,
      }),
    outdate: nothing,
    resumeWrites: nothing,
    describeTimes: () => [],
    listensAt: () => ({ path: 0, port: 7789 }),
  },
};
