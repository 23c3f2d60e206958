/**
 * Outlook: what the retry of a job means for its flow. It only reads, so a dry run and the real one agree.
 *
 * Intuition: a flow that has taken a job's failure no longer follows that job (flow.F3). So a retry resumes
 * the flow, or says why it can't. After a compensation it is refused, unless the user insists.
 * If a job before it is retried too, only the flow knows whether and when it is to run.
 * @module
 */
import { decodeFlow, FLOW_KIND, readFlowJob } from "../../../actors/flow/codec.ts";
import {
  callbackId,
  flowActorId,
  flowIdOf,
  flowJobId,
  isFlowId,
} from "../../../actors/flow/ids.ts";
import {
  aftermathOf,
  COMPENSATED,
  dependenceOf,
  isCompensated,
  whyNoResume,
} from "../../../actors/flow/resume.ts";
import type { FlowState } from "../../../actors/flow/state.ts";
import { isHeld } from "../../../actors/job/failure/hold.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { readEach } from "../read_each.ts";
import type { RetryOptions, Unmet } from "../requests.ts";
import { FLOW_WARNINGS } from "./warnings.ts";

const GONE = "the flow no longer exists, or the key may not see it";
const SKIPPED = "the flow has skipped this job: resume it from the job that has failed before";
const REVOKED = "this job was revoked: retry the whole flow when it has ended";
const NEEDLESS = "the flow has completed, and no longer needs this job: dismiss its failure";
const FOLLOWS =
  "a job before it in its flow is retried too: once the flow is resumed from that one, " +
  "it retries this one if needed, with its stored steps";
const FOLLOWS_COMPENSATED =
  "a job before it in its flow is selected too, but is refused because of a compensation";
const ONLY_WITH_JOB = "Only a callback that is retried with the job reports the new outcome";

/** How a flow goes on from one of its jobs. */
export interface Resumption {
  readonly flowId: string;
  /** The job is retried by its flow; or first, because the request changes it or it is held; or that has been done. */
  readonly retry: "by-flow" | "first" | "done";
  /** The flow doesn't read the results of the job's parents by itself, because all of them had to complete. */
  readonly keepsParents: boolean;
}

export interface Outlook {
  readonly warnings: readonly string[];
  /** It counts among a bulk request's `flowJobs`. */
  readonly isResumable?: true;
  /** At most one of these two. */
  readonly resumption?: Resumption;
  readonly refusal?: Unmet;
  /** With a resumption: why that doesn't count as a retry of this job. */
  readonly skip?: Unmet;
}

interface Terms extends RetryOptions {
  /** Tells whether the request means this job too. Absent: it is for one job. */
  readonly isChosen?: (stored: Snapshot, job: JobState) => boolean;
}

/** A job as its flow has it. */
interface Standing {
  readonly flow: Pick<FlowState, "state" | "createdAtMs"> & { readonly id: string };
  readonly status: string;
  readonly keepsParents: boolean;
  readonly hasCallback: boolean;
  /** A compensation stands in the way of this request. */
  readonly isCompensated: boolean;
  /** The failed jobs before it of which that is true. */
  readonly compensatedBefore: readonly ActorId[];
  readonly whyNoResume: string | null;
  /** The handlers of the jobs that were started after its failure. */
  readonly started: readonly string[];
  /** The handlers of the jobs that would have run if it had failed. */
  readonly skippedCompensations: readonly string[];
  /** These two as in `Dependence`. Flows order plain retries themselves, so there only compensations have them. */
  readonly isBlocked: boolean;
  readonly failedBefore: readonly ActorId[];
}

/** Tells whether the request leaves the job's payload and history as they are. */
export function isPlainRetry(
  { payload, fromStart, fromStep, acceptChange }: RetryOptions,
): boolean {
  return payload === undefined && !fromStart && !fromStep && !acceptChange;
}

/** The flow whose job could have this id. */
export function flowOfId(id: string): string | undefined {
  const [flowId = "", key] = id.split("/", 2);
  return key && isFlowId(flowId) && !id.startsWith(callbackId(flowId, 1)) ? flowId : undefined;
}

