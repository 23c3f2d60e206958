/**
 * UpfrontOrder: keeps the order of an upfront flow when its jobs are retried. Functions reject with `Fault`.
 *
 * Intuition: a job that waits for its flow again is released by what the flow knows of its parents, and the news of jobs
 * arrive in any order. So the flow is first told directly that a parent runs again.
 * @module
 */
import { delayOf, FLOW_KIND } from "../../../actors/flow/codec.ts";
import { flowActorId } from "../../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply, NodeReport } from "../../../actors/flow/messages.ts";
import { readFlow } from "../../../actors/flow/rerun_driver.ts";
import type { FlowState } from "../../../actors/flow/state.ts";
import { reportOf } from "../../../actors/flow/upfront/news.ts";
import { isMet, NODE } from "../../../actors/flow/upfront/nodes.ts";
import { JOB_KIND } from "../../../actors/job/codec.ts";
import type { AwaitedParents, JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { Fault } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { mapConcurrently } from "../concurrently.ts";
import { readEach } from "../read_each.ts";

type System = Pick<ActorSystem, "read" | "readAll" | "ref">;

interface Member {
  readonly id: ActorId;
  readonly job: JobState;
}

/** What a retried job waits for first, as in the message that retries it. */
export interface FlowWait {
  readonly awaits?: AwaitedParents;
  readonly flowDelayMs?: number;
}

/** A job's node in one of its upfront flows. */
export interface FlowPlace {
  readonly flowId: string;
  readonly flow: FlowState;
  readonly node: number;
  /** The flow has yet to release the job. */
  readonly waits: boolean;
}

export async function placesOf(
  { id, job }: Member,
  flowOf: (id: string) => Promise<FlowState | undefined>,
): Promise<FlowPlace[]> {
  const places: FlowPlace[] = [];
  for (const { id: flowId, node, waits } of job.upfront?.flows ?? []) {
    const flow = await flowOf(flowId);
    // The job may belong to an earlier flow with this id.
    if (flow?.spec.jobIds?.[node] !== id || flow.taken?.includes(node)) continue;
    places.push({ flowId, flow, node, waits });
  }
  return places;
}

/**
 * The flows that have released the job, but wouldn't now, and its longest delay in them. They know of its parents'
 * states when this resolves.
 */
export async function flowsToAwait(system: System, member: Member): Promise<FlowWait> {
  const awaits: string[] = [];
  let flowDelayMs = 0;
  for (const place of await placesOf(member, (id) => readFlow(system, id))) {
    const reports = place.waits ? [] : await unmetParentsOf(system, place);
    if (reports.length === 0) continue;
    await tell(system, place, reports);
    awaits.push(place.flowId);
    flowDelayMs = Math.max(
      flowDelayMs,
      delayOf(place.flow.spec.nodes[place.node]!.job, place.flow),
    );
  }
  return awaits.length === 0 ? {} : { awaits, flowDelayMs };
}

/** A parent that had completed runs again, and has no result meanwhile. So its released dependents wait again. */
export async function holdDependents(
  system: System,
  { version, ...parent }: Member & { readonly version: number },
): Promise<void> {
  for (const place of await placesOf(parent, (id) => readFlow(system, id))) {
    const { flowId, flow: { graph, nodes, spec }, node, waits } = place;
    const released = graph.childrenOf(node)
      .filter(({ child }) => nodes[child] === NODE.open || nodes[child] === NODE.releasing);
    if (released.length === 0) continue;
    const report = reportOf(parent.job, { id: parent.id, version });
    await tell(system, place, [{ ...report, node, waits }]);
    await mapConcurrently(released, async ({ child }) => {
      const ref = system.ref<JobMessage, JobReply>(JOB_KIND, spec.jobIds![child]!);
      const delayMs = delayOf(spec.nodes[child]!.job, place.flow);
      const message = { kind: "await-flow", flow: flowId, delayMs } as const;
      checkAnswered(await ref.ask(message), spec.jobIds![child]!);
    });
  }
}

/** None if a parent's failure releases the job early. */
async function unmetParentsOf(
  system: System,
  { flowId, flow: { graph, spec }, node }: FlowPlace,
): Promise<NodeReport[]> {
  const edges = new Map(graph.edgesOf(node).map((edge) => [spec.jobIds![edge.parent]!, edge]));
  const reports: NodeReport[] = [];
  for await (const stored of readEach(system, [...edges.keys()])) {
    const { parent, policy, isEarly } = edges.get(stored.id)!;
    const job = ownJob(stored, {});
    const membership = job?.upfront?.flows.find(({ id }) => id === flowId);
    if (job === undefined || membership === undefined) continue;
    const report = reportOf(job, stored);
    const status = report.end?.status ?? NODE.open;
    if (isEarly && status === NODE.failed) return [];
    if (isMet(policy, status)) continue;
    reports.push({ ...report, node: parent, waits: membership.waits });
  }
  return reports;
}

async function tell(
  system: System,
  { flowId, flow }: FlowPlace,
  all: readonly NodeReport[],
): Promise<void> {
  const isKnown = ({ node, end, waits }: NodeReport) =>
    flow.nodes[node] === (end?.status ?? (waits ? NODE.waiting : NODE.open));
  const reports = all.filter((one) => !isKnown(one));
  if (reports.length === 0) return;
  const ref = system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(flowId));
  checkAnswered(await ref.ask({ kind: "reported", reports }), flowId);
}

function checkAnswered({ kind }: { readonly kind: string }, id: string): void {
  if (kind === "replied" || kind === "missing") return;
  throw new Fault("flow.send", "unavailable", { message: `${id}: ${kind}` });
}
