/**
 * UpfrontDriver: creates and releases the jobs of upfront flows, and brings those their jobs' news.
 *
 * Nothing is retried here: the flow repeats its effects, and the outbox its entries.
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { Fault } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { SWEEP_ACTORS_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { decodeJob, draftOfState, JOB_KIND, newJob, PURGED_EXPIRE_AT_MS } from "../../job/codec.ts";
import type { JobMessage, JobReply } from "../../job/messages.ts";
import type { Place } from "../../job/state.ts";
import { parked } from "../../job/upfront.ts";
import { joinKeys } from "../../order/join_driver.ts";
import type { OutboxRoute } from "../../outbox/outbox.ts";
import { decodeFlow, FLOW_KIND, readFlowJob } from "../codec.ts";
import { flowIdOf } from "../ids.ts";
import type { FlowMessage, FlowReply, NodeReport, Release } from "../messages.ts";
import type { FlowState } from "../state.ts";
import { asDeleted, FLOW_OUTBOX, type FlowNews, itemsOfNews, reportOf } from "./news.ts";
import { NODE } from "./nodes.ts";

/** Jobs of one flow that are created or released at once. */
const JOBS_AT_ONCE = 64;
/** Characters of results in one message, except for its last. */
const REPORTED_CHARS_MAX = 1024 * 1024;
/** Tries to take the id of a deleted job, and the time between them, ms. */
const CREATE_TRIES_MAX = 5;
const PAUSE_MS = 10;

export class UpfrontDriver {
  readonly route: OutboxRoute<FlowNews, NodeReport> = {
    outbox: FLOW_OUTBOX,
    items: itemsOfNews,
    deliver: (flow, reports) => this.#report(flow, reports),
  };
  /** A second round beside the first could create a job that has run and was deleted meanwhile (upfront.F1). */
  readonly #making = new Set<ActorId>();

  constructor(
    private readonly system: Pick<ActorSystem, "create" | "ref" | "sweep">,
    private readonly clock: Clock,
  ) {}

  make(snapshot: Snapshot): void {
    if (this.#making.has(snapshot.id)) return;
    this.#making.add(snapshot.id);
    this.#make(snapshot).catch(reportIfBug).finally(() => this.#making.delete(snapshot.id));
  }

  release(flow: ActorId, jobs: readonly Release[], place: Place | undefined): void {
    this.#release(flow, jobs, place).catch(reportIfBug);
  }

  async #make(snapshot: Snapshot): Promise<void> {
    const flow = decodeFlow(snapshot);
    const taken: number[] = [];
    for (let at = 0; at < flow.nodes.length; at += JOBS_AT_ONCE) {
      const reports: NodeReport[] = [];
      const making = flow.spec.nodes.slice(at, at + JOBS_AT_ONCE).map(async (_, place) => {
        // It has reported since an earlier round, and may be gone. Nothing would release a new one.
        if (flow.nodes[at + place] !== NODE.waiting) return;
        const found = await this.#makeJob(flow, { id: flowIdOf(snapshot.id), node: at + place });
        if (found === "taken") taken.push(at + place);
        else if (found?.end) reports.push(found);
      });
      await Promise.allSettled(making);
      await Promise.all(making);
      await this.#report(snapshot.id, reports);
    }
    await this.#tell(snapshot.id, { kind: "made", taken });
  }

  /** Undefined: the job is new. */
  async #makeJob(
    { spec: { nodes, jobIds }, createdAtMs }: FlowState,
    { id, node }: { readonly id: string; readonly node: number },
  ): Promise<NodeReport | "taken" | undefined> {
    const [{ job: planned, edges }, jobId] = [nodes[node]!, jobIds![node]!];
    const place = { node, waits: true };
    for (let tries = 0; tries < CREATE_TRIES_MAX; tries++) {
      const nowMs = Math.max(this.clock.wallMs(), createdAtMs);
      const spec = readFlowJob(planned, { createdAtMs, nowMs });
      if (!planned.forgotten) {
        const time = planned.relative && { delayMs: spec.runAtMs - nowMs };
        const upfront = { flows: [{ id, ...place }], isParked: true, ...time } as const;
        const draft = draftOfState(parked({ ...newJob(spec, nowMs), upfront }), jobId);
        // Its flow has been accepted (store.S9).
        const { kind } = await this.system.create({ ...draft, needsRoom: false });
        if (kind === "created") return undefined;
      }
      const joined = await this.#ask(jobId, {
        kind: "join-flow",
        flow: id,
        node,
        queue: spec.queue,
        handlers: spec.limits?.handlers ?? null,
        mustWait: edges.length > 0 && !planned.forgotten,
      });
      const job = joined && decodeJob(joined.snapshot);
      if (joined && job && !job.purged) {
        if (joined.reply.kind !== "done") return "taken";
        const report = reportOf(job, joined.snapshot);
        const isMember = job.upfront?.flows.some((one) => one.id === id);
        return { ...(isMember ? report : asDeleted(report)), ...place };
      }
      if (planned.forgotten) return { ...asDeleted({ jobId, version: 0 }), ...place };
      if (job?.keepsId) await this.#ask(jobId, { kind: "purge", ifPastRetention: true }); // (job.TS2)
      await this.system.sweep({ nowMs: PURGED_EXPIRE_AT_MS, limit: SWEEP_ACTORS_MAX });
      await delay(PAUSE_MS, { clock: this.clock }); // (submit.F2)
    }
    throw new Fault("flow.make", "unavailable", { message: `${jobId} is still being deleted` });
  }

  async #release(
    flowId: ActorId,
    jobs: readonly Release[],
    place: Place | undefined,
  ): Promise<void> {
    const flow = flowIdOf(flowId);
    for (let at = 0; at < jobs.length; at += JOBS_AT_ONCE) {
      const some = jobs.slice(at, at + JOBS_AT_ONCE);
      const answers = await Promise.all(
        some.map(({ jobId, isEarly, priorities }) =>
          this.#ask(jobId, { kind: "release", flow, isEarly, place, priorities, tellsKey: true })
        ),
      );
      const released = answers.flatMap((answer) => answer?.snapshot ?? []);
      await joinKeys({ system: this.system, clock: this.clock }, released); // (order.T6)
      await this.#tell(flowId, { kind: "released", nodes: some.map(({ node }) => node) });
    }
  }

  async #report(flow: ActorId, all: readonly NodeReport[]): Promise<void> {
    let [from, chars] = [0, 0];
    for (const [at, { end }] of all.entries()) {
      chars += end?.detail.length ?? 0;
      if (chars < REPORTED_CHARS_MAX && at < all.length - 1) continue;
      await this.#tell(flow, { kind: "reported", reports: all.slice(from, at + 1) });
      [from, chars] = [at + 1, 0];
    }
  }

  #ask(job: ActorId, message: JobMessage) {
    return this.#send<JobReply>({ kind: JOB_KIND, id: job }, message);
  }

  #tell(flow: ActorId, message: FlowMessage) {
    return this.#send<FlowReply>({ kind: FLOW_KIND, id: flow }, message);
  }

  /** Undefined: there is no such actor. Rejects without an answer. */
  async #send<Reply>({ kind, id }: Pick<Snapshot, "kind" | "id">, message: unknown) {
    const outcome = await this.system.ref<unknown, Reply>(kind, id).ask(message);
    if (outcome.kind === "replied") return outcome;
    if (outcome.kind === "missing") return undefined;
    throw new Fault("flow.send", "unavailable", { message: `${id}: ${outcome.kind}` });
  }
}