/** The outlooks of some jobs. It keeps none of their flows in memory. */
export class Outlooks {
  readonly #standings = new Map<string, Standing>();
  /** Those of `failedBefore` that are retried by this request, or were by an earlier one. */
  readonly #retried = new Set<ActorId>();
  /** Those of `compensatedBefore` that the request means. */
  readonly #refused = new Set<ActorId>();

  private constructor(private readonly terms: Terms) {}

  /** Rejects with `Fault`. */
  static async read(
    system: Pick<ActorSystem, "readAll">,
    ids: readonly string[],
    terms: Terms,
  ): Promise<Outlooks> {
    const outlooks = new Outlooks(terms);
    const flowIds = ids.map(flowOfId);
    const actors = [...new Set(flowIds)].flatMap((id) => id === undefined ? [] : flowActorId(id));
    for await (const stored of readEach(system, actors)) {
      const flow = stored.kind === FLOW_KIND && ifReadable(() => decodeFlow(stored));
      const flowId = flowIdOf(stored.id);
      if (flow) {
        outlooks.#add(
          { ...flow, id: flowId },
          ids.filter((_, at) => flowIds[at] === flowId),
        );
      }
    }
    await outlooks.#readRetried(system);
    return outlooks;
  }

  /** Undefined: no flow has taken a failure of this job, and there is nothing to warn of. */
  of(id: string, job: JobState): Outlook | undefined {
    const { spec, createdAtMs } = job;
    const { flowId } = spec;
    if (flowId === undefined || flowId !== flowOfId(id)) return undefined;
    const found = this.#standings.get(id);
    const standing = found && found.flow.createdAtMs <= createdAtMs ? found : undefined;
    const status = standing?.status;
    if (!isPlainRetry(this.terms) && standing?.failedBefore.some((id) => this.#refused.has(id))) {
      return { warnings: [], refusal: refusalOf(job, FOLLOWS_COMPENSATED) };
    }
    if (status === "c") return this.#completed(job, standing!);
    if (!hasFailed(job) && status !== "f" && status !== "x") return undefined;
    const { resumesFlow } = this.terms;
    const isForOne = this.terms.isChosen === undefined;
    const subject = isForOne ? `the flow ${flowId}` : "the flows of retried jobs";
    const why = standing === undefined ? GONE : standing.whyNoResume;
    if (standing?.isCompensated) {
      const refusal = refusalOf(job, COMPENSATED);
      return { warnings: [], refusal, ...why === null && { isResumable: true } };
    }
    if (why !== null) {
      const isIgnored = standing?.flow.state === "completed" && status !== "s";
      const isRefused = resumesFlow ? !isIgnored : status === "s" || status === "n";
      return isRefused ? { warnings: [], refusal: refusalOf(job, why) } : {
        warnings: [
          `${subject} ${FLOW_WARNINGS.notResumable}${isForOne ? ", because" : " where"} ${why}`,
        ],
      };
    }
    return this.#resuming(job, standing!);
  }

  /** For a job that its flow counts as completed. */
  #completed(job: JobState, { hasCallback, skippedCompensations }: Standing): Outlook | undefined {
    const { resumesFlow, fromStart, fromStep } = this.terms;
    const isRerun = job.state === "completed" && Boolean(fromStart || fromStep);
    const hasFailedSince = hasFailed(job);
    const warnings: string[] = [];
    if (isRerun || resumesFlow && hasFailedSince) {
      const callback = hasCallback ? `. ${ONLY_WITH_JOB}` : "";
      warnings.push(`the flow ${FLOW_WARNINGS.keepsState}${callback}`);
    }
    for (const name of isRerun || hasFailedSince ? skippedCompensations : []) {
      warnings.push(`the flow ${FLOW_WARNINGS.noCompensation}. Its handler is ${name}`);
    }
    return warnings.length > 0 ? { warnings } : undefined;
  }

  #resuming(
    job: JobState,
    { flow, started, isBlocked, failedBefore, keepsParents }: Standing,
  ): Outlook {
    const isFirst = !isPlainRetry(this.terms) || isHeld(job);
    const retry = isFirst ? "first" : hasFailed(job) ? "by-flow" : "done";
    const resumption = { flowId: flow.id, retry, keepsParents } as const;
    if (isBlocked && retry === "by-flow") {
      const why =
        "the flow goes on without this compensation, unless the job before it fails again";
      return { warnings: [], resumption, skip: refusalOf(job, why) };
    }
    if (retry !== "done" && (isBlocked || failedBefore.some((id) => this.#retried.has(id)))) {
      return { warnings: [], refusal: refusalOf(job, FOLLOWS) };
    }
    const warnings = started.map((name) => `${name} ${FLOW_WARNINGS.started}`);
    return { warnings, resumption, ...(this.terms.resumesFlow && { isResumable: true }) };
  }

  /** They may be on other pages of the request. */
  async #readRetried(system: Pick<ActorSystem, "readAll">): Promise<void> {
    const standings = [...this.#standings.values()];
    const ids = new Set(standings.flatMap(({ failedBefore }) => failedBefore));
    const compensated = new Set(standings.flatMap(({ compensatedBefore }) => compensatedBefore));
    for await (const stored of readEach(system, [...ids])) {
      const job = ownJob(stored, this.terms.onBehalfOf ?? {});
      if (job === undefined || job.spec.flowId !== flowOfId(stored.id)) continue;
      if (!hasFailed(job)) this.#retried.add(stored.id);
      else if (this.terms.isChosen?.(stored, job)) {
        (compensated.has(stored.id) ? this.#refused : this.#retried).add(stored.id);
      }
    }
  }

  /** A key resumes only a flow that it could retry (access.N2, access.KL1). */
  #add(flow: FlowState & { readonly id: string }, ids: readonly string[]): void {
    const { state, createdAtMs, spec: { nodes, callback } } = flow;
    const { onBehalfOf, allowedHandlers } = this.terms;
    const jobs = [...nodes.map(({ job }) => job), ...callback ? [callback] : []]
      .map((job) => readFlowJob(job, { createdAtMs, nowMs: createdAtMs }));
    if (!jobs.every(({ queue }) => covers(onBehalfOf?.namespaces ?? null, queue))) return;
    const isAllowed = jobs.every(({ name }) => allowedHandlers?.includes(name) ?? true);
    const why = whyNoResume(flow) ??
      (isAllowed ? null : "the key may not run all jobs of the flow");
    const whySkipped = state === "completed" ? NEEDLESS : why ?? SKIPPED;
    const by = isPlainRetry(this.terms) ? "compensate" : "all";
    const idOf = (node: number) => flowJobId(flow.id, nodes[node]!.key);
    const known = new Map<number, boolean>();
    const isHeldUp = (node: number) =>
      !this.terms.resumesFlow && known.getOrInsertComputed(node, () => isCompensated(flow, node));
    for (const id of ids) {
      const node = flow.graph.placeOf(id.slice(id.indexOf("/") + 1));
      if (node === undefined) continue;
      const status = flow.nodes[node]!;
      const edges = flow.graph.edgesOf(node);
      const aftermath = aftermathOf(flow, [node]);
      const started = Array.from(aftermath.started, (one) => jobs[one]!.name);
      const skipped = flow.graph.childrenOf(node)
        .filter(({ child, policy }) => policy === "compensate" && flow.nodes[child] === "s")
        .map(({ child }) => jobs[child]!.name);
      const { isBlocked, failed } = dependenceOf(flow, { node, by });
      this.#standings.set(id, {
        flow: { id: flow.id, state, createdAtMs },
        status,
        keepsParents: edges.length > 0 && edges.every(({ policy }) => policy === "fail"),
        hasCallback: Boolean(callback),
        isCompensated: isHeldUp(node),
        compensatedBefore: failed.filter(isHeldUp).map(idOf),
        whyNoResume: status === "s" ? whySkipped : status === "n" ? why ?? REVOKED : why,
        started: [...new Set(started)],
        skippedCompensations: [...new Set(skipped)],
        isBlocked,
        failedBefore: failed.map(idOf),
      });
    }
  }
}

function hasFailed({ state }: JobState): boolean {
  return state === "failed" || state === "cancelled";
}

function refusalOf({ state }: JobState, why: string): Unmet {
  return { kind: "refused", state, why, general: why };
}
