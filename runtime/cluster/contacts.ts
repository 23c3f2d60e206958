/**
 * Contacts: what nodes say of themselves in their sessions, so that the others find them without seeds.
 *
 * Invariant: cluster.KY1. Nodes with different keys can't talk, so only those of one key own shards: the key that is on
 * most machines, then on most nodes, then with most shards. Nodes on loopback count for no machine, so those that are
 * pointed at a cluster's store by mistake take nothing. All nodes read the same sessions, so they agree.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import type { Fence, Session } from "../store/port.ts";
import { isLoopback, parseAddress } from "../transport/address.ts";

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

/** The key of the cluster (cluster.KY1); undefined when no node has a contact. */
export function prevailingKey(
  nodes: readonly ListedNode[],
  fences: readonly Fence[],
): string | undefined {
  const keys = [...new Set(nodes.flatMap(({ contact }) => contact?.key ?? []))].sort();
  if (keys.length < 2) return keys[0];
  const groups = keys.map((key) => {
    const group = nodes.filter(({ contact }) => contact?.key === key);
    const boots = new Set(group.map(({ boot }) => boot));
    const hosts = group.flatMap(({ contact }) => parseAddress(contact?.peer ?? "")?.host ?? []);
    const machines = new Set(hosts.filter((host) => !isLoopback(host))).size;
    const shards = fences.filter(({ owner }) => owner !== null && boots.has(owner.boot)).length;
    return { key, machines, size: group.length, shards };
  });
  groups.sort((a, b) => b.machines - a.machines || b.size - a.size || b.shards - a.shards);
  return groups[0]?.key;
}
