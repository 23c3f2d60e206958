/**
 * OrderedSubmissions: submits the jobs of ordered keys, which take their places in the order of the calls.
 *
 * Intuition: the submissions of a key go in rounds, one at a time. A round stores its jobs as held, and then has them
 * join the key together. Before that it stores an outbox entry, which has them join later if this node dies in between.
 * A repeated submission joins again with the ticket of the stored job, and only a job's first place counts.
 * Items wait in the same line, and those that follow one another go to their collector together. So does the relay of a
 * call from SQL, which reserves the place of its job.
 *
 * Invariants: submit.OS1. A submission is answered only when its job has a place. submit.OS2. When one fails, those
 * behind it fail too, so that they can be repeated in their order.
 * Not here: the order itself (actors/order/), that entry (late_joins.ts).
 * @module
 */
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import { isItem, type OpenSpec } from "../../../actors/job/collect/list.ts";
import { listKeyHash } from "../../../actors/job/collect/receipts_driver.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { type RelayTask, relayTaskOf, withOrder } from "../../../actors/job/submitting/relay.ts";
import { joinKey } from "../../../actors/order/join_driver.ts";
import { ticketOf } from "../../../actors/order/ids.ts";
import type { Place, Reservation } from "../../../actors/order/page.ts";
import { reservationOf } from "../../../actors/order/reservations.ts";
import { isTooEarlyForPlace, keyIdOf } from "../../../actors/order/turns.ts";
import { Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId, isActorId } from "../../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../../runtime/limits.ts";
import { UnreadableRecord } from "../../../runtime/unreadable.ts";
import { Refused } from "../../refused.ts";
import type { JobNaming, Submission, SubmitAnswer, SubmitOutcome } from "../service.ts";
import { Collector } from "./collector.ts";
import { LateJoins } from "./late_joins.ts";
import { keepsOrder } from "./list_order.ts";
import { layer, type SubmitAll, submitOne } from "./lists.ts";
import type { SubmissionDeps } from "./needs.ts";
import { namedId, UnorderedSubmissions } from "./submission.ts";

/** The jobs of one round: as many as one commit of an actor can have join. */
const ROUND_JOBS_MAX = ATOMIC_INSERTS_MAX;

/** A submission that waits for its round. */
interface Request {
  readonly deps: SubmissionDeps;
  readonly spec: JobSpec;
  readonly naming: JobNaming;
  /** It is a relay, which reserves this place. */
  readonly reserves: Reservation | undefined;
  readonly answer: PromiseWithResolvers<SubmitOutcome>;
}

/** A job that is stored, and the place that it still has to take. */
interface StoredJob {
  readonly outcome: SubmitOutcome;
  readonly place: Place | undefined;
}

/** The way in for all submissions. It holds nothing for a key without submissions under way. */
export class OrderedSubmissions {
  readonly #waiting = new Map<ActorId, Request[]>();
  /** Keys that failed a moment ago: calls that were on their way here are behind the failure, too. */
  readonly #failures = new Map<ActorId, Error>();
  readonly #lateJoins = new LateJoins();
  readonly #collector = new Collector();
  #rounds = 0;

  /** As `JobService.submitAll`; a job of an ordered key also takes its place (submit.OS1). */
  submitAll(
    deps: SubmissionDeps,
    submissions: readonly Submission[],
    answer: SubmitAnswer,
  ): void {
    const step = (submission: Submission) => {
      const { spec } = submission;
      if (keepsOrder(deps, spec)) return this.#enqueue(deps, submission, { key: keyIdOf(spec) });
      const task = relayTaskOf(spec);
      if (task && submission.naming.kind === "own" && keepsOrder(deps, task.spec)) {
        const reserves = reservationOf(actorId(submission.naming.id), task.id);
        return this.#enqueue(deps, submission, { key: keyIdOf(task.spec), reserves });
      }
      return isItem(spec) ? this.#collector.submit(deps, spec, submission.naming) : submission;
    };
    const unordered: SubmitAll = (others, answer) =>
      new UnorderedSubmissions(deps).submitAll(others, answer);
    layer(step, unordered)(submissions, answer);
  }

