/**
 * Starts: a job starts in time, and after its start was committed.
 * @module
 */
import { isHeld } from "../../actors/job/failure/hold.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import type { SimEvent } from "../record/events.ts";
import type { Ledger } from "../record/ledger.ts";
import type { Checker } from "./checker.ts";

/** Promise promise.P4. */
export const noEarlyStart: Checker = {
  name: "no-early-start",
  proves:
    "no start is committed more than the arming span ahead of its time, no handler called before it (promise.P4)",
  watch: ({ fail, ledger, wall }) => {
    // When each job was stored before its latest commit, which may carry several of its versions.
    const storedAtMs = new Map<string, number>();
    return {
      see: (event) => {
        if (event.kind === "moved" && event.before && event.before.atMs < event.after.atMs) {
          storedAtMs.set(event.id, event.before.atMs);
        }
        if (
          event.kind === "moved" && event.before && !event.before.job.running &&
          event.after.job.running
        ) {
          const { runAtMs, createdAtMs } = event.before.job;
          // The clock may have jumped back since the decision: it was right if the time had ever come.
          // A start in the commit that stores its job was decided before that commit.
          const decidedMs = event.before.atMs === event.after.atMs ? createdAtMs : 0;
          const latestMs = Math.max(
            decidedMs,
            wall.latestSince(storedAtMs.get(event.id) ?? event.before.atMs),
          );
          const earlyMs = runAtMs - ARM_AHEAD_MS - latestMs;
          if (earlyMs > 0) fail(event.id, `its start was committed ${earlyMs} ms too early`);
          if (event.after.job.running.startedAtMs < runAtMs) {
            fail(event.id, "recorded as started early");
          }
        } else if (event.kind === "begun") {
          const { jobId, token } = event.key;
          const start = startOf(ledger, event.key) ?? ledger.committed(jobId);
          const earlyMs = (start?.job.runAtMs ?? 0) - wall.nowMs();
          if (earlyMs > 0) fail(jobId, `${token} began ${earlyMs} ms before its time`);
        }
      },
    };
  },
};

/** Persist before effects; one order per start; promise promise.P6. */
export const startedAsCommitted: Checker = {
  name: "started-as-committed",
  proves:
    "an attempt is ordered once, begun once, and only while its start is the job's committed state (promise.P6)",
  watch: ({ fail, ledger, time, storeWall }) => {
    const robbed = new TakenOverShards(ledger);
    // A process whose session lapses also loses the attempts that it runs for other owners.
    const lapsedAtMs = new Map<string, number>();
    // One that owns no shard loses none, so only its session tells.
    const sessions = new Map<string, number>();
    return {
      see: (event) => {
        const victim = robbed.see(event);
        if (victim !== undefined) lapsedAtMs.set(victim, time.nowMs);
        if (event.kind === "session") sessions.set(event.boot, event.untilMs);
        for (const [boot, untilMs] of event.kind === "moved" ? sessions : []) {
          if (untilMs > 0 && untilMs <= storeWall.nowMs()) lapsedAtMs.set(boot, time.nowMs);
        }
        if (event.kind !== "ordered" && event.kind !== "begun") return;
        const { jobId, token, attempt } = keyOf(event);
        const running = ledger.committed(jobId)?.job.running;
        const committed = running?.token === token && running.number === attempt;
        const hasLapsed = () =>
          event.kind === "begun" && wasGivenUp(ledger, event.key) &&
          (lapsedAtMs.get(event.boot) ?? -1) >= (startOf(ledger, event.key)?.atMs ?? Infinity);
        if (!committed && !robbed.of(jobId, event.boot) && !hasLapsed()) {
          fail(
            jobId,
            `${token} was ${event.kind}, but ${running?.token ?? "no attempt"} is committed`,
          );
        }
        const file = ledger.jobHistory(jobId).attempts.get(token);
        const times = event.kind === "ordered" ? file?.orderedAtMs : file?.begunAtMs;
        if ((times?.length ?? 0) > 1) {
          fail(jobId, `${token} was ${event.kind} ${times?.length} times`);
        }
      },
    };
  },
};

/**
 * Processes that lost shards because their sessions had lapsed: they go on with attempts that others count as lost,
 * because they could not be notified in time; their reports are refused.
 */
export class TakenOverShards {
  readonly #owners = new Map<number, string>();
  readonly #robbed = new Set<string>();

  constructor(private readonly ledger: Ledger) {}

