/**
 * MonitorDriver: looks, on one node, at what no actor tells: queues, nodes, the store, failing actors.
 *
 * Intuition: queues are watched by one node for all, whoever owns a certain shard; all else each node tells of itself
 * or of the others, and incidents know what they have heard. What is noticed here is told from memory: a crash loses
 * it, but a queue that is behind is seen again by the next watch. The store has a monitor of its own (outage/),
 * because incidents live in it.
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { Clock, Timer } from "../../../runtime/clock.ts";
import { isCancelledByDeadline } from "../../job/deadlines/cancel_time.ts";
import type { JobState } from "../../job/state.ts";
import { OWN_PREFIX } from "../../queue/namespaces.ts";
import { isOwnTraffic } from "../../queue/own_traffic.ts";
import type { AlertEvent, EndCounts } from "../event.ts";
import { type AlertRule, concerns } from "../rule.ts";
import { BacklogMonitor, type QueueDepths, type RuleEvent } from "./backlog_monitor.ts";
import { ConnectionMonitor, type ObservedConnection } from "./connection_monitor.ts";
import { type LapsedSession, NodeMonitor, type ObservedMember } from "./node_monitor.ts";

/** How often nodes are looked at and ended jobs are told, ms. */
export const CHECK_EVERY_MS = 1_000;
/** How often queues are looked at, ms: a look reads every tally. */
export const CHECK_QUEUES_EVERY_MS = 5_000;

/** What the driver needs of its node. */
export interface MonitorOptions {
  readonly clock: Clock;
  readonly rules: readonly AlertRule[];
  /** This process start, for ids of events. */
  readonly boot: string;
  readonly node: string;
  readonly members: () => readonly ObservedMember[];
  readonly lapsed: () => readonly LapsedSession[];
  readonly connections: () => readonly ObservedConnection[];
  /** True while this node is the one that watches the queues. */
  readonly monitorsQueues: () => boolean;
  /** For at least the wanted queues that have jobs: how many are due, and since when the oldest is. */
  readonly dueJobs: (
    query: { readonly nowMs: number; readonly isWanted: (queue: string) => boolean },
  ) => Promise<ReadonlyMap<string, { readonly count: number; readonly oldestMs: number }>>;
  readonly raise: (event: AlertEvent, only?: AlertRule) => void;
  readonly checkStore: () => void;
  readonly countEnds: (counts: EndCounts) => void;
}

/** The watch of one node. */
export class MonitorDriver {
  readonly #options: MonitorOptions;
  readonly #backlog: BacklogMonitor;
  readonly #nodes = new NodeMonitor();
  readonly #connections: ConnectionMonitor;
  #rules: readonly AlertRule[] = [];
  readonly #ends = new Map<string, { ok: number; failed: number }>();
  #wantsNodes = false;
  #ratesOf: readonly AlertRule[] = [];
  #checking = false;
  #nextQueuesMs = 0;
  #timer: Timer | undefined;

  constructor(options: MonitorOptions) {
    this.#options = options;
    this.#backlog = new BacklogMonitor(options.rules);
    this.#connections = new ConnectionMonitor(options.node);
    this.useRules(options.rules);
  }

  /** Goes by these rules from now on. */
  useRules(rules: readonly AlertRule[]): void {
    this.#rules = rules;
    this.#backlog.useRules(rules);
    this.#wantsNodes = rules.some(({ on }) => on.includes("node.lost"));
    this.#ratesOf = rules.filter(({ on }) => on.includes("failure-rate"));
  }

  /** Begins to look. */
  start(): void {
    this.#check();
  }

  /** Looks no more. Idempotent. */
  close(): void {
    this.#timer?.cancel();
  }

  /** A job came to its end here. */
  ended(job: JobState): void {
    const { state, spec } = job;
    if (this.#ratesOf.length === 0 || isOwnTraffic(spec)) return;
    if (state !== "completed" && state !== "failed" && !isCancelledByDeadline(job)) return;
    if (!this.#isRated(spec.queue)) return;
    const counts = this.#ends.get(spec.queue) ?? { ok: 0, failed: 0 };
    counts[state === "completed" ? "ok" : "failed"]++;
    this.#ends.set(spec.queue, counts);
  }

  /** An actor was set aside: it crashed on everything, or cannot be read. */
  quarantined({ actor, shard, error }: {
    readonly actor: string;
    readonly shard: number;
    readonly error: string;
  }): void {
    const { clock, boot, node, raise: notification } = this.#options;
    const nowMs = clock.wallMs();
    notification({
      id: `quarantine/${boot}/${actor}/${nowMs}`,
      kind: "shard.quarantined",
      status: "firing",
      subject: `shard ${shard}`,
      labels: { node },
      message: `${actor} in shard ${shard} is suspended for a while after an error: ${error}`,
      atMs: nowMs,
    });
  }

  #check(): void {
    const { clock, members, lapsed } = this.#options;
    this.#timer = clock.after(CHECK_EVERY_MS, () => this.#check());
    const nowMs = clock.wallMs();
    if (this.#wantsNodes) this.#raise(this.#nodes.check(members(), nowMs, lapsed()));
    this.#reportEnds();
    this.#options.checkStore();
    const connections = this.#options.connections();
    this.#raiseForRules(this.#connections.check(connections, { rules: this.#rules, nowMs }));
    if (!this.#backlog.needed || this.#checking || clock.monotonicMs() < this.#nextQueuesMs) return;
    if (!this.#options.monitorsQueues()) return this.#backlog.forget();
    this.#nextQueuesMs = clock.monotonicMs() + CHECK_QUEUES_EVERY_MS;
    this.#checking = true;
    this.#queues(nowMs)
      .then((seen) => this.#raiseForRules(this.#backlog.check(seen)), reportIfBug)
      .finally(() => this.#checking = false);
  }

  #raise(events: readonly AlertEvent[]): void {
    for (const event of events) this.#options.raise(event);
  }

  #raiseForRules(events: readonly RuleEvent[]): void {
    for (const { rule, event } of events) this.#options.raise(event, rule);
  }

  #reportEnds(): void {
    for (const [queue, counts] of this.#ends) this.#options.countEnds({ queue, ...counts });
    this.#ends.clear();
  }

  #isRated(queue: string): boolean {
    const about = { kind: "failure-rate", labels: { queue } } as const;
    return this.#ratesOf.some((rule) => concerns(rule, about));
  }

  async #queues(nowMs: number): Promise<QueueDepths> {
    const isWanted = (queue: string) =>
      !queue.startsWith(OWN_PREFIX) && this.#backlog.watches(queue);
    const due = [...await this.#options.dueJobs({ nowMs, isWanted })]
      .filter(([queue, { count, oldestMs }]) => isWanted(queue) && (count > 0 || oldestMs < nowMs));
    return {
      nowMs,
      depths: new Map(due.map(([queue, { count }]) => [queue, count])),
      dueSinceMs: new Map(due.map(([queue, { oldestMs }]) => [queue, oldestMs])),
    };
  }
}
