/**
 * Outlook: what the retry of a job means for its flow. It only reads, so a dry run and the real one agree.
 *
 * Intuition: a flow that has taken a job's failure no longer follows that job (flow.F3). So a retry either says that, or
 * resumes the flow.
 * @module
 */
import { decodeFlow, FLOW_KIND, readFlowJob } from "../../../actors/flow/codec.ts";
import { callbackId, flowActorId, flowIdOf, isFlowId } from "../../../actors/flow/ids.ts";
import { aftermathOf, whyNoResume } from "../../../actors/flow/resume.ts";
import type { FlowState } from "../../../actors/flow/state.ts";
import { isHeld } from "../../../actors/job/failure/hold.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { readEach } from "../read_each.ts";
import type { RetryOptions, Unmet } from "../requests.ts";

const GONE = "the flow no longer exists, or the key may not see it";
const SKIPPED = "the flow has skipped this job: resume it from the job that has failed before";
const NEEDLESS = "the flow has completed, and no longer needs this job: dismiss its failure";

/** How a flow goes on from one of its jobs. */
export interface Resumption {
  readonly flowId: string;
  /** The job is retried by its flow; or first, because the request changes it or it is held; or that has been done. */
  readonly retry: "by-flow" | "first" | "done";
}

export interface Outlook {
  readonly warnings: readonly string[];
  /** Its flow goes on only if it is resumed, and it can be. */
  readonly isResumable?: true;
  /** With `resumesFlow`, at most one of these two. */
  readonly resumption?: Resumption;
  readonly refusal?: Unmet;
}

/** A job as its flow has it. */
interface Standing {
  readonly flow: Pick<FlowState, "state" | "createdAtMs">;
  readonly status: string;
  readonly whyNoResume: string | null;
  /** The handlers of the jobs that were started after its failure. */
  readonly started: readonly string[];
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

  private constructor(private readonly terms: RetryOptions, private readonly isForOne: boolean) {}

  /** Rejects with `Fault`. */
  static async read(
    system: Pick<ActorSystem, "readAll">,
    ids: readonly string[],
    terms: RetryOptions & { readonly isForOne?: boolean },
  ): Promise<Outlooks> {
    const outlooks = new Outlooks(terms, terms.isForOne ?? false);
    const flowIds = ids.map(flowOfId);
    const actors = [...new Set(flowIds)].flatMap((id) => id === undefined ? [] : flowActorId(id));
    for await (const stored of readEach(system, actors)) {
      const flow = stored.kind === FLOW_KIND && ifReadable(() => decodeFlow(stored));
      const flowId = flowIdOf(stored.id);
      if (flow) outlooks.#add(flow, ids.filter((_, at) => flowIds[at] === flowId));
    }
    return outlooks;
  }

  /** Undefined: no flow has taken a failure of this job. */
  of(id: string, job: JobState): Outlook | undefined {
    const { spec, state, createdAtMs } = job;
    const { flowId } = spec;
    if (flowId === undefined || flowId !== flowOfId(id)) return undefined;
    const found = this.#standings.get(id);
    const standing = found && found.flow.createdAtMs <= createdAtMs ? found : undefined;
    const hasFailed = state === "failed" || state === "cancelled";
    const status = standing?.status;
    if (status === "c" || !hasFailed && status !== "f" && status !== "x") return undefined;
    const { resumesFlow } = this.terms;
    const subject = this.isForOne ? `the flow ${flowId}` : "the flows of retried jobs";
    const why = standing === undefined ? GONE : standing.whyNoResume;
    if (why !== null) {
      const isIgnored = standing?.flow.state === "completed" && status !== "s";
      return resumesFlow && !isIgnored
        ? { warnings: [], refusal: { kind: "refused", state, why, general: why } }
        : { warnings: [`${subject} won't go on${this.isForOne ? ", because" : " where"} ${why}`] };
    }
    if (resumesFlow) {
      const isFirst = !isPlainRetry(this.terms) || isHeld(job);
      const retry = isFirst ? "first" : hasFailed ? "by-flow" : "done";
      const warnings = standing!.started.map((name) =>
        `${name} has already started after the failure, and is neither taken back nor repeated`
      );
      return { warnings, isResumable: true, resumption: { flowId, retry } };
    }
    if (status === "v" || status === "r") return undefined; // The flow is about to retry it.
    const later = this.isForOne
      ? `After a retry without it, run: orrery retry ${id}`
      : `After a retry without it, let the jobs complete, and run: orrery retry-all --queue ${spec.queue} --name ${spec.name} --state completed`;
    const warning = `${subject} won't go on without the option resumeFlow (--resume-flow), ` +
      `so later jobs stay skipped. ${later} --resume-flow`;
    return { warnings: [warning], isResumable: true };
  }

  /** A key resumes only a flow that it could retry (access.N2, access.KL1). */
  #add(flow: FlowState, ids: readonly string[]): void {
    const { state, createdAtMs, spec: { nodes, callback } } = flow;
    const { onBehalfOf, allowedHandlers } = this.terms;
    const jobs = [...nodes.map(({ job }) => job), ...callback ? [callback] : []]
      .map((job) => readFlowJob(job, { createdAtMs, nowMs: createdAtMs }));
    if (!jobs.every(({ queue }) => covers(onBehalfOf?.namespaces ?? null, queue))) return;
    const isAllowed = jobs.every(({ name }) => allowedHandlers?.includes(name) ?? true);
    const why = whyNoResume(flow) ??
      (isAllowed ? null : "the key may not run all jobs of the flow");
    const whySkipped = state === "completed" ? NEEDLESS : why ?? SKIPPED;
    for (const id of ids) {
      const node = flow.graph.placeOf(id.slice(id.indexOf("/") + 1));
      if (node === undefined) continue;
      const status = flow.nodes[node]!;
      const started = Array.from(aftermathOf(flow, [node]).started, (one) => jobs[one]!.name);
      this.#standings.set(id, {
        flow: { state, createdAtMs },
        status,
        whyNoResume: status === "s" ? whySkipped : why,
        started: [...new Set(started)],
      });
    }
  }
}
