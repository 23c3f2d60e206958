/**
 * Roles: the roles of a node, by `node.roles`.
 * @module
 */
import { PROCESSES_MAX } from "./limits.ts";
import type { Config } from "./schema.ts";

/** `gateway` answers the HTTP API, `worker` owns shards and runs jobs. */
export type Role = Config["node"]["roles"][number];

/** Tells whether the node has a role. */
export function hasRole({ node }: Pick<Config, "node">, role: Role): boolean {
  return node.roles.includes(role);
}

/** Jobs that the node runs at once: none without the role `worker`, whatever `node.slots` says. */
export function slotsOf(config: Pick<Config, "node">): number {
  return hasRole(config, "worker") ? config.node.slots : 0;
}

/** How many nodes the command starts. */
export function processCount({ processes }: Config["node"]): number {
  if (processes !== "auto") return processes;
  // A test node under Jest may have no `navigator`, and is one process anyway.
  return Math.min(globalThis.navigator?.hardwareConcurrency ?? 1, PROCESSES_MAX);
}