  #enqueue(
    deps: SubmissionDeps,
    { spec, naming }: Submission,
    { key, reserves }: { readonly key: ActorId; readonly reserves?: Reservation },
  ): Promise<SubmitOutcome> {
    if (this.#failures.has(key)) return Promise.reject(this.#failures.get(key));
    const request = {
      deps,
      spec,
      naming,
      reserves,
      answer: Promise.withResolvers<SubmitOutcome>(),
    };
    const waiting = this.#waiting.get(key);
    if (waiting !== undefined) waiting.push(request);
    else void this.#work(key, [request]);
    return request.answer.promise;
  }

  async #work(key: ActorId, waiting: Request[]): Promise<void> {
    const [{ deps: { clock } }] = waiting as [Request];
    this.#waiting.set(key, waiting);
    // Lets the submissions of this turn gather into one round.
    await Promise.resolve();
    try {
      while (waiting.length > 0) {
        const items = waiting.splice(0, leadingItemsOf(waiting));
        if (items.length > 0) await this.#collect(items);
        else await this.#round(key, waiting.splice(0, roundSize(waiting)));
      }
    } catch (error) {
      const refusal = error instanceof Refused ? error : earlierFailure("overloaded", error);
      for (const { answer } of waiting) answer.reject(refusal); // (submit.OS2)
      this.#failures.set(key, refusal);
      clock.after(0, () => this.#failures.delete(key));
    }
    this.#waiting.delete(key);
  }

  /** Answers these items of one list's key. Rejects if one of them has failed. */
  async #collect(items: readonly Request[]): Promise<void> {
    const results = await Promise.allSettled(items.map(({ deps, spec, naming, answer }) => {
      answer.resolve(this.#collector.submit(deps, spec as OpenSpec, naming));
      return answer.promise;
    }));
    const failure = results.find((one) => one.status === "rejected");
    if (failure !== undefined) throw failure.reason;
  }

  /** Answers all of `round`. Rejects if one of them has failed. */
  async #round(key: ActorId, round: readonly Request[]): Promise<void> {
    const [{ deps }] = round as [Request];
    let results: readonly PromiseSettledResult<StoredJob>[] = [];
    let end: ((haveAllJoined: boolean) => void) | undefined;
    let haveAllJoined = false;
    try {
      const nowMs = deps.clock.wallMs();
      const ids = round.map((request) => plannedId(request, nowMs));
      const ticket = ticketOf(`${nowMs} ${this.#rounds++} ${ids}`);
      const join = ids.flatMap((id, at): Place[] =>
        id === undefined ? [] : [round[at]!.reserves ?? [id, ticketFor(round[at]!, ticket)]]
      );
      const entry = await this.#lateJoins.store(deps, { key, join }, ticket);
      end = entry.end;
      results = await Promise.allSettled(storeAll(round, { key, ids, ticket, entry: entry.id }));
      const stored = untilFailure(results);
      await joinKey(deps, key, stored.flatMap(({ place }) => place === undefined ? [] : [place]));
      stored.forEach(({ outcome }, at) => round[at]!.answer.resolve(outcome));
      const rest = results.slice(stored.length);
      haveAllJoined = rest.every((one) =>
        one.status === "rejected" && one.reason instanceof Refused
      );
      if (rest[0]?.status === "rejected") throw rest[0].reason;
    } catch (error) {
      // Those that are answered already stay so. A stored job without a place has an unknown outcome.
      round.forEach(({ answer }, at) => {
        const result = results[at];
        if (result?.status === "rejected") answer.reject(result.reason);
        else if (result === undefined || error instanceof UnreadableRecord) answer.reject(error);
        else answer.reject(earlierFailure("timeout", error));
      });
      throw error;
    } finally {
      end?.(haveAllJoined);
    }
  }
}

/** How many of the first submissions are items that may share a list. */
function leadingItemsOf(waiting: readonly Request[]): number {
  const listOf = ({ spec }: Request) => isItem(spec) ? listKeyHash(spec) : undefined;
  const list = listOf(waiting[0]!);
  if (list === undefined) return 0;
  const end = waiting.findIndex((request) => listOf(request) !== list);
  return end < 0 ? waiting.length : end;
}

