/** Runs agents inside the test process, and cleans them up however the test ends. */
import { Agent, type AgentParts } from "../../../core/agent/agent.ts";
import { EXTENSIONS } from "../../../core/features/registry.ts";
import { marked } from "../../../core/os/marked_processes.ts";
import type { DeadMansSwitch } from "../../../core/os/os.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { idleSwitch, quiet } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";

/** A machine that only counts its dead man's switches. Real ones would outlive an agent that is abandoned. */
export class Machine extends SimulatedOs {
  armed = 0;

  override deadMansSwitch(): Promise<DeadMansSwitch> {
    this.armed += 1;
    return idleSwitch(() => Promise.resolve(void (this.armed -= 1)));
  }
}

/** `AgentParts` with optional journal and log callbacks. */
export type Parts = Omit<AgentParts, "onJournal" | "log"> & Partial<AgentParts>;

const started: Agent[] = [];

/** Starts an agent. Only call it within {@linkcode withAgents}. */
export async function startOwnAgent(parts: Parts): Promise<Agent> {
  const agent = await Agent.start({ onJournal: () => {}, log: () => quiet, extensions: EXTENSIONS, ...parts });
  started.push(agent);
  return agent;
}

/**
 * Runs `work` in a new directory, then stops the agents that it started. Adds their last journal lines to any error.
 */
export function withAgents(work: (dir: string) => Promise<void>): Promise<void> {
  return inDirectory(async (dir) => {
    try {
      await work(dir);
    } catch (cause) {
      throw new Error(`the agents have said:\n${started.flatMap(latestLines).join("\n")}`, { cause });
    } finally {
      const agents = started.splice(0);
      for (const agent of agents) agent.abandon("the test is over");
      await Promise.all(agents.map((agent) => agent.settled()));
      // On a busy machine an agent abandons its process scan. This scan begins later, so awaiting it outlasts that one.
      await marked("no such mark", new AbortController().signal);
    }
  });
}

function latestLines(agent: Agent): string[] {
  const { server, reasons } = agent.view();
  return reasons.slice(-12).map(({ text }) => `${server}: ${text}`);
}
