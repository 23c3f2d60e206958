/**
 * ControlBounds: the bounds that Celery's remote control has instead of quotas.
 *
 * Intuition: each kind has its own, so that many revocations don't stop commands. They hold in each queue, and also
 * wherever a quota or a key's limit would have, because anyone can invent further queues.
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

const ALL = "*";

export type ControlJob = Pick<JobSpec, "queue" | "namespaces" | "limits">;

interface Load {
  readonly waiting: number;
  readonly bytes: number;
}

const NONE: Load = { waiting: 0, bytes: 0 };

/** The counts of one node. Like `QuotaCounter`, it adds the jobs that it has accepted since a count began. */
export class ControlBounds {
  /** By kind and scope. */
  #loads = new Map<string, Load>();
  /** By queue. */
  #since = new Map<string, Load>();

  /** `withQuota`: the namespaces that have a storage quota. */
  constructor(private readonly withQuota: readonly string[]) {}

  begin(): void {
    this.#since = new Map();
  }

  counted(tallies: ReadonlyMap<string, number>): void {
    this.#loads = new Map();
    for (const [tally, count] of tallies) {
      const of = parseControlTally(tally);
      if (of === undefined) continue;
      const waiting = of.state === "scheduled" || of.state === "pending" ? count : 0;
      this.#count(of.queue, { waiting, bytes: count * of.bytesEach });
    }
    for (const [queue, load] of this.#since) this.#count(queue, load);
  }

  /** Accepts the job, or returns the bound that it exceeds. */
  take(job: ControlJob, bytes: number): { quota: "waiting" | "storage"; detail: string } | null {
    const kind = kindOf(job.queue);
    for (const scope of this.#scopesOf(job)) {
      const load = this.#loads.get(`${kind} ${scope}`) ?? NONE;
      const place = scope === ALL ? "all queues together" : scope;
      if (load.waiting >= CONTROL_WAITING_MAX) {
        const detail = `Celery's remote control is limited to ${CONTROL_WAITING_MAX} waiting ` +
          `${kind} in ${place}: send fewer, and resume the queue ${job.queue} if it is paused`;
        return { quota: "waiting", detail };
      }
      if (load.bytes + bytes > CONTROL_MIB_MAX * 2 ** 20) {
        const detail = `Celery's remote control is limited to ${CONTROL_MIB_MAX} MiB of ${kind} ` +
          `in ${place}: wait until some have expired, or purge the queue ${job.queue}`;
        return { quota: "storage", detail };
      }
    }
    this.add(job.queue, { waiting: 1, bytes });
    return null;
  }

  add(queue: string, load: Load): void {
    addTo(this.#since, queue, load);
    this.#count(queue, load);
  }

  #scopesOf({ queue, namespaces, limits }: ControlJob): string[] {
    const ofKey = namespaces ?? (limits === undefined ? [] : [ALL]);
    const wider = [...ofKey, ...this.withQuota];
    return [queue, ...wider.filter((one) => one === ALL || covers([one], queue))];
  }

  #count(queue: string, load: Load): void {
    const kind = kindOf(queue);
    for (const scope of [ALL, ...namespacesOver(queue)]) {
      addTo(this.#loads, `${kind} ${scope}`, load);
    }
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
