/**
 * Another node, as those outside of the runtime see it.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";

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
  readonly load: { readonly running: number } | null;
}
