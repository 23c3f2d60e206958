/**
 * Session notes: what a node says of itself in its session's contact, `PEER KEY JSON`.
 *
 * A node that takes no part has no session of its own, so to the store and to all versions it is like one that has
 * ended. It shows itself by a standby session: under another name and instance id, and without an address.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import type { Claimant, Session } from "../store/port.ts";

/** How other nodes reach a node. */
export interface Contact {
  /** `host:port`; empty: it has no port for them. */
  readonly peer: string;
  /** A fingerprint of the cluster key that it listens with; empty: it has none. */
  readonly key: string;
  /** That of a further key which it accepts, while the cluster's key is being changed. */
  readonly secondKey?: string | undefined;
}

/** What doesn't change while a node runs. */
export interface Description {
  readonly roles: readonly string[];
  /** For people, such as `web1, pid 412`. */
  readonly process: string;
  /** Why it has no port for other nodes, and what to do about that. */
  readonly whyAlone?: string | undefined;
}

/** Times are by the store's clock, ms. */
export interface Notes extends Description {
  readonly isDraining: boolean;
  /** How far its clock is ahead of the store's. */
  readonly skewMs: number;
  /** That is too much, and has been for a while. */
  readonly hasWrongClock: boolean;
  /** When a member's right clock last kept it out. */
  readonly overruledMs?: number | undefined;
  /** The nodes that don't answer it at present, and those with which that has lasted (links.ts). */
  readonly silent: readonly InstanceId[];
  readonly unreachable: readonly InstanceId[];
  /** Those of them to which only small messages pass, or did lately (size_checks.ts); absent: none. */
  readonly smallOnly?: readonly InstanceId[] | undefined;
  /** Why others may not reach its address, in words that follow its name. Only while some link is in doubt. */
  readonly addressFault?: string | undefined;
  /** What fails although the store answers its renewals (store_checks_driver.ts). */
  readonly storeFault?: StoreFault | undefined;
  /** The store's error, if it refuses the commits. */
  readonly storeError?: string | undefined;
  /** Absent before 0.7.0. */
  readonly delays?: Delays | undefined;
  /** It is far slower than its peers, or was lately (slowness.ts). */
  readonly slow?: Slow | undefined;
  /** A peer has stored these notes for it. */
  readonly hasNoStore?: boolean | undefined;
  /** Workers call it, do so over slow links, or have lately stopped; absent: it has none. */
  readonly workers?: "calling" | "slow" | "silent" | undefined;
  /** When it was first admitted; absent: never, or a cluster with another key has the store now. */
  readonly admittedMs?: number | undefined;
  readonly refusal?: Refusal | undefined;
  /** What the members need to know of its work, and no link may be left to tell them. */
  readonly work?: unknown;
}

export type StoreFault = "small-only" | "commits";

/** So many packets were lost in so many round trips, over the last seconds (packet_loss.ts). */
export interface Loss {
  readonly lost: number;
  readonly of: number;
}

/** Links to the store and to peers that have lost nothing are left out. */
export interface Losses {
  readonly store?: Loss | undefined;
  readonly links?: Readonly<Record<InstanceId, Loss>> | undefined;
  /** Of the requests of workers that also use other nodes; absent: it has had none. */
  readonly workers?: Loss | undefined;
  /** So many answers were lost on the way to workers that get large ones from other nodes; absent: none. */
  readonly answers?: number | undefined;
  /** So many of each link's may have been the node's own pauses and large jobs instead; absent: none. */
  readonly excused?: number | undefined;
}

/** Over the last seconds. */
export interface Delay {
  readonly usualMs: number;
  readonly worstMs: number;
}

/** What holds a node up. */
export interface Delays {
  /** Round trips to the store. */
  readonly store: Delay;
  /** Times in which its process didn't run, or was busy with one thing. */
  readonly pauses: Delay;
  /** Times without an answer from the store. */
  readonly outages: Delay;
  /** Round trips to those peers that have been slow to answer. */
  readonly links: Readonly<Record<InstanceId, Delay>>;
  /** Round trips of the workers' requests. */
  readonly workers: Delay;
  /** The share of a core that it uses. */
  readonly busy: number;
  /** Absent before 0.10.0. */
  readonly losses?: Losses | undefined;
}

export interface Slow {
  readonly cause: Exclude<keyof Delays, "busy" | "losses">;
  /** The usual delay when it was found slow. */
  readonly ms: number;
  /** Present if the link loses packets: the share of its round trips that did. */
  readonly lostPercent?: number | undefined;
  /** Its large answers don't reach the workers. */
  readonly isSmallOnly?: true | undefined;
}

/** The members that a node couldn't join. It leaves them the store for a while after they have gone. */
export interface Refusal {
  readonly key: string;
  /** When it last saw one of them. */
  readonly seenMs: number;
  /** Their name, if they were a lone node without a key. */
  readonly lone?: NodeName | undefined;
}

/** A process on the store. */
export interface ListedNode extends Claimant, Contact {
  readonly leaseUntilMs: number;
  readonly isStandby: boolean;
  /** Undefined: it has written none that can be read. */
  readonly notes: Notes | undefined;
}

/** One that notes its delays. */
export type Measured = ListedNode & { readonly notes: { readonly delays: Delays } };

export function isMeasured(one: ListedNode): one is Measured {
  return one.notes?.delays !== undefined;
}

/** No id of a node or instance has it. */
const STANDBY_MARK = "~";

/** It has no session, so a renewal that doesn't open one only tells the store's time. */
export const NOBODY: Claimant = standbyOf({
  node: "nobody" as NodeName,
  boot: "nobody" as InstanceId,
});

export function standbyOf({ node, boot }: Claimant): Claimant {
  const marked = STANDBY_MARK + boot;
  return { node: node + marked as NodeName, boot: marked as InstanceId };
}

export function isStandby({ boot }: Session): boolean {
  return boot.startsWith(STANDBY_MARK);
}

export function contactText({ peer, key, secondKey, notes, isStandby }: ListedNode): string {
  return `${isStandby ? "" : peer} ${key} ${JSON.stringify({ peer, secondKey, notes })}`;
}

export function listedNodeOf(session: Session): ListedNode {
  const { node, boot, leaseUntilMs, contact = "" } = session;
  const [, peer = "", key = "", json] = /^(\S*) (\S*)(?: (.+))?$/s.exec(contact) ?? [];
  const said = { peer, key, notes: undefined, ...parsed(json), leaseUntilMs };
  if (!isStandby(session)) return { ...said, node, boot, isStandby: false };
  const name = node.slice(0, -boot.length) as NodeName;
  return { ...said, node: name, boot: boot.slice(1) as InstanceId, isStandby: true };
}

/** Tells whether each accepts the key that the other listens with. */
export function keysFit(one: Contact, other: Contact): boolean {
  return one.key === other.key || one.key === other.secondKey && other.key === one.secondKey;
}

/** Notes that can't be read count as none: one damaged session must not stop every node. */
function parsed(json = "{}"): Partial<ListedNode> {
  try {
    const said: ListedNode = JSON.parse(json);
    const { roles, silent, unreachable } = said.notes ?? {};
    return [roles, silent, unreachable].every(Array.isArray) ? said : {};
  } catch {
    return {};
  }
}
