/**
 * Which TCP connections are exempt from the reset that precedes the removal of an address from this server.
 *
 * @module
 */

/** SSH is exempt: a reset would disconnect an operator who stops the group over the group's own address. */
export const SSH_PORT = 22;
