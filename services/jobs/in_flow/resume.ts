/**
 * Resume: retries jobs of flows, and lets their flows go on.
 *
 * Intuition: a plain retry is one commit of the flow, which then retries the job, so no crash leaves it half done. A
 * retry that changes the job must reach the job first. If that breaks off, its follow-up does the rest (job.FU1).
 * @module
 */
import { FLOW_KIND } from "../../../actors/flow/codec.ts";
import { flowActorId } from "../../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../../actors/flow/messages.ts";
import { refusalOfRetry } from "../../../actors/job/commands/retry.ts";
import type { FollowUp } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { unanswered } from "../../../runtime/actor/unanswered.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { unknownAfter } from "../bulk/refusals.ts";
import { mapConcurrently } from "../concurrently.ts";
import type { CommandOutcome, JobRecord, RetryOptions, Unmet } from "../requests.ts";
import { Outlooks, type Resumption } from "./outlook.ts";
import { readNewParents } from "./parent_results.ts";

/** Flows that are asked at once: each is in memory for it. */
const FLOWS_IN_FLIGHT_MAX = 32;
/** Characters of parents' results in one message to a flow, unless it has those for a single job. */
const PARENTS_CHARS_MAX = 1024 * 1024;
/** The pauses between the reads of a job that its flow or its parent is about to retry, ms. */
const PAUSES_MS = [0, 10, 40, 150, 400, 1_400];

type System = Pick<ActorSystem, "readAll" | "ref">;
type Resumed = { readonly kind: "resumed" } | Unmet;

export interface ResumedJob extends Resumption {
  readonly id: string;
  /** It starts at this time instead of now. */
  readonly atMs?: number | undefined;
  /** As in `JobToResume`. */
  readonly parents?: string | undefined;
}

export interface RetryInFlowDeps {
  readonly system: System;
  readonly clock: Pick<Clock, "after">;
  readonly read: () => Promise<JobRecord | undefined>;
  /** With `followUp` if the flow is to be resumed afterwards. */
  readonly retryAlone: (followUp?: FollowUp) => Promise<CommandOutcome>;
}

/** The retry of one job that may belong to a flow. Rejects with `Fault`. */
export async function retryInFlow(
  deps: RetryInFlowDeps,
  id: string,
  terms: RetryOptions,
): Promise<CommandOutcome> {
  const { system, retryAlone } = deps;
  const before = await deps.read();
  if (before?.job.spec.flowId === undefined) return await retryAlone();
  const outlook = (await Outlooks.read(system, [id], terms)).of(id, before.job);
  if (outlook === undefined) return await retryAlone();
  const { refusal, resumption } = outlook;
  const warnings = [...outlook.warnings];
  if (refusal !== undefined) return refusal;
  let record = before;
  if (resumption === undefined || resumption.retry === "first") {
    const outcome = await retryAlone(resumption && flowFollowUp(id, terms));
    if (outcome.kind !== "done") return outcome;
    warnings.push(...outcome.warnings ?? []);
    if (resumption === undefined) return { ...outcome, warnings };
    record = outcome.record;
  } else if (resumption.retry === "by-flow") {
    const reply = refusalOfRetry(before.job, {})?.reply;
    if (reply?.kind === "refused") return reply;
  }
  const resumed = await resume(
    system,
    [await withNewParents(system, { id, ...resumption }, terms)],
    terms,
  );
  if (resumed.kind !== "resumed") return resumed;
  if (resumption.retry === "by-flow" && !outlook.skip) record = await onceRetried(deps, before);
  return { kind: "done", record, warnings };
}

/** What resumes the flow of this job, once the job has changed. */
export function flowFollowUp(id: string, terms: RetryOptions): FollowUp {
  return followUpOf({ jobs: [], flowJob: actorId(id) }, terms);
}

/** With the terms that it keeps of its request. */
export function followUpOf(
  work: Omit<FollowUp, "terms">,
  { by, onBehalfOf, allowedHandlers, resumesFlow, atMs }: RetryOptions,
): FollowUp {
  const given = Object.entries({ by, onBehalfOf, allowedHandlers, resumesFlow, atMs });
  return { ...work, terms: Object.fromEntries(given.filter(([, value]) => value !== undefined)) };
}

