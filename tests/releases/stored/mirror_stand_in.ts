/**
 * Takes the place of the type `mirror-disk` in the source of a release, where no DRBD runs. Its copies are always
 * connected and the same. The engine and the agent of the release make the data record of that.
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
