/**
 * Admission: turns calls of `orrery.submit` into jobs, by the rules of `POST /job`.
 *
 * Intuition: the caller's transaction is over, so there is nobody to answer. What the API would refuse becomes a failed
 * job with the reason as its error: it is listed with the other failures, and can be retried or dismissed.
 *
 * Invariants: sql.Q1. A row becomes one job, waiting or failed, in the commit that takes it (store.I1); or none, if it
 * repeats an idempotency key or is an item for a list. sql.Q2. Nothing in a row keeps later rows from being admitted. sql.Q3. No job, failed or
 * not, is created outside the namespaces of the row's role.
 * @module
 */
import { RELAYED_KEPT_MIN_MS, relayJob } from "../../actors/job/submitting/relay.ts";
import { callOrderOf } from "../../actors/job/call_order.ts";
import { isItem } from "../../actors/job/collect/list.ts";
import { receiptIdOfOwn } from "../../actors/job/collect/receipts_driver.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobDefaults } from "../../gateway/jobs/job_request.ts";
import { allOf, insertRefused, type RefusalDeps, refusedSpec } from "./refusal.ts";
import { readSqlRow, refusalIdsOf, type SqlSubmission } from "./sql_submission.ts";
import { submissionProblem } from "../../gateway/jobs/submit/submission_parser.ts";
import { Fault } from "../../runtime/fault.ts";
import { type ActorId, isActorId } from "../../runtime/ids.ts";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import type { Submission, SubmitOutcome } from "../../services/jobs/service.ts";
import type { Receipts } from "../../services/jobs/submit/receipts.ts";
import { Refused } from "../../services/refused.ts";

/** What admission needs of the node. */
export interface AdmissionDeps extends RefusalDeps {
  readonly submit: (submission: Submission) => Promise<SubmitOutcome>;
  readonly defaults: JobDefaults;
  readonly receipts: Pick<Receipts, "tell">;
}

/** One per node. */
export class Admission {
  readonly #reader = crypto.randomUUID();
  #queueOneCalls = 0;
  /** Of the items that only their rows can repeat. */
  readonly #receipts = new WeakMap<InboxRow, ActorId>();

  constructor(private readonly deps: AdmissionDeps) {}

  /**
   * Admits rows of the store's inbox, in their order. Returns the numbers of those that may still be there, and can be
   * deleted. Rejects if one must be tried again.
   */
  async admit(rows: readonly InboxRow[]): Promise<number[]> {
    const all = rows.map((row) => this.#read(row));
    for (const one of all) {
      if (one.kind !== "job" || !one.isOnlyOfRow || !isItem(one.spec)) continue;
      this.#receipts.set(one.row, receiptIdOfOwn(one.spec, one.id));
    }
    const made = await allOf(
      all.map((one) => one.row.taken ? this.#repeat(one, one.row.n) : this.#admit(one, one.row.n)),
    );
    return all.filter(({ spec }, at) => !made[at] || spec.concurrencyKey !== null)
      .map(({ row }) => row.n);
  }

  /** These admitted rows are no longer in the inbox. */
  discarded(rows: readonly InboxRow[]): Promise<void> {
    const ids = rows.flatMap((row) => this.#receipts.get(row) ?? []);
    return this.deps.receipts.tell(ids, { kind: "sender-ended" });
  }

  /**
   * Admits rows that came from another store at `sinceMs`. There is no row to delete, so as with relays, a repetition
   * recognises the jobs, which are kept long enough for that.
   */
  async admitCarried(rows: readonly InboxRow[], sinceMs: number): Promise<void> {
    const all = rows.map((row) => keptLonger(this.#read(row)));
    const known = await allOf(all.map(async ({ row: { id }, spec }) => {
      const job = isActorId(id) ? ownJob(await this.deps.system.read(id), {}) : undefined;
      return job !== undefined && job.createdAtMs >= sinceMs &&
        job.spec.submitter === spec.submitter && job.spec.payload === refusedSpec(spec).payload;
    }));
    await allOf(all.map((one, at) => known[at] ? this.#repeat(one) : this.#admit(one)));
  }

  /** Has a job that exists take its place in its ordered key, before the jobs of later rows do. Inserts none. */
  async #repeat(submission: SqlSubmission, receipt?: number): Promise<false> {
    if (submission.kind === "refused" || isItem(submission.spec)) return false;
    // Only its row keeps a relay that has ended from being made again.
    if (submission.kind === "unique" && receipt === undefined) return false;
    const naming = { kind: "own", id: submission.id } as const;
    await this.#submit(submission.kind === "job" ? { ...submission, naming } : submission, receipt)
      .catch((error) => {
        if (isPassing(error)) throw error;
      });
    return false;
  }

  #read(row: InboxRow): SqlSubmission {
    return readSqlRow(row, { defaults: this.deps.defaults, nowMs: this.deps.clock.wallMs() });
  }

  /** Tells whether it has inserted a job. */
  async #admit(submission: SqlSubmission, receipt?: number): Promise<boolean> {
    if (submission.kind === "refused") {
      return await this.#refuse(submission, submission.why, receipt);
    }
    try {
      const outcome = await this.#submit(submission, receipt);
      // An item doesn't take its row, but has a receipt until the row is deleted.
      if ("record" in outcome) return outcome.kind === "accepted" && !isItem(submission.spec);
      if (submission.kind === "unique") return false;
      // Also when another node has taken the row: then no failed job is inserted either (store.I1).
      const { more, detail } = submissionProblem(outcome);
      const why = more.errors?.map(({ path, message }) => `${path}: ${message}`).join("; ");
      return await this.#refuse(submission, why ?? detail, receipt);
    } catch (error) {
      if (isPassing(error)) throw error;
      return await this.#refuse(submission, (error as Error).message, receipt); // (sql.Q2)
    }
  }

  #submit(submission: Exclude<SqlSubmission, { kind: "refused" }>, receipt: number | undefined) {
    const { submit, clock } = this.deps;
    const taking = receipt === undefined ? {} : { receipt };
    if (submission.kind === "job") {
      return submit({ spec: submission.spec, naming: { ...submission.naming, ...taking } });
    }
    // A key's job is created by the owner of the key's shard, so a relay takes the row's place until then.
    const { spec, id, gate, relayId } = submission;
    const place = gate.mode === "unique" && gate.onConflict === "queue-one" &&
      { callOrder: callOrderOf(this.#reader, ++this.#queueOneCalls) };
    const relay = relayJob({ ...spec, ...place }, { id, gate, nowMs: clock.wallMs() });
    return submit({ spec: relay, naming: { kind: "own", id: relayId, ...taking } });
  }

  /** Inserts a failed job: under the id that the caller was given, if that is free. */
  #refuse(
    { row, spec }: SqlSubmission,
    why: string,
    receipt: number | undefined,
  ): Promise<boolean> {
    return insertRefused(this.deps, { spec, why, ids: refusalIdsOf(row), receipt });
  }
}

/** Tells whether the same submission may succeed in a moment. */
function isPassing(error: unknown): boolean {
  return error instanceof Fault ? error.code !== "corrupt" : error instanceof Refused &&
    error.reason === "busy";
}

function keptLonger(submission: SqlSubmission): SqlSubmission {
  const { completedMs, failedMs } = submission.spec.retention;
  const retention: JobSpec["retention"] = {
    completedMs: Math.max(completedMs, RELAYED_KEPT_MIN_MS),
    failedMs: Math.max(failedMs, RELAYED_KEPT_MIN_MS),
  };
  return { ...submission, spec: { ...submission.spec, retention } };
}
