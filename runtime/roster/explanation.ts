/**
 * Explanation: why a process takes no part, and which setting helps.
 * @module
 */
import type { NodeName } from "../ids.ts";
import { REFUSAL_KEPT_MS, SESSION_RENEW_MS } from "../limits.ts";
import { isLoopback, parseAddress } from "../transport/address.ts";
import { PREVIOUS_RELEASE } from "../version_order.ts";
import { isTooOld, oldMembersText, oldNodeText } from "./old_nodes.ts";
import type { Exclusion } from "./roster.ts";
import {
  type Contact,
  keysFit,
  type ListedNode,
  type Notes,
  type Slow,
  type StoreFault,
} from "./session_notes.ts";

const OTHER_ID = "give one of the two another name (--id), or remove node.id; on several " +
  "machines, also set node.peer";

const SLOW_WORK = ". Even so, it finishes its attempts, and does the work that no other node can";
const CHECK_PROCESSOR = "check its CPU limit, and whether its machine is overloaded or swaps";

const CHECK_MTU =
  "check the MTU of the network, VPN or overlay between them, and whether it loses packets";
const CHECK_NETWORK = "check its network, also for a wrong MTU, and the password in its store.url";
const CHECK_WRITES =
  "the store is read-only for it: its store.url must lead to the primary, as a user who may write, and the store must be able to save to its disk";

/** A pause of this length is named first, even a single one, ms. A process that has just begun has had no time for many. */
const PAUSE_MS_MIN = SESSION_RENEW_MS / 3;

/** For callers without a key, so without hosts and addresses. */
export function summaryOf(node: NodeName, { reason, by }: Exclusion): string {
  const names = by.map((one) => one.node).sort();
  if (reason === "replaced" && names.includes(node)) {
    return `another process was started as node ${node}; ${twinAdvice(by)}`;
  }
  const old = by.find(({ boot }) => isTooOld(boot));
  if (old !== undefined) {
    return `cluster: this node takes no part, because ${old.node} is older than ${PREVIOUS_RELEASE}`;
  }
  const why = {
    "joining": "it is joining",
    "unreachable": `it can't reach ${names.join(", ")}`,
    "key": "its cluster key is not the members'",
    "clock": "its clock is far from the store's",
    "store": "it can't reach the store",
    "slow": "it is far slower than the other nodes",
    "members-away": "it couldn't join the members, which are away now",
    "replaced": `it was replaced by ${names.join(", ")}`,
  }[reason];
  return `cluster: this node takes no part, because ${why}`;
}

/** Completes "the node takes no part: …". Only the node itself knows that its store `isReadOnly`. */
export function explain(
  one: ListedNode,
  { reason, by }: Exclusion,
  { isReadOnly = false } = {},
): string {
  if (reason === "store" && isReadOnly) return CHECK_WRITES;
  const names = by.map(titleOf).sort().join(", ");
  if (isTooOld(one.boot)) return oldNodeText(one.boot);
  const old = by.filter(({ boot }) => isTooOld(boot));
  if (old.length > 0) return oldMembersText(old);
  if (one.notes === undefined) {
    return `it can't reach ${names}, and keeps its shards even so: stop it`;
  }
  switch (reason) {
    case "joining":
      return "it is joining";
    case "key":
    case "unreachable":
      return mismatchOf(one, by, names) ?? smallOnlyOf(one, by) ??
        `it can't reach ${names}, or couldn't lately: open ` +
          "node.peer's port between the machines in both directions, or correct node.advertise";
    case "clock":
      return `${skewText(one.notes?.skewMs ?? 0)}: synchronize it with NTP`;
    case "store":
      if (one.notes.storeError) return storeFaultText("commits", one.notes.storeError);
      return one.notes.storeFault
        ? withPauses(one.notes, storeFaultText(one.notes.storeFault))
        : `it can't reach the store: ${
          withPauses(one.notes, CHECK_NETWORK)
        }; its log has the error`;
    case "slow":
      return `it is far slower than ${names}, or was lately${
        one.notes.slow ? `: ${slowText(one.notes.slow)}` : ""
      }${one.isStandby ? "" : SLOW_WORK}`;
    case "members-away":
      return "it couldn't join the store's members, which may be restarting; it takes over if " +
        `they stay away, within ${REFUSAL_KEPT_MS / 60_000} minutes`;
    case "replaced":
      return by.some(({ node }) => node === one.node)
        ? `another process was started as node ${names}; if that is no deploy, ${
          twinAdvice([...by, one])
        }`
        : `it was replaced by ${names}; if that is no deploy, stop that side`;
  }
}

/** Names what a node has found out about an exclusion, which makes its explanation more exact; undefined: nothing. */
export function causeOf(one: ListedNode, { reason, by }: Exclusion): string | undefined {
  const notes = [one, ...by].map(({ notes }) => notes);
  if (reason === "store") return one.notes?.storeFault;
  if (reason === "replaced") return notes.some((said) => said?.whyAlone) ? "alone" : undefined;
  if (reason !== "unreachable") return undefined;
  return notes.some((said) => said?.addressFault)
    ? "address"
    : smallOnlyOf(one, by) && "small-only";
}

