/** The in-memory directory for all files that self-fencing uses. Nothing in it survives a reboot. */
export const FENCING_DIR = "/run/baton-fencing";
