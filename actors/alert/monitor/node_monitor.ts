/**
 * Nodes: which nodes were lost or take no part, and which are back, from one look at the members to the next.
 *
 * Intuition: every node sees it and tells it; the incident knows events again by their ids, which all give
 * alike. That a node is back is told of every one that comes, lost or not: whoever saw it go may be gone too.
 * A node that died without a witness is known by its lapsed session.
 * @module
 */
import type { AlertEvent } from "../event.ts";

/** Whoever sees a node go within this time sees the same, ms. */
const SEEN_TOGETHER_MS = 60_000;
/** The same for an exclusion, ms: no node returns and is excluded again within it. */
const EXCLUDED_TOGETHER_MS = 10_000;

/** After an outage of the store all sessions have lapsed: their nodes get this long to renew them, ms. */
const RENEWAL_AWAITED_MS = 5_000;

/** The session of a node that has neither renewed nor ended it. */
export interface LapsedSession {
  readonly node: string;
  readonly boot: string;
  readonly leaseUntilMs: number;
}

/** A member of the cluster. */
export interface ObservedMember {
  readonly name: string;
  readonly boot: string;
  readonly state: "alive" | "suspect" | "dead" | "left" | "draining";
  /** It runs, but takes no part. A stray process may have a member's name, so its subject is another. */
  readonly excluded?: {
    readonly subject: string;
    readonly message: string;
    /** The message gives the exact cause. If that is found only later, it is told then. */
    readonly hasCause?: boolean;
  };
}

/** What one node knows of the others. */
export class NodeMonitor {
  /** By process start, at the last look. */
  #known: ReadonlyMap<string, ObservedMember> = new Map();
  /** The excluded processes whose cause has been told. */
  readonly #explained = new Set<string>();
  /** When each process with a lapsed session counts as lost, ms; Infinity: there is nothing more to tell. */
  #lostAtMs = new Map<string, number>();

  /** What is to be told after a look at all members, this node included; none: it doesn't watch now. */
  check(
    members: readonly ObservedMember[],
    nowMs: number,
    lapsed: readonly LapsedSession[] = [],
  ): readonly AlertEvent[] {
    const before = this.#known;
    // A suspect is what it was before.
    const known = this.#known = new Map(
      members.map((one) => [one.boot, one.state === "suspect" && before.get(one.boot) || one]),
    );
    for (const boot of this.#explained) {
      if (known.get(boot)?.excluded === undefined) this.#explained.delete(boot);
    }
    const events: AlertEvent[] = [];
    for (const was of members.length === 0 ? [] : before.values()) {
      const { excluded, state } = known.get(was.boot) ?? {};
      if (was.excluded === undefined || was.excluded.subject === excluded?.subject) continue;
      // A member's alert goes on until it is back, or has left in order.
      const { subject } = was.excluded;
      if (subject === was.name && state !== "left") continue;
      const message = `node ${subject} has joined or ended`;
      events.push({
        ...eventOf(was, "resolved", nowMs),
        id: `node/${was.boot}/ended/${nowMs}`,
        subject,
        message,
      });
    }
    for (const one of known.values()) {
      const was = before.get(one.boot);
      const wasUp = was !== undefined && was.state !== "dead" && was.excluded === undefined;
      if (one.excluded !== undefined) {
        const { subject, message, hasCause } = one.excluded;
        const isNew = subject !== was?.excluded?.subject;
        if (!isNew && (!hasCause || this.#explained.has(one.boot))) continue;
        if (hasCause) this.#explained.add(one.boot);
        const what = isNew ? "excluded" : "explained";
        const id = `node/${one.boot}/${what}/${Math.floor(nowMs / EXCLUDED_TOGETHER_MS)}`;
        events.push({ ...eventOf(one, "firing", nowMs), id, subject, message });
      } else if (one.state === "dead" && wasUp) {
        const session = lapsed.find(({ boot }) => boot === one.boot);
        events.push(session ? this.#lost(session, nowMs) : eventOf(one, "firing", nowMs));
      } else if (one.state === "alive" && (!wasUp || was.state === "suspect")) {
        events.push(eventOf(one, "resolved", nowMs));
      }
    }
    return [...events, ...this.#checkSessions(lapsed, nowMs)];
  }

  #checkSessions(lapsed: readonly LapsedSession[], nowMs: number): AlertEvent[] {
    const members = [...this.#known.values()];
    const lostAtMs = ({ node, boot }: LapsedSession): number => {
      const earlierMs = this.#lostAtMs.get(boot);
      if (earlierMs === Infinity || this.#known.get(boot)?.state === "left") return Infinity;
      const mayLive = members.length === 0 ||
        members.some(({ name, state }) => name === node && state !== "dead" && state !== "left");
      return mayLive || earlierMs === undefined ? nowMs + RENEWAL_AWAITED_MS : earlierMs;
    };
    this.#lostAtMs = new Map(lapsed.map((one) => [one.boot, lostAtMs(one)]));
    return lapsed.filter(({ boot }) => this.#lostAtMs.get(boot)! <= nowMs).map((one) =>
      this.#lost(one, nowMs)
    );
  }

  /** Its id goes by the lease, so that a node that starts minutes later gives the same. */
  #lost({ node, boot, leaseUntilMs }: LapsedSession, nowMs: number): AlertEvent {
    this.#lostAtMs.set(boot, Infinity);
    return { ...eventOf({ name: node, boot }, "firing", leaseUntilMs), atMs: nowMs };
  }
}

function eventOf(
  { name, boot }: { readonly name: string; readonly boot: string },
  status: AlertEvent["status"],
  nowMs: number,
): AlertEvent {
  // All who see a node go see it within a moment; one that comes back may go again.
  const moment = status === "firing" ? Math.floor(nowMs / SEEN_TOGETHER_MS) : nowMs;
  return {
    id: `node/${boot}/${status}/${moment}`,
    kind: "node.lost",
    status,
    ...(status === "firing" && { lasts: true }),
    subject: name,
    labels: { node: name },
    message: status === "firing" ? `node ${name} is down` : `node ${name} is up`,
    atMs: nowMs,
  };
}