/** Why a node keeps away from a store that answers its renewals; undefined: its checks haven't told yet. */
export function storeFaultText(fault: StoreFault | undefined, error?: string): string {
  if (error !== undefined) {
    return "the store refuses its commits, or did lately, so compare the rights of its user in " +
      `store.url with the other nodes': ${error}`;
  }
  if (fault === undefined) return "calls to the store have failed, and the link isn't checked yet";
  return fault === "small-only"
    ? `only small messages pass between it and the store, or did lately: ${CHECK_MTU}`
    : "its commits get no answer from the store, or didn't lately, although its renewals do: " +
      "check the network, firewall and connection pooler between them; its log has the error";
}

/** See `Notes.addressFault`. Equal loopback addresses are on different machines, which has its own advice. */
export function sharedAddressFault(
  { peer }: Contact,
  others: readonly ListedNode[],
): string | undefined {
  const twins = others.filter((one) => one.peer === peer && peer !== "" && !isOnLoopback(one));
  if (twins.length === 0) return undefined;
  return `advertises the same address as ${
    twins.map(({ node }) => node).sort().join(", ")
  }: give ` +
    "each node an address or port of its own in node.advertise, one that leads to that node";
}

/** What helps two processes with one name. Another name doesn't, if one of them can join no cluster. */
function twinAdvice(twins: readonly ListedNode[]): string {
  const why = twins.find(({ notes }) => notes?.whyAlone)?.notes?.whyAlone;
  return why === undefined ? OTHER_ID : `note that one of the two joins no cluster, because ${why}`;
}

function smallOnlyOf(one: ListedNode, others: readonly ListedNode[]): string | undefined {
  const names = others.filter((other) =>
    one.notes?.smallOnly?.includes(other.boot) || other.notes?.smallOnly?.includes(one.boot)
  ).map(titleOf).sort().join(", ");
  if (names === "") return undefined;
  const text = `only small messages pass between it and ${names}, or did lately: ${CHECK_MTU}`;
  return withPauses(one.notes, text);
}

/** A process that stands still misses answers, however well its network works. So long pauses come before `network`. */
function withPauses(notes: Notes | undefined, network: string): string {
  const { usualMs = 0, worstMs = 0 } = notes?.delays?.pauses ?? {};
  const pauses = `its process stood still for up to ${worstMs} ms, so ${CHECK_PROCESSOR}`;
  if (worstMs >= PAUSE_MS_MIN) return `${pauses}; otherwise ${network}`;
  return usualMs === 0 ? network : `${network}; besides, ${pauses}`;
}

function slowText({ cause, ms, lostPercent, isSmallOnly }: Slow): string {
  if (isSmallOnly) {
    return `only small answers reach its workers or their load balancer: ${CHECK_MTU}`;
  }
  if (lostPercent !== undefined) {
    return `${lostPercent} % of its round trips to ${
      cause === "store"
        ? "the store"
        : cause === "workers"
        ? "its workers or their load balancer"
        : "other nodes"
    } ` +
      "were late, as when packets are lost; check its network for packet loss";
  }
  return {
    store: `the store took ${ms} ms to answer it; check its network for delay and packet loss`,
    outages:
      `it lost the store again and again, for ${ms} ms; check its network for packet loss and a wrong MTU`,
    pauses: `it stood still again and again, for ${ms} ms; ${CHECK_PROCESSOR}`,
    workers:
      `the workers' requests took ${ms} ms longer; check the network between it and the load balancer for delay and packet loss`,
    links:
      `another node took ${ms} ms to answer it; check the network between the nodes for delay and packet loss`,
  }[cause];
}

export function skewText(skewMs: number): string {
  const side = skewMs > 0 ? "ahead of" : "behind";
  return `its clock is ${Math.round(Math.abs(skewMs) / 1_000)} s ${side} the store's`;
}

/** Such as `a (10.0.0.1:7400)`. A loopback address doesn't tell where a node is. */
export function titleOf(one: ListedNode): string {
  const place = one.peer === "" || isOnLoopback(one) ? one.notes?.process || one.peer : one.peer;
  return place === "" ? one.node : `${one.node} (${place})`;
}

/** A setting that keeps the nodes apart. */
function mismatchOf(one: ListedNode, others: readonly ListedNode[], names: string): string | null {
  const used = `the store is used by ${names}`;
  if (one.peer === "") {
    const why = one.notes?.whyAlone ?? "it has no port for other nodes: set node.peer";
    return `${used}, but it joins no cluster, because ${why}`;
  }
  if (others.some(({ peer }) => peer === "")) {
    return `${used}, without an address for other nodes: restart that side with node.peer and ` +
      "security.curve";
  }
  const { key } = others.find((other) => !keysFit(one, other)) ?? {};
  if (key !== undefined) {
    const how = key === "" ? "without a" : one.key === "" ? "with a" : "with another";
    return `${used}, ${how} cluster key: check store.url, and give all nodes of a cluster the ` +
      "same file in security.curve.secretKeyFile";
  }
  const own = one.notes?.addressFault ?? sharedAddressFault(one, others);
  if (own !== undefined) return `it can't reach ${names}, and ${own}`;
  const other = others.find(({ notes }) => notes?.addressFault);
  if (other) return `it can't reach ${names}, and node ${other.node} ${other.notes?.addressFault}`;
  if (![one, ...others].some(isOnLoopback)) return null;
  return `${used}, but a loopback address can't be reached from another machine or container: on ` +
    'all nodes, set node.peer to "0.0.0.0:7400", and security.curve (orrery keygen creates the key)';
}

function isOnLoopback({ peer }: ListedNode): boolean {
  return isLoopback(parseAddress(peer)?.host ?? "");
}
