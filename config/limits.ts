/**
 * Limits of the configuration.
 * @module
 */

/** The most nodes that one command starts: each has a link to every other. */
export const PROCESSES_MAX = 64;
