/**
 * JobService over the actor system: submissions, reads, commands and queues, in the terms of the API.
 *
 * Intuition: writes go through actors (a command is an `ask`), reads go to the store, where only
 * committed states are. Nothing is cached here but the settings of queues, which the dispatcher needs
 * at hand anyway.
 *
 * Not here: HTTP and validation (gateway/jobs).
 * @module
 */
import { decodeLine, stepStream } from "../../actors/job/attempt/step_journal.ts";
import { decodeJob, isPurged, JOB_KIND, parseTally } from "../../actors/job/codec.ts";
import type { FollowUp, JobMessage } from "../../actors/job/messages.ts";
import { type RetryRules, withHandlerRules } from "../../actors/job/retry_policy.ts";
import type { JobAmendment, JobChanges } from "../../actors/job/spec.ts";
import { type JobStateName, LOG_STREAM } from "../../actors/job/state.ts";
import { isChildId } from "../../actors/job/submitting/child_ids.ts";
import { earlyRetry } from "../../actors/job/commands/early_retry.ts";
import type { Repairs } from "../../actors/feature.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { decodeQueue, draftOfQueue, QUEUE_KIND, queueId } from "../../actors/queue/behaviour.ts";
import {
  type QueueMessage,
  type QueueReply,
  type QueueUpdate,
  updatedQueue,
} from "../../actors/queue/state.ts";
import type { HandlerInfo } from "../../dispatch/executor.ts";
import type { WaitCauses } from "../../dispatch/wait_causes_driver.ts";
import { askIdempotent } from "../../runtime/actor/idempotent_ask_driver.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import type { Clock } from "../../runtime/clock.ts";
import { turnedCursor } from "../../runtime/store/cursor.ts";
import { Fault, invariant } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable, UNKNOWN_KIND, UnreadableRecord } from "../../runtime/unreadable.ts";
import type {
  BulkRequest,
  CommandOutcome,
  CompletionRequest,
  JobListQuery,
  JobRecord,
  RequestedBy,
  RetryOptions,
  Unmet,
} from "./requests.ts";
import type { StreamReader, StreamWish } from "../streams/events.ts";
import { Streams } from "../streams/streams_driver.ts";
import { dropSignals, sendSignal } from "./signal.ts";
import { readTimeline, type Timeline } from "./timeline.ts";
import { askJob } from "./ask_job.ts";
import { withBlockingJobs } from "./blocking_jobs.ts";
import { applyToAll, type BulkResult, type ChosenJob } from "./bulk/bulk.ts";
import { delayOf } from "./bulk/choice.ts";
import { unknownAfter } from "./bulk/refusals.ts";
import { prepareCompletion } from "./completion.ts";
import { mapConcurrently } from "./concurrently.ts";
import type { FlowWait } from "./in_flow/upfront_order.ts";
import { type FlowOrder, orderOf, retryInOrder } from "./in_flow/in_order.ts";
import { followUpOfPlan, GoingOn } from "./going_on/going_on.ts";
import { mergedStops, type Plan, Planner } from "./going_on/planner.ts";
import { flowOfId, isPlainRetry } from "./in_flow/outlook.ts";
import { readNewParents } from "./in_flow/parent_results.ts";
import { flowFollowUp, onceRetried, resumeFlows, retryInFlow } from "./in_flow/resume.ts";
import { JobReader } from "./job_reader.ts";
import { findHolder } from "./submit/name_holder.ts";
import { purgeWithDescendants } from "./descendants/walk.ts";
import { isJobId } from "./submit/job_ids.ts";
import type { PurgeOutcome } from "./purge.ts";
import { purgeOne } from "./removal/removal.ts";
import { withHeldUpWarning } from "./held_up_signals.ts";
import { refusalOfMove } from "./order_cycle.ts";
import { readQueueUse } from "./queue_use.ts";
import { type RecordContext, recordOf, recordOfState, withOwnersReasons } from "./record.ts";
import { reserveChange } from "./reserve_quota.ts";
import { type FailureGroups, type FailureQuery, Failures } from "./find/failures.ts";
import { findJobs } from "./find/find_jobs.ts";
import { countMatches, type MatchCounts, type MatchQuery } from "./find/matches.ts";
import { searching } from "./find/numbered.ts";
import type { SubmissionDeps } from "./submit/needs.ts";
import { OrderedSubmissions } from "./submit/ordered_submissions.ts";
import type {
  DropOutcome,
  JobPage,
  JobService,
  JobStep,
  QueueSettings,
  QueueUse,
  SignalChoice,
  SignalOutcome,
  SignalRequest,
  StepRange,
  Submission,
  SubmitAnswer,
  SubmitOutcome,
  UniqueKeyQuery,
} from "./service.ts";
import { jobOfUniqueKey } from "./submit/shared_key.ts";
import { unlessHeld } from "./submit/held_queue.ts";
import { keyWithin } from "./submit/unique_ids.ts";
import { rerunJob, RERUNS_IN_FLIGHT_MAX } from "./rerun/rerun.ts";
import { repairForFlow } from "./in_flow/repair.ts";
import { RetryWarnings } from "./retry_warnings.ts";
import { readScheduledRoot } from "./scheduled_root.ts";
import { refusalOfChild, refusalOfStanding, Standings } from "./standing.ts";
import { prepareAmendment } from "./amendment.ts";
import { amendOutsideCircles } from "./awaited_parents.ts";
import { retakeUniqueKey } from "./unique_retry.ts";
import { isQueuePattern } from "../../actors/queue/pauses.ts";
import type { AwaitObeyed } from "../limits/limit_changes_driver.ts";
import { NEEDS_UPGRADE, type VersionGate } from "../versions/version_gate.ts";

