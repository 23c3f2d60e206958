/**
 * Advice: why a node is in no cluster with others that use its store, and which setting helps.
 * @module
 */
import { isLoopback, parseEndpoint } from "../../config/endpoint.ts";
import type { Contact, ListedNode } from "../../runtime/cluster/contacts.ts";

/** `strangers` have sessions, and no gossip comes from them. `own` is this node's contact, or why it has none. */
export function adviceOn(strangers: readonly ListedNode[], own: Contact | string): string[] {
  const sorted = strangers.toSorted((one, other) => one.node < other.node ? -1 : 1);
  return [...Map.groupBy(sorted, ({ contact }) => remedyFor(contact, own))].map(
    ([remedy, nodes]) => {
      const names = nodes.map(({ node, contact }) => contact ? `${node} (${contact.peer})` : node);
      return `The store is also used by ${names.join(", ")}, ${remedy}`;
    },
  );
}

function remedyFor(other: Contact | undefined, own: Contact | string): string {
  if (typeof own === "string") return `but this node joins no cluster, because ${own}`;
  if (other === undefined) {
    return "without an address for other nodes: restart that side with node.peer and " +
      "security.curve as here, or, if it is older than 0.5.0, give this node --seeds";
  }
  if (other.key !== own.key) {
    const how = other.key === "" ? "without a" : own.key === "" ? "with a" : "with another";
    return `${how} cluster key: give all nodes the same file in security.curve.secretKeyFile`;
  }
  return [own, other].some(({ peer }) => isLoopback(parseEndpoint(peer)?.host ?? ""))
    ? "but a loopback address can't be reached from another machine or container: on all nodes, " +
      'set node.peer to "0.0.0.0:7400", and security.curve (orrery keygen creates the key)'
    : `but no answer reaches this node (${own.peer}): open these ports between the machines, or ` +
      "correct an address with node.advertise";
}
