/**
 * The choice of TCP connections that are reset before an address leaves this server.
 *
 * @module
 */

/** SSH is spared: a reset would hang up on the shell of an operator who stops the group through its own address. */
export const SSH_PORT = 22;