/** What the service needs of the node. */
export interface JobServiceDeps extends SubmissionDeps {
  readonly system: ActorSystem;
  readonly clock: Clock;
  readonly versions: VersionGate;
  /** The handlers that are loaded now. */
  readonly handlers: () => readonly HandlerInfo[];
  /** The retry rules that the handler of this name declares, on any node or worker. */
  readonly declaredRetry: (
    name: string,
    namespaces: readonly string[] | null,
  ) => RetryRules | undefined;
  /** Absent: no limiter counts the queues' jobs. */
  readonly awaitQueueObeyed?: AwaitObeyed<string> | undefined;
  readonly waitCauses: Pick<WaitCauses, "here" | "elsewhere">;
  /** Says why handlers are missing, as it is when this is called. */
  readonly missing: () => NonNullable<RecordContext["explainMissingHandler"]>;
  /** Hears of submissions that begin now, and returns what hears of each one's result. Neither may throw. */
  readonly submitting?: (() => (result: SubmitOutcome | Error) => void) | undefined;
  /** Hears of each read of a job that the readers of its stream wait for. */
  readonly onStreamRefresh?: ((read: Promise<void>) => void) | undefined;
}

/** The node's job service. It holds no resources: nothing to close. */
export function createJobService(deps: JobServiceDeps): JobService & { readonly repairs: Repairs } {
  return new Jobs(deps);
}

class Jobs implements JobService {
  readonly repairs: Repairs;
  readonly #deps: JobServiceDeps;
  readonly #system: ActorSystem;
  readonly #reader: JobReader;
  readonly #failures: Failures;
  readonly #streams: Streams;
  readonly #goingOn: GoingOn;
  readonly #submissions = new OrderedSubmissions();

