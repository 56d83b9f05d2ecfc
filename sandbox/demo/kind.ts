/**
 * The two topologies of the guide with their own votes, and the first of them with a witness or with a third server.
 */
export type Kind = "vip" | "eip" | "witness" | "three";
