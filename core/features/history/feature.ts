import type { Feature } from "../feature.ts";

/** The feature that records what each server saw, decided and did, and explains from that why a group moved. */
export default {
  commands: [
    {
      name: "why",
      task: "see",
      before: "explain",
      summary: "show the cause and timeline of a failover or outage",
      load: async () => (await import("./why_command.ts")).why,
    },
    {
      name: "journal",
      task: "see",
      before: "explain",
      summary: "show the log of cluster events and decisions",
      load: async () => (await import("./journal_command.ts")).journal,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
  routes: async () => [(await import("./why_route.ts")).why, (await import("./history_route.ts")).history],
  queries: { search: async (call, query) => (await import("./search.ts")).searchQuery(call, query) },
} satisfies Feature;