  constructor(deps: JobServiceDeps) {
    this.#deps = deps;
    this.#system = deps.system;
    this.#reader = new JobReader(deps.system);
    this.#failures = new Failures(deps.system, deps.clock, deps.versions);
    const { clock, system, feed, onStreamRefresh: onRefresh } = deps;
    this.#streams = new Streams({ clock, system, feed, jobs: this.#reader, onRefresh });
    this.#goingOn = new GoingOn({
      system,
      clock,
      retry: ({ id, job }, terms) => this.#retry(id, terms, orderOf(job)),
    });
    const goingOn = this.#goingOn;
    this.repairs = {
      followUp: (followUp) => goingOn.finish(followUp),
      repairForFlow: (id, retry) => repairForFlow({ system, clock, goingOn }, id, retry),
    };
  }

  get feed() {
    return this.#deps.feed;
  }

  submitAll(submissions: readonly Submission[], answer: SubmitAnswer): void {
    const ended = this.#deps.submitting?.();
    this.#submissions.submitAll(this.#deps, submissions, (at, result) => {
      ended?.(result);
      answer(at, unlessHeld(result, submissions[at]!.spec.queue, this.#deps.queues.pauses.timed));
    });
  }

  async get(id: string): Promise<JobRecord | undefined> {
    if (!isJobId(id)) return undefined;
    const change = this.#deps.feed.publishing;
    if (change?.jobId === id && change.ended !== undefined) {
      // Asked by a listener of its end: this is what the store has just committed.
      const place = { id, version: change.version, shard: this.#system.shardOf(id) };
      return recordOfState(change.ended, place, this.#recordContext());
    }
    const snapshot = await this.#reader.read(id);
    if (snapshot?.kind === UNKNOWN_KIND) throw new UnreadableRecord(snapshot.id, "a job");
    const stored = snapshot && recordOf(snapshot, this.#recordContext());
    const record = stored && this.#withDeclaredRules(stored);
    return record?.waiting ? (await this.#explained([record]))[0] : record;
  }

  findHolder(submission: Submission): ReturnType<JobService["findHolder"]> {
    return findHolder(
      { ...this.#recordContext(), system: this.#system, reader: this.#reader },
      submission,
    );
  }

  async findUnique({ key, queue }: UniqueKeyQuery): Promise<string | undefined> {
    for (const stored of queue === undefined ? [key] : [key, keyWithin(key, [queue])]) {
      const found = await jobOfUniqueKey(this.#deps, stored);
      if (found === undefined) continue;
      // A team's job keeps its key when it is moved to another queue.
      if (stored !== key || queue === undefined || decodeJob(found).spec.queue === queue) {
        return found.id;
      }
    }
    return undefined;
  }

  async list(
    { backwards = false, ...query }: JobListQuery,
  ): Promise<JobPage> {
    if (!backwards || query.cursor === undefined) return await this.#page(query);
    const order = query.order === "newest" ? "oldest" : "newest";
    const page = await this.#page({
      ...query,
      order,
      cursor: turnedCursor(query.cursor, query.order),
    });
    return {
      records: page.records.toReversed(),
      cursor: page.cursor === null ? null : turnedCursor(page.cursor, order),
    };
  }

  async #page(query: JobListQuery): Promise<JobPage> {
    const system = searching(this.#system, query.filter);
    const { snapshots, cursor } = await findJobs(system, query, this.#deps.clock);
    const context = this.#recordContext();
    const records = snapshots.flatMap((one) => recordOf(one, context) ?? []).map((one) =>
      this.#withDeclaredRules(one)
    );
    return { records: await this.#explained(records), cursor };
  }

  /** A job takes the rules of a handler elsewhere only when an attempt fails, but they apply to it from the start. */
  #withDeclaredRules(record: JobRecord): JobRecord {
    const { job } = record;
    if (job.finishedAtMs !== null) return record;
    const { name, queue, namespaces = queue.split(".", 1) } = job.spec;
    const rules = this.#deps.declaredRetry(name, namespaces);
    return { ...record, job: withHandlerRules(job, rules) };
  }

  /** Adds what other actors and nodes know about why these jobs wait. */
  async #explained(records: readonly JobRecord[]): Promise<readonly JobRecord[]> {
    const { waitCauses: causes } = this.#deps;
    const told = await withOwnersReasons(records, { causes, context: this.#recordContext() });
    return await withBlockingJobs(this.#system, told);
  }

  matches(query: MatchQuery): Promise<MatchCounts> {
    return countMatches(this.#system, query, this.#deps.clock);
  }

  failures(query: FailureQuery): Promise<FailureGroups> {
    return this.#failures.list(query);
  }

  async counts(only?: "waiting"): ReturnType<JobService["counts"]> {
    const counts = new Map<string, Map<JobStateName, number>>();
    for (const [tally, count] of await this.#system.tallies(JOB_KIND)) {
      const parsed = parseTally(tally);
      if (parsed === undefined || only && !parsed.waits) continue;
      const states = counts.get(parsed.queue) ?? new Map<JobStateName, number>();
      counts.set(parsed.queue, states.set(parsed.state, (states.get(parsed.state) ?? 0) + count));
    }
    return counts;
  }

  async command(
    id: string,
    command: "cancel" | "revoke" | "retry" | "run-now" | "dismiss" | "restore",
    terms: RetryOptions = {},
  ): Promise<CommandOutcome> {
    if (command !== "retry") return await this.#ask(id, { kind: command, ...askedBy(terms) });
    const job = isJobId(id) && ownJob(await this.#reader.read(id), terms.onBehalfOf ?? {});
    if (!job) return await this.#retry(id, terms, undefined);
    const subject = { id: actorId(id), job };
    const nowMs = this.#deps.clock.wallMs();
    const standings = new Standings(this.#system);
    const plan = refusalOfStanding(job, await standings.of(subject.id, job), terms) ??
      await new Planner(this.#system, { ...terms, nowMs }, standings).of(subject);
    if ("kind" in plan) return plan;
    const warnings = await new RetryWarnings(this.#system, terms)
      .of(subject.id, job, { plan, standings });
    const outcome = isPlainRetry(terms) && plan.stops.length > 0
      ? await this.#retryByPlan(id, terms, plan)
      : await this.#followed(
        followUpOfPlan(plan, terms),
        (followUp) => this.#retry(id, { ...terms, ...followUp && { followUp } }, orderOf(job)),
      );
    if (outcome.kind !== "done" || warnings.length === 0) return outcome;
    return { ...outcome, warnings: [...outcome.warnings ?? [], ...warnings] };
  }

  async #retryByPlan(id: string, terms: RetryOptions, plan: Plan): Promise<CommandOutcome> {
    const read = () => this.get(id);
    const before = await read();
    if (before === undefined) return { kind: "missing" };
    const warnings = await this.#goingOn.retry(plan, terms);
    if (!Array.isArray(warnings)) return warnings;
    return { kind: "done", record: await onceRetried({ ...this.#deps, read }, before), warnings };
  }

  /** Makes a change that stores `followUp`, and then does that. */
  async #followed(
    followUp: FollowUp | undefined,
    change: (followUp: FollowUp | undefined) => Promise<CommandOutcome>,
  ): Promise<CommandOutcome> {
    const outcome = await change(followUp);
    if (outcome.kind !== "done" || followUp === undefined) return outcome;
    const warnings = [...outcome.warnings ?? [], ...await this.#goingOn.follow(followUp)];
    return { ...outcome, warnings };
  }

  async #retry(
    id: string,
    terms: RetryOptions,
    order: FlowOrder | undefined,
  ): Promise<CommandOutcome> {
    const { allowedHandlers: _, ...own } = terms;
    const retryAlone = (followUp = terms.followUp) =>
      this.#retryInOrder(id, { ...own, ...followUp && { followUp } }, { order });
    if (flowOfId(id) === undefined) return await retryAlone();
    return await retryInFlow({ ...this.#deps, read: () => this.get(id), retryAlone }, id, terms);
  }

  /** `hasUniqueKey` is false only if the caller has read the job. */
  #retryInOrder(
    id: string,
    terms: RetryOptions,
    { order, hasUniqueKey = true }: { order: FlowOrder | undefined; hasUniqueKey?: boolean },
  ) {
    const retry = (wait: FlowWait) => this.#retryAlone(id, terms, { wait, hasUniqueKey });
    return retryInOrder(this.#deps, { id, order }, retry);
  }

  /** Whatever the job's flow makes of it. */
  async #retryAlone(
    id: string,
    options: RetryOptions,
    { wait, hasUniqueKey }: { readonly wait: FlowWait; readonly hasUniqueKey: boolean },
  ): Promise<CommandOutcome> {
    const { resumesFlow: _, ...terms } = options;
    const asked = askedBy(terms);
    const refusal = await refusalOfChild(this.#system, id, terms);
    if (refusal !== undefined) return refusal;
    const { fromStep, atMs, followUp } = terms;
    const { parents } = terms;
    const renewed = parents ? { parents } : await readNewParents(this.#system, id, options);
    const root = await readScheduledRoot(this.#system, id);
    const mayKeepKeys = () => this.#deps.versions.allows("keptKeys");
    if (fromStep !== undefined) {
      const unmet = await this.#repairKeptCalls(id, terms);
      if (unmet !== undefined) return unmet;
      const ask = (message: JobMessage) =>
        this.#ask(id, message.kind === "rerun" ? { ...message, ...root } : message);
      const deps = { ...this.#deps, mayKeepKeys, ask };
      return await rerunJob(deps, id, { ...asked, ...renewed, ...wait, fromStep, atMs, followUp });
    }
    if (!mayKeepKeys() && isJobId(id)) {
      const job = ownJob(await this.#system.read(id), terms.onBehalfOf ?? {});
      const early = job && earlyRetry(job, terms, { mayKeepKeys });
      if (early !== undefined) return early;
    }
    await this.#reserveChange(id, terms);
    const cleared = hasUniqueKey ? await retakeUniqueKey(this.#deps, id, terms) : {};
    if ("kind" in cleared) return cleared;
    return await this.#ask(id, {
      kind: "retry",
      keepsTime: true,
      ...terms,
      ...renewed,
      ...wait,
      ...root,
      ...cleared,
    });
  }

  /** Before a rerun. They are built on nothing that it discards, so no harm is done if it then breaks off. */
  async #repairKeptCalls(id: string, terms: RetryOptions): Promise<Unmet | undefined> {
    const job = isJobId(id) && ownJob(await this.#system.read(id), terms.onBehalfOf ?? {});
    if (!job) return undefined;
    const planner = new Planner(this.#system, { ...terms, nowMs: this.#deps.clock.wallMs() });
    const { stops } = await planner.belowRerun({ id: actorId(id), job });
    if (stops.length === 0) return undefined;
    const outcome = await this.#goingOn.retry({ stops: mergedStops(stops) }, askedBy(terms));
    return Array.isArray(outcome) ? undefined : outcome;
  }

  async complete(id: string, request: CompletionRequest): Promise<CommandOutcome> {
    if (!isJobId(id)) return { kind: "missing" };
    const prepared = await prepareCompletion(this.#deps, id, request);
    if ("kind" in prepared) return prepared;
    const { correction } = prepared;
    const taken = correction && await this.#ask(correction.parent, correction.message);
    if (taken && taken.kind !== "done") return taken;
    const outcome = await this.#followed(prepared.followUp, () => this.#ask(id, prepared.message));
    if (outcome.kind !== "done") return outcome;
    return { ...outcome, warnings: [...prepared.warnings, ...outcome.warnings ?? []] };
  }

  async update(id: string, changes: JobChanges, asked: RequestedBy = {}): Promise<CommandOutcome> {
    const askedAtMs = this.#deps.clock.wallMs();
    const { versions } = this.#deps;
    const early = changes.exhausted !== undefined && !versions.allows("exhausted")
      ? "retry.exhausted"
      : changes.idleTimeoutMs !== undefined && !versions.allows("idleTimeout") && "idleTimeout";
    if (early) {
      const state = (await this.get(id))?.job.state;
      const why = `${early} ${NEEDS_UPGRADE}`;
      if (state) return { kind: "refused", state, why, isTooEarly: true };
    }
    const refusal = isJobId(id) && await refusalOfMove(this.#deps, id, { changes, ...asked });
    if (refusal) return refusal;
    await this.#reserveChange(id, { ...changes, ...asked });
    const outcome = await this.#ask(id, { kind: "update", changes, askedAtMs, ...askedBy(asked) });
    return withHeldUpWarning(outcome, this.#deps.clock.wallMs());
  }

  async amend(
    id: string,
    amendment: JobAmendment,
    asked: RequestedBy = {},
  ): Promise<CommandOutcome> {
    await this.#reserveChange(id, { ...amendment, ...asked });
    if (!isJobId(id)) return { kind: "missing" };
    const amend = async (ifVersion?: number) => {
      const prepared = await prepareAmendment(this.#deps, amendment, { id, ...asked });
      if ("kind" in prepared) return prepared;
      return await this.#ask(id, {
        kind: "amend",
        amendment: prepared,
        ifVersion,
        ...askedBy(asked),
      });
    };
    if (!amendment.parks) return await amend();
    return await amendOutsideCircles(this.#system, {
      id,
      onBehalfOf: asked.onBehalfOf,
      amend,
      touch: (id, ifVersion) => this.#ask(id, { kind: "amend", amendment: {}, ifVersion }),
    });
  }

  /** Asks for the room that a job needs with another payload or checkpoint, or in another queue. */
  async #reserveChange(
    id: string,
    { payload, checkpoint, queue, onBehalfOf = {} }:
      & Pick<JobChanges & JobAmendment, "payload" | "checkpoint" | "queue">
      & RequestedBy,
  ): Promise<void> {
    const { quotas } = this.#deps;
    if (quotas === undefined || (payload ?? checkpoint ?? queue) === undefined || !isJobId(id)) {
      return;
    }
    // A job that is missing, or another team's, is reported by the command itself.
    const job = ownJob(await this.#reader.read(id), onBehalfOf);
    if (job === undefined) return;
    const before = { ...job.spec, checkpoint: job.checkpoint };
    const after = {
      ...before,
      payload: payload ?? before.payload,
      // What a running job stores of its progress is accepted, so that it can finish.
      checkpoint: (job.state === "running" ? undefined : checkpoint) ?? before.checkpoint,
      queue: queue ?? before.queue,
    };
    await reserveChange(quotas, { before, after });
  }

  async purge(id: string, asked: RequestedBy = {}): Promise<PurgeOutcome> {
    const deps = { ...this.#deps, system: this.#system };
    return isJobId(id) ? await purgeOne(deps, id, askedBy(asked)) : { kind: "missing" };
  }

  bulk(request: BulkRequest): Promise<BulkResult> {
    const { system, clock, receipts } = this.#deps;
    if (request.descendants) return purgeWithDescendants({ system, clock, receipts }, request);
    return applyToAll({
      system,
      clock,
      receipts,
      act: (jobs, warn) => this.#commandEach(jobs, request, warn),
    }, request);
  }

  /** `jobs` are sorted by their waves. Returns only why commands were not done: the other outcomes hold their jobs. */
  async #commandEach(
    jobs: readonly ChosenJob[],
    { command, fromStart, acceptChange, fromStep, spreadMs, ...request }: BulkRequest,
    warn: (text: string) => void,
  ): Promise<readonly (Unmet | undefined)[]> {
    invariant(command !== "purge", "a removal does its own commands");
    const timeOf = (id: string) => ({
      ...(spreadMs !== undefined && { atMs: this.#deps.clock.wallMs() + delayOf(id, spreadMs) }),
    });
    const isPlain = !fromStart && !fromStep && !acceptChange;
    const followUps: FollowUp[] = [];
    const act = async (chosen: ChosenJob) => {
      const { id, version, ifItems, resumption, plan } = chosen;
      if (isPlain && plan !== undefined) {
        const { allowedHandlers, resumesFlow } = request;
        const terms = {
          ...askedBy(request),
          ...timeOf(id),
          ...allowedHandlers && { allowedHandlers },
          ...resumesFlow && { resumesFlow },
        };
        const warnings = await this.#goingOn.retry(plan, terms).catch(unknownAfter);
        return Array.isArray(warnings) ? void warnings.forEach(warn) : warnings;
      }
      if (resumption !== undefined && resumption.retry !== "first") return undefined;
      const followUp = plan
        ? followUpOfPlan(plan, request)
        : resumption && flowFollowUp(id, request);
      const terms = {
        ...askedBy(request),
        ...(followUp && { followUp }),
        ...(fromStart && { fromStart }),
        ...(acceptChange && { acceptChange }),
        ...(fromStep && { fromStep }),
        ...timeOf(id),
        // Its parent may have retried it, and it may have failed again.
        ...(command === "retry" && isChildId(id) && { ifVersion: version }),
      };
      const asked = command === "run"
        ? this.#ask(id, { kind: "hurry", ...terms, ...(ifItems && { ifItems }) })
        : command === "retry"
        ? this.#retryInOrder(id, terms, chosen)
        : this.command(id, command, terms);
      const outcome = await asked.catch(unknownAfter);
      if (outcome.kind === "done") outcome.warnings?.forEach(warn);
      if (plan && followUp) followUps.push(followUp);
      return "record" in outcome ? undefined : outcome;
    };
    const unmet: (Unmet | undefined)[] = [];
    for (const wave of new Set(jobs.map(({ wave }) => wave))) {
      const some = jobs.filter((job) => job.wave === wave);
      unmet.push(...await mapConcurrently(some, act, fromStep && RERUNS_IN_FLIGHT_MAX));
    }
    for (const followUp of followUps) (await this.#goingOn.follow(followUp)).forEach(warn);
    const inFlows = jobs.flatMap(({ id, resumption, plan }, at) =>
      resumption && !plan && !unmet[at] ? { id, ...resumption, ...timeOf(id) } : []
    );
    const unresumed = await resumeFlows(this.#system, inFlows, request);
    return jobs.map(({ id }, at) => unmet[at] ?? unresumed.get(id));
  }

  async logs(
    id: string,
    query: { after: number; limit: number },
  ): Promise<readonly { n: number; text: string }[] | undefined> {
    if (!isJobId(id)) return undefined;
    const [lines, [job]] = await Promise.all([
      this.#system.journal({ id, stream: LOG_STREAM, ...query }),
      this.#system.readAll([id], { indexOnly: true }),
    ]);
    return job?.kind === JOB_KIND && !isPurged(job) ? lines : undefined;
  }

  async steps(id: string, range: StepRange = {}): Promise<readonly JobStep[] | undefined> {
    const record = await this.get(id);
    if (record === undefined) return undefined;
    const lines = await this.#system.journal({
      id: actorId(id),
      stream: stepStream(record.job.run),
      after: 0,
      limit: JOURNAL_LINES_MAX,
      ...range,
    });
    return lines.map(({ text }) => {
      // It keeps its place, because pages are counted in steps.
      const line = ifReadable(() => decodeLine(text));
      if (line === undefined) return { name: "(unreadable)", result: "null" };
      if ("wait" in line || line.step[3]?.error) return { name: "", result: "", isHidden: true };
      return { name: line.step[0], result: line.step[1] };
    });
  }

  async timeline(id: string): Promise<Timeline | undefined> {
    const record = await this.get(id);
    return record && await readTimeline(this.#system, record);
  }

  async stream(id: string, wish: StreamWish): Promise<StreamReader | undefined> {
    return isJobId(id) ? await this.#streams.open(id, wish) : undefined;
  }

  signal(id: string, signal: SignalRequest): Promise<SignalOutcome> {
    return sendSignal(this.#system, id, signal);
  }

  dropSignals(id: string, choice: SignalChoice): Promise<DropOutcome> {
    return dropSignals(this.#system, id, choice);
  }

  async #ask(id: string, message: JobMessage): Promise<CommandOutcome> {
    if (!isJobId(id)) return { kind: "missing" };
    const outcome = await askJob(this.#system, id, message);
    if (outcome.kind !== "replied") return unanswered(outcome);
    const { reply } = outcome;
    if (reply.kind === "refused" || reply.kind === "missing") return reply;
    const record = recordOf(outcome.snapshot, this.#recordContext());
    const warned = reply.kind === "done" && reply.warning && { warnings: [reply.warning] };
    return record === undefined ? { kind: "missing" } : { kind: reply.kind, record, ...warned };
  }

  async queue(name: string): Promise<QueueSettings> {
    const snapshot = await this.#system.read(queueId(name));
    if (snapshot === undefined) return this.#deps.queues.settings(name);
    const settings = decodeQueue(snapshot);
    this.#deps.queues.stored.apply({ settings, version: snapshot.version });
    return this.#deps.queues.inForce(settings);
  }

  async queueSettings(over?: string): Promise<readonly QueueSettings[]> {
    if (over !== undefined) return await this.#deps.queues.readPatternsOver(over, this.#system);
    await this.#deps.queues.stored.load(this.#system);
    return this.#deps.queues.all();
  }

  async setQueue(settings: QueueUpdate): Promise<QueueSettings> {
    const { name, keys: keysInForce = {}, pauses: _, weight = 1, ...rest } = settings;
    const set: QueueMessage = { kind: "set", ...rest, weight, keysInForce };
    const ref = this.#system.ref<QueueMessage, QueueReply>(QUEUE_KIND, queueId(name));
    let outcome = await askIdempotent(ref, set, this.#deps);
    if (outcome.kind === "missing") {
      const draft = draftOfQueue(updatedQueue(settings), this.#deps.clock.wallMs());
      const created = await this.#system.create({ ...draft, needsRoom: false });
      // Someone else was first: theirs is there to be set now.
      if (created.kind === "exists") outcome = await askIdempotent(ref, set, this.#deps);
      else outcome = { kind: "replied", reply: { kind: "set" }, snapshot: created.snapshot };
    }
    if (outcome.kind !== "replied") throw queueFault(outcome.kind);
    const committed = decodeQueue(outcome.snapshot);
    const { version } = outcome.snapshot;
    const { everywhere } = this.#deps.queues.stored.publish({ settings: committed, version });
    const { awaitQueueObeyed } = this.#deps;
    const known = everywhere();
    const mayChangeLimits = settings.only !== "pause" && !isQueuePattern(name);
    await (mayChangeLimits && awaitQueueObeyed ? awaitQueueObeyed(name, known) : known);
    return this.#deps.queues.inForce(committed);
  }

  queueUse(settings: QueueSettings, running?: number): Promise<QueueUse> {
    return readQueueUse(settings, {
      running,
      system: this.#system,
      nowMs: this.#deps.clock.wallMs(),
    });
  }

  isOrdered(queue: string): boolean {
    return this.#deps.queues.isOrdered(queue);
  }

  handlers(): readonly HandlerInfo[] {
    return this.#deps.handlers();
  }

  #recordContext(): RecordContext {
    const { clock, queues, waitCauses, missing } = this.#deps;
    return {
      nowMs: clock.wallMs(),
      queues,
      causeOf: (lane) => waitCauses.here(lane),
      explainMissingHandler: missing(),
    };
  }
}

function askedBy({ by, onBehalfOf }: RequestedBy): RequestedBy {
  return { ...(by !== undefined && { by }), ...(onBehalfOf !== undefined && { onBehalfOf }) };
}

function queueFault(kind: "missing" | "busy" | "deadline" | "crashed"): Fault {
  const code = kind === "busy" ? "overloaded" : kind === "deadline" ? "timeout" : "unavailable";
  return new Fault("queue.set", code, { message: `the queue's settings: ${kind}` });
}
