/**
 * Contacts: what nodes say of themselves in their sessions, so that the others find them without seeds.
 *
 * Invariant: cluster.KY1. Nodes with different keys can't talk, so only those of one key own shards: the key that most
 * nodes have, and of equals the one whose nodes own most shards. Nodes without a key don't count, so one that is
 * pointed at the store by mistake takes nothing. All nodes read the same sessions, so they agree.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import type { Fence, Session } from "../store/port.ts";

export interface Contact {
  /** `host:port`. */
  readonly peer: string;
  /** A fingerprint of the cluster key; empty: the node has none. */
  readonly key: string;
}

/** A node with a session. Single nodes, and those before 0.5.0, leave no contact. */
export interface ListedNode {
  readonly node: NodeName;
  readonly boot: InstanceId;
  readonly contact: Contact | undefined;
}

export function contactText({ peer, key }: Contact): string {
  return `${peer} ${key}`;
}

export function listedNodeOf({ node, boot, contact }: Session): ListedNode {
  const [peer, key = ""] = contact?.split(" ") ?? [];
  return { node, boot, contact: peer ? { peer, key } : undefined };
}

/** The key of the cluster (cluster.KY1); undefined when no node has one. */
export function prevailingKey(
  nodes: readonly ListedNode[],
  fences: readonly Fence[],
): string | undefined {
  const keys = [...new Set(nodes.flatMap(({ contact }) => contact?.key || []))].sort();
  if (keys.length < 2) return keys[0];
  const groups = keys.map((key) => {
    const boots = new Set(nodes.filter((one) => one.contact?.key === key).map(({ boot }) => boot));
    const shards = fences.filter(({ owner }) => owner !== null && boots.has(owner.boot)).length;
    return { key, size: boots.size, shards };
  });
  return groups.sort((one, other) => other.size - one.size || other.shards - one.shards)[0]?.key;
}
