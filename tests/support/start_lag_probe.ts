/**
 * StartLagProbe: jobs due at times spread evenly over a period, and submitted in advance: the lag of each shows how
 * events in that period affected the cluster's jobs.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { shardOf } from "../../runtime/ids.ts";
import type { LedgerLine } from "./reconciliation.ts";
import type { Client } from "./client.ts";
import { type ClusterRig, type RigNode, SHARDS } from "./cluster_rig.ts";

/** One of these jobs, with its lag. */
export interface StartLag {
  readonly shard: number;
  readonly dueMs: number;
  /** How late its first attempt began, ms; Infinity: none did. */
  readonly lagMs: number;
}

/** The jobs to submit. */
export interface ProbeSpan {
  readonly prefix: string;
  /** By the wall clock. */
  readonly fromMs: number;
  readonly forMs: number;
  readonly everyMs: number;
  /** The jobs' ids, to choose their owner; absent: `prefix` and a number. */
  readonly ids?: readonly string[];
}

/** The jobs of one test. */
export class StartLagProbe {
  /** Due times by id, as `reconcileJobs` needs them. */
  readonly accepted = new Map<string, number>();
  /** A queue without other jobs. */
  readonly queue: string;
  readonly #job: { readonly payload: { readonly ms: number }; readonly delivery: string };

  /** Jobs that last for `ms`; `delivery` as the API has it, and a queue for each kind. */
  constructor({ delivery = "at-least-once", ms = 0 } = {}) {
    this.queue = `timely-${delivery}`;
    this.#job = { payload: { ms }, delivery };
  }

  /** Submits one job for every `everyMs` of the period. */
  async submit(client: Client, { prefix, fromMs, forMs, everyMs, ids }: ProbeSpan): Promise<void> {
    const jobs = Array.from({ length: Math.floor(forMs / everyMs) }, (_, at) => ({
      id: ids?.[at] ?? `${prefix}-${at}`,
      ...this.#job,
      name: "ledger",
      queue: this.queue,
      runAt: new Date(fromMs + at * everyMs).toISOString(),
    }));
    const { status, body } = await client.bulk(jobs);
    if (status !== 202 || body.accepted !== jobs.length) {
      throw new Error(`not accepted: ${status} ${JSON.stringify(body.errors)}`);
    }
    for (const { id, runAt } of jobs) this.accepted.set(id, Date.parse(runAt));
  }

  /** The same with jobs of `owner` alone: each at-most-once attempt takes a worker, so only those at risk are run. */
  async submitTo(rig: ClusterRig, owner: RigNode, span: ProbeSpan): Promise<void> {
    const ids = await rig.idsOf(owner, { prefix: span.prefix, count: span.forMs / span.everyMs });
    await this.submit(owner.client, { ...span, ids });
  }

  /** The jobs due in a span, in the order of their times. */
  lags(
    ledger: readonly LedgerLine[],
    [fromMs, toMs]: readonly [number, number] = [0, Infinity],
  ): StartLag[] {
    const first = firstStarts(ledger);
    return [...this.accepted]
      .filter(([, dueMs]) => dueMs >= fromMs && dueMs < toMs)
      .map(([id, dueMs]) => ({
        shard: shardOf(id as ActorId, SHARDS),
        dueMs,
        lagMs: (first.get(id) ?? Infinity) - dueMs,
      }))
      .sort((one, other) => one.dueMs - other.dueMs);
  }
}

/** When each job's handler was first called, by the wall clock. */
export function firstStarts(ledger: readonly LedgerLine[]): Map<string, number> {
  const first = new Map<string, number>();
  for (const { what, jobId, atMs } of ledger) {
    if (what === "start" && atMs < (first.get(jobId) ?? Infinity)) first.set(jobId, atMs);
  }
  return first;
}

/** The value that a `part` of `values` does not exceed; 0 without any. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((one, other) => one - other);
  return sorted[Math.max(0, Math.ceil(sorted.length * part) - 1)] ?? 0;
}

/** The lags as text. */
export function lagText(lagsMs: readonly number[]): string {
  const at = (part: number) => percentile(lagsMs, part);
  return `lag p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, max ${at(1)} ms of ${lagsMs.length}`;
}