/** Resumes a flow that has the failure of a job which is no longer failed. Returns warnings. Rejects with `Fault`. */
export async function resumeAfterRepair(
  system: System,
  id: ActorId,
  terms: RetryOptions,
): Promise<string[] | Unmet> {
  const job = ownJob((await system.readAll([id]))[0], terms.onBehalfOf ?? {});
  if (job === undefined || job.state === "failed" || job.state === "cancelled") return [];
  const outlook = (await Outlooks.read(system, [id], terms)).of(id, job);
  if (outlook?.refusal !== undefined) return outlook.refusal;
  if (outlook?.resumption !== undefined) {
    const resumed = await resume(system, [{ id, ...outlook.resumption, retry: "done" }], terms);
    if (resumed.kind !== "resumed") return resumed;
  }
  return [...outlook?.warnings ?? []];
}

/** Asks each flow once, so that it retries parents before their children. Returns the jobs that were not resumed. */
export async function resumeFlows(
  system: System,
  jobs: readonly ResumedJob[],
  asked: RetryOptions,
): Promise<ReadonlyMap<string, Unmet>> {
  const unmet = new Map<string, Unmet>();
  await mapConcurrently([...new Set(jobs.map(({ flowId }) => flowId))], async (flowId) => {
    const own = jobs.filter((job) => job.flowId === flowId);
    const left = new Set(own.map(({ id }) => id));
    try {
      for await (const part of partsOf(system, own, asked)) {
        const outcome = await resume(system, part, asked);
        for (const { id } of part) {
          left.delete(id);
          if (outcome.kind !== "resumed") unmet.set(id, outcome);
        }
      }
    } catch (error) {
      const outcome = unknownAfter(error);
      for (const id of left) unmet.set(id, outcome);
    }
  }, FLOWS_IN_FLIGHT_MAX);
  return unmet;
}

/**
 * The jobs of one flow for each message. There are several only if the new results of parents don't fit into one. The jobs
 * with such results can go ahead, because all their parents have completed.
 */
async function* partsOf(
  system: System,
  jobs: readonly ResumedJob[],
  asked: RetryOptions,
): AsyncGenerator<readonly ResumedJob[]> {
  const [renewed, others]: [ResumedJob[], ResumedJob[]] = [[], []];
  let chars = 0;
  for (const one of jobs) {
    const job = await withNewParents(system, one, asked);
    if (job.parents !== undefined && (chars += job.parents.length) > PARENTS_CHARS_MAX) {
      if (renewed.length > 0) yield renewed.splice(0);
      chars = job.parents.length;
    }
    (job.parents === undefined ? others : renewed).push(job);
  }
  yield [...renewed, ...others];
}

async function withNewParents(
  system: System,
  job: ResumedJob,
  asked: RetryOptions,
): Promise<ResumedJob> {
  if (job.retry !== "by-flow" || !job.keepsParents) return job;
  return { ...job, ...await readNewParents(system, job.id, asked) };
}

/** `jobs` are of one flow and one request. */
async function resume(
  system: Pick<ActorSystem, "ref">,
  jobs: readonly ResumedJob[],
  { by, resumesFlow }: RetryOptions,
): Promise<Resumed> {
  const { flowId, retry } = jobs[0]!;
  const outcome = await system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(flowId)).ask({
    kind: "resume",
    jobs: jobs.map(({ id, retry, atMs, parents }) => ({
      id,
      ...(retry === "by-flow" &&
        { retry: { keepsTime: true, ...(atMs !== undefined && { atMs }) } }),
      ...(parents !== undefined && { parents }),
    })),
    ...(by !== undefined && { by }),
    ...(!resumesFlow && { unlessCompensated: true }),
  }).then((answer) => answer.kind === "replied" ? answer : unanswered(answer), unknownAfter);
  let why = "it didn't answer, and goes on later";
  if (outcome.kind === "replied") {
    if (outcome.reply.kind !== "refused") return { kind: "resumed" };
    why = outcome.reply.why;
  } else if (retry !== "first") return outcome;
  return retry === "first"
    ? { kind: "refused", state: "pending", why: `the job was retried, but not its flow: ${why}` }
    : { kind: "refused", state: "failed", why };
}

/** Whoever waits for the job after the answer must not get its old failure. It stays failed while a parent runs. */
export async function onceRetried(
  { read, clock }: Pick<RetryInFlowDeps, "read" | "clock">,
  before: JobRecord,
): Promise<JobRecord> {
  for (const pauseMs of PAUSES_MS) {
    if (pauseMs > 0) await delay(pauseMs, { clock });
    // The flow has been resumed, so a failed read must not fail the request.
    const record = await read().catch(reportIfBug);
    if (record !== undefined && record.version !== before.version) return record;
  }
  return before;
}
