/**
 * The entry of `baton explain` for errors with BGP.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 26, specific to Baton. */
export const BGP: CodeEntry = {
  code: 26,
  title: "a virtual IP is not announced by BGP",
  meaning: "Routers send client traffic to the server that announces the address. Baton announces it through the " +
    "BIRD routing daemon, which needs a BGP session with at least one peer.",
  from: ["resource bgp", "monitor bgp"],
  causes: [
    {
      what: "BIRD is not running, or has not loaded the configuration files that Baton generates.",
      symptoms: ["bird-unusable"],
      check: "`birdc show protocols` should list one baton_peer protocol for each peer",
      remedy: "start BIRD 2, and add the include line from the error message to bird.conf",
    },
    {
      what: "A BGP peer is unreachable, or refuses the session.",
      symptoms: ["session-down"],
      check: "`birdc show protocols all` shows the last error; `birdc show bfd sessions` shows the BFD state",
      remedy: "make sure that `asn` and `peerAsn` match the peer's settings; allow TCP 179, UDP 3784 and UDP 4784; " +
        "set `source` if the peer is in another subnet",
    },
    {
      what: "The settings of the AWS VPC Route Server do not match cluster.yaml, or it has not added the virtual " +
        "IP's route to the route tables.",
      symptoms: ["route-server"],
      check:
        "`baton check --here` compares the route server's endpoints, peers, ASNs and propagations with cluster.yaml",
      remedy:
        "fix what `baton check --here` reports; `baton cloudformation` prints a template with a matching route server",
    },
  ],
  commands: ["baton check --here"],
  guide: [],
};