/** A job with a unique key joins as soon as that key creates it, so it has a round of its own. Items have theirs, too. */
function roundSize(waiting: readonly Request[]): number {
  const end = waiting.slice(0, ROUND_JOBS_MAX).findIndex(({ spec, naming }) =>
    naming.kind === "gated" || isItem(spec)
  );
  return end < 0 ? ROUND_JOBS_MAX : Math.max(end, 1);
}

function plannedId({ deps, naming }: Request, nowMs: number): ActorId | undefined {
  const id = naming.kind === "gated" ? naming.id : namedId(naming) ?? deps.ids.next(nowMs);
  return id !== undefined && isActorId(id) ? id : undefined;
}

function ticketFor({ deps: { reserved } }: Request, ofRound: string): string {
  return reserved?.place[1] ?? ofRound;
}

/** Stores the jobs side by side. But each waits until the quotas have let in those before it (submit.OS2). */
function storeAll(
  round: readonly Request[],
  { key, ids, ticket, entry }: {
    readonly key: ActorId;
    readonly entry: ActorId;
    readonly ids: readonly (ActorId | undefined)[];
    readonly ticket: string;
  },
): Promise<StoredJob>[] {
  let earlier: Promise<unknown> = Promise.resolve();
  return round.map((request, at) => {
    const inserting = Promise.withResolvers<void>();
    const how = {
      key,
      id: ids[at],
      ticket: ticketFor(request, ticket),
      onInsert: inserting.resolve,
    };
    const stored = earlier.then(() =>
      request.reserves
        ? storeRelay(request, { place: request.reserves, after: entry })
        : store(request, how)
    );
    if (request.deps.quotas?.holds(request.spec) && at < round.length - 1) {
      earlier = Promise.race([inserting.promise, stored]);
    }
    return stored;
  });
}

async function store(
  { deps, spec, naming }: Request,
  { key, id, ticket, onInsert }: {
    readonly onInsert: () => void;
    readonly key: ActorId;
    readonly id: ActorId | undefined;
    readonly ticket: string;
  },
): Promise<StoredJob> {
  const ids = id === undefined || naming.kind === "gated" ? deps.ids : { next: () => id };
  const holding = new UnorderedSubmissions({ ...deps, ids }, { ticket, onInsert });
  const outcome = await submitOne(holding, { spec, naming });
  if (outcome.kind === "accepted" && id !== undefined) {
    const { job } = outcome.record;
    return { outcome, place: isTooEarlyForPlace(job, job.createdAtMs) ? undefined : [id, ticket] };
  }
  // The try that stored this job may have ended before it joined.
  const storedId = "record" in outcome ? outcome.record.id : outcome.id;
  if (!isActorId(storedId)) return { outcome, place: undefined };
  const found = await deps.system.read(storedId).catch((error) => {
    throw earlierFailure("timeout", error);
  });
  if (found?.kind !== JOB_KIND) return { outcome, place: undefined };
  const job = decodeJob(found);
  const isHeldHere = isBlockedBy(job, "turn") && keyIdOf(job.spec) === key;
  return { outcome, place: isHeldHere ? [found.id, job.turn!.ticket] : undefined };
}

/** A relay that exists already has the same reservation. */
async function storeRelay(
  { deps, spec, naming }: Request,
  order: Required<Pick<RelayTask, "place" | "after">>,
): Promise<StoredJob> {
  const relay = { spec: withOrder(spec, order), naming };
  return { outcome: await submitOne(new UnorderedSubmissions(deps), relay), place: order.place };
}

function untilFailure<Value>(results: readonly PromiseSettledResult<Value>[]): Value[] {
  const values: Value[] = [];
  for (const result of results) {
    if (result.status === "rejected") break;
    values.push(result.value);
  }
  return values;
}

function earlierFailure(code: "timeout" | "overloaded", cause: unknown): Fault {
  const message = "this job or an earlier one of its ordered key could not be submitted; " +
    "repeat them in their order";
  return new Fault("job.submit", code, { message, cause });
}