  /** Returns the process that loses a shard by this event, if any. */
  see(event: SimEvent): string | undefined {
    if (event.kind === "released") {
      if (this.#owners.get(event.shard) === event.boot) this.#owners.delete(event.shard);
    } else if (event.kind === "acquired") {
      const before = this.#owners.get(event.shard);
      this.#owners.set(event.shard, event.boot);
      if (before === undefined || before === event.boot) return;
      this.#robbed.add(`${before} ${event.shard}`);
      return before;
    }
  }

  /** True when that process may not know that others have had the job since. */
  of(jobId: string, boot: string): boolean {
    return this.#robbed.has(`${boot} ${this.ledger.committed(jobId)?.snapshot.shard}`);
  }
}

/** Promise promise.P6, from the client's side. */
export const cancelled: Checker = {
  name: "cancelled",
  proves:
    "a job whose cancellation was confirmed before it started never starts, unless it is retried (promise.P6)",
  watch: ({ fail, ledger }) => {
    const confirmed = new Map<string, number>();
    return {
      see: (event) => {
        if (event.kind === "inserted") confirmed.delete(event.id);
        if (event.kind === "commanded" && event.command === "cancel") {
          const { outcome, id } = event;
          if (outcome.kind !== "replied" || outcome.reply.kind !== "done") return;
          confirmed.set(id, outcome.snapshot.version);
        } else if (event.kind === "begun") {
          const { jobId } = event.key;
          const version = confirmed.get(jobId);
          if (version !== undefined && !retriedSince(ledger, { jobId, version })) {
            fail(jobId, `it began after its cancellation was confirmed at version ${version}`);
          }
        }
      },
    };
  },
};

/** Delays between attempts. */
export const backoff: Checker = {
  name: "backoff",
  proves: "a failed attempt is followed by the next no sooner and no later than its policy says",
  watch: ({ fail, ledger }) => ({
    see: (event) => {
      if (event.kind !== "moved" || event.after.job.state !== "retrying" || !event.before) return;
      const { before: { job: before }, after: { job }, id } = event;
      if (before.state !== "running") return;
      const { retry } = job.spec;
      const delayMs = job.runAtMs - (job.attempts.at(-1)?.finishedAtMs ?? 0);
      const outcome = ledger.jobHistory(id).attempts.get(before.running?.token ?? "")?.outcomes[0];
      const askedMs = outcome?.kind === "error" ? outcome.retryAfterMs : undefined;
      const failures = job.counted - (job.maxAttempts - retry.attempts);
      const growth = retry.backoff === "fixed" ? 1 : retry.factor ** (failures - 1);
      const nominalMs = Math.min(retry.baseMs * growth, retry.maxMs);
      const [leastMs, mostMs] = isHeld(job) ? [5_000, 300_000] : [
        askedMs ?? nominalMs * (1 - retry.jitter) - 1,
        askedMs ?? Math.min(nominalMs * (1 + retry.jitter), retry.maxMs) + 1,
      ];
      if (delayMs < leastMs || delayMs > mostMs) {
        fail(id, `${delayMs} ms until the next attempt, not ${leastMs} to ${mostMs}`);
      }
    },
  }),
};

function keyOf(event: Extract<SimEvent, { kind: "ordered" | "begun" }>) {
  return event.kind === "ordered" ? event.order.key : event.key;
}

function startOf(ledger: Ledger, key: { jobId: string; token: string }) {
  return ledger.jobs.get(key.jobId)?.commits.find(({ job }) => job.running?.token === key.token);
}

/** True: its job has recorded the attempt as lost or interrupted, so it knows that the handler may be called. */
function wasGivenUp(ledger: Ledger, { jobId, token }: { jobId: string; token: string }): boolean {
  const commits = ledger.jobs.get(jobId)?.commits ?? [];
  const last = commits.findLastIndex(({ job }) => job.running?.token === token);
  const [before, after] = [last, last + 1].map((at) => commits[at]?.job.attempts.at(-1));
  return after?.startedAtMs !== before?.startedAtMs &&
    (after?.outcome === "lost" || after?.outcome === "interrupted");
}

function retriedSince(ledger: Ledger, { jobId, version }: { jobId: string; version: number }) {
  const commits = ledger.jobs.get(jobId)?.commits ?? [];
  // A cancelled job may still store the results of its children.
  const next = commits.find(({ snapshot, job }) =>
    snapshot.version > version && job.state !== "cancelled"
  );
  return next?.job.state === "pending";
}
