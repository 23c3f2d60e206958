/**
 * ControlBounds: the bounds that Celery's remote control has instead of quotas.
 *
 * Intuition: each kind has its own, so that many revocations don't stop commands. They hold in each queue, and also
 * wherever a quota or a key's limit would have, because anyone can invent further queues. Where several
 * namespaces share a bound, the fullest of the others doesn't count, so that one alone can't stop them.
 * @module
 */
import { covers, namespacesOver } from "../../queue/namespaces.ts";
import { type ControlKind, controlKindOfQueue } from "../../queue/own_traffic.ts";
import type { JobSpec } from "../spec.ts";
import { parseControlTally } from "../stored/indexing.ts";

/** A command waits for 30 s at most and a reply for a minute, so this is far more than a thousand workers cause. */
const CONTROL_WAITING_MAX = 10_000;
/** Room for several times the 50,000 revocations that a Celery worker keeps. */
const CONTROL_MIB_MAX = 256;
/** For a key whose `handlers` lack `noop`, so that only its exemption lets it store anything. Some 20,000 revocations. */
const EXEMPTED_MIB_MAX = 16;
/** A full log of events. No tally has the size of a log, so their number is bounded instead. */
const EVENT_LOG_MIB = 4;
/** So that a few applications can share even the smallest quota. */
const EVENT_LOGS_MIN = 4;

const ALL = "*";

export type ControlJob = Pick<JobSpec, "queue" | "namespaces" | "limits">;

interface Load {
  /** Logs of events count in any state, because they keep their lines. */
  readonly waiting: number;
  readonly bytes: number;
}

interface Excess {
  readonly quota: "waiting" | "storage";
  readonly detail: string;
}

const NONE: Load = { waiting: 0, bytes: 0 };

/** The counts of one node. Like `QuotaCounter`, it adds the jobs that it has accepted since a count began. */
export class ControlBounds {
  /** By kind and scope. */
  #loads = new Map<ControlKind, Map<string, Load>>();
  /** By queue. */
  #since = new Map<string, Load>();

  /** `quotas`: the storage quotas in MiB, by namespace. */
  constructor(private readonly quotas: ReadonlyMap<string, number>) {}

  begin(): void {
    this.#since = new Map();
  }

  counted(tallies: ReadonlyMap<string, number>): void {
    this.#loads = new Map();
    for (const [tally, count] of tallies) {
      const of = parseControlTally(tally);
      if (of === undefined) continue;
      const waits = of.state === "scheduled" || of.state === "pending";
      const waiting = waits || kindOf(of.queue) === "events" ? count : 0;
      this.#count(of.queue, { waiting, bytes: count * of.bytesEach });
    }
    for (const [queue, load] of this.#since) this.#count(queue, load);
  }

  /** Accepts the job, or returns the bound that it exceeds. */
  take(job: ControlJob, bytes: number): Excess | null {
    for (const scope of this.#scopesOf(job)) {
      const excess = this.#excessIn(scope, { job, bytes });
      if (excess !== null) return excess;
    }
    this.add(job.queue, { waiting: 1, bytes });
    return null;
  }

  add(queue: string, load: Load): void {
    addTo(this.#since, queue, load);
    this.#count(queue, load);
  }

  #excessIn(scope: string, { job, bytes }: { job: ControlJob; bytes: number }): Excess | null {
    const { queue, limits } = job;
    const [kind, load] = [kindOf(queue), this.#loadFor(job, scope)];
    const ofKey = limits?.handlers?.includes("noop") === false ? EXEMPTED_MIB_MAX : CONTROL_MIB_MAX;
    const mib = Math.min(ofKey, this.quotas.get(scope) ?? Infinity);
    const logs = Math.max(EVENT_LOGS_MIN, Math.floor(mib / EVENT_LOG_MIB));
    const limitedTo = (bound: string) =>
      `Celery's remote control is limited to ${bound} in ` +
      (scope === ALL ? "all queues together" : scope);
    if (kind === "events" && load.waiting >= logs) {
      const detail = `${limitedTo(`${logs} logs of events`)}: purge those that no receiver reads`;
      return { quota: "storage", detail };
    }
    if (load.waiting >= CONTROL_WAITING_MAX) {
      const detail = `${limitedTo(`${CONTROL_WAITING_MAX} waiting ${kind}`)}: send fewer, and ` +
        `resume the queue ${queue} if it is paused`;
      return { quota: "waiting", detail };
    }
    if (load.bytes + bytes <= mib * 2 ** 20) return null;
    const detail = `${limitedTo(`${mib} MiB of ${kind}`)}: wait until some have expired, or ` +
      `purge the queue ${queue}`;
    return { quota: "storage", detail };
  }

  /** What counts against this job in that scope. */
  #loadFor({ queue, namespaces }: ControlJob, scope: string): Load {
    const ofKind = this.#loads.get(kindOf(queue));
    const all = ofKind?.get(scope) ?? NONE;
    const isShared = scope === ALL ||
      scope !== queue && namespaces !== undefined && !covers(namespaces, scope);
    if (!isShared) return all;
    let [waiting, bytes] = [0, 0];
    for (const [other, load] of ofKind ?? []) {
      const isWithin = other !== ALL && (scope === ALL || covers([scope], other));
      if (!isWithin || covers([other], queue)) continue;
      [waiting, bytes] = [Math.max(waiting, load.waiting), Math.max(bytes, load.bytes)];
    }
    return { waiting: all.waiting - waiting, bytes: all.bytes - bytes };
  }

  #scopesOf({ queue, namespaces, limits }: ControlJob): string[] {
    const ofKey = namespaces ?? (limits === undefined ? [] : [ALL]);
    const wider = [...ofKey, ...this.quotas.keys()];
    return [queue, ...wider.filter((one) => one === ALL || covers([one], queue))];
  }

  #count(queue: string, load: Load): void {
    const kind = kindOf(queue);
    const ofKind = this.#loads.getOrInsertComputed(kind, () => new Map<string, Load>());
    for (const scope of [ALL, ...namespacesOver(queue)]) addTo(ofKind, scope, load);
  }
}

/** Only the queue of events can have another name. */
function kindOf(queue: string): ControlKind {
  return controlKindOfQueue(queue) ?? "events";
}

function addTo(loads: Map<string, Load>, key: string, { waiting, bytes }: Load): void {
  const sum = loads.get(key) ?? NONE;
  loads.set(key, { waiting: sum.waiting + waiting, bytes: sum.bytes + bytes });
}
