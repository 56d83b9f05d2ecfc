/** One of the compared products, as a cluster that moves one address. */
export interface Contender {
  /** Its name in the table. */
  readonly name: string;
  readonly servers: readonly string[];
  readonly vip: string;
  /** True if a route in EC2 leads clients to the address; otherwise it is announced by ARP. */
  readonly isRouted: boolean;
  /** The time between two of its heartbeats, in milliseconds. */
  readonly intervalMs: number;
  /** Starts the software on a server. Returns the process that `kill -9` gets. */
  start(server: string): Promise<number>;
  /** Returns whether the address is up, and every other server could take it over. */
  isReady(): Promise<boolean>;
  /** Moves the address away from its active server, as an operator would. */
  move(activeServer: string, to: string): Promise<void>;
}
