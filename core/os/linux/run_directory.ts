/** The directory in memory for all files of fencing. Nothing in it survives a reboot. */
export const FENCING_DIR = "/run/baton-fencing";
