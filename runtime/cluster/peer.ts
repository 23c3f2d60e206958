/**
 * Another node, as those outside of the runtime see it.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import type { Load } from "../membership/messages.ts";

/** A node, as known from gossip. */
export interface Peer {
  readonly name: NodeName;
  readonly boot: InstanceId;
  readonly state: string;
  readonly meta: {
    readonly slots: number;
    readonly roles: readonly string[];
    readonly draining: boolean;
  };
  readonly load: Load | null;
}
