/**
 * Deadlocks: knows which handlers wait for other jobs, and refuses a wait that could never end.
 *
 * Intuition: nothing is stored. While a handler waits, its client says so every second, to any node. That node remembers
 * it for a moment, and asks the others for theirs. Whatever is unknown, such as a node that doesn't answer, may go on.
 *
 * Invariant: deadlock.DL2. A node checks one wait at a time, and forgets a refused one. So it refuses only one of the
 * waits of a deadlock.
 * Not here: the search (search.ts).
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import { laneOf } from "../../actors/job/codec.ts";
import { hasList } from "../../actors/job/collect/list.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import { readJobsInTheWay } from "../../actors/schedule/run/retries_driver.ts";
import { isTenantLane } from "../../actors/tenant/lanes.ts";
import type { Dispatcher } from "../../dispatch/dispatcher_driver.ts";
import type { Slots } from "../../dispatch/slots.ts";
import type { TenantLimits } from "../../dispatch/tenant_limits_driver.ts";
import { takes } from "../../dispatch/workers/protocol.ts";
import type { WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { type ActorId, actorId, type InstanceId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { JobService } from "../jobs/service.ts";
import { findDeadlock, type Room, type Scene, type Waiter } from "./search.ts";

/** How long a wait counts after its check, ms. Clients repeat that after 1 s. */
const COUNTS_MS = 2_500;
/** How long the answers of other nodes are used, and waited for, ms. */
const ANSWERS_MS = 250;

export interface DeadlocksOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly nodes: Nodes;
  readonly system: Pick<ActorSystem, "read">;
  readonly jobs: Pick<JobService, "get">;
  readonly slots: Pick<
    Slots,
    "total" | "limitsOf" | "tenantsOf" | "isDedicated" | "countsAttempts"
  >;
  readonly tenantLimits: Pick<TenantLimits, "know">;
  /** The node that has the job's shard. Undefined: that isn't known, or this node is alone. */
  readonly ownerOf: (id: ActorId) => InstanceId | undefined;
  readonly dispatcher: Pick<Dispatcher, "hasHandler" | "isForWorkers">;
  readonly registry: Pick<WorkerRegistry, "all">;
  /** At-most-once jobs that this node's sandboxes run at once. */
  readonly dedicatedSandboxes: number;
}

interface NodeAnswer {
  readonly slots: number;
  readonly dedicatedSandboxes: number;
  readonly waiters: readonly Waiter[];
}

/** Undefined: that node hasn't answered. */
type Answers = ReadonlyMap<InstanceId, NodeAnswer | undefined>;

/** One per node. */
export class Deadlocks {
  readonly #options: DeadlocksOptions;
  readonly #channel: Channel<null, NodeAnswer>;
  readonly #waiters = new Map<ActorId, { readonly waiter: Waiter; untilMs: number }>();
  #others: { readonly answers: Promise<Answers>; readonly untilMs: number } | undefined;
  #lastCheck: Promise<unknown> = Promise.resolve();

  constructor(options: DeadlocksOptions) {
    this.#options = options;
    this.#channel = options.nodes.channel("jobs/waiters", () => this.#answer());
  }

  /**
   * The handler of the running `job` awaits these jobs. Resolves with why they can never end, if so. Rejects with `Fault`.
   * Without `counts`, the checks of other waits learn nothing of this one. With `mayGiveUp`, only its place under the limit
   * of its key counts, and only against jobs that have inherited the key: the program has never asked for that limit.
   */
  async check(
    { id, job }: { readonly id: ActorId; readonly job: JobState },
    awaited: readonly ActorId[],
    { counts, mayGiveUp }: { readonly counts: boolean; readonly mayGiveUp: boolean },
  ): Promise<string | undefined> {
    await this.#knowLimitsOf(job);
    const ofKey = this.#limitsOf(job).filter(({ isOfKey }) => isOfKey).map(({ name }) => name);
    if (mayGiveUp && (ofKey.length === 0 || !await this.#areHeirs(awaited, job))) return undefined;
    const holds = mayGiveUp ? ofKey : this.#placesOf(job);
    const waiter = { id, attempt: job.running!.number, awaited, holds, mayGiveUp };
    const entry = { waiter, untilMs: Infinity };
    if (counts) this.#waiters.set(id, entry);
    const check = this.#lastCheck.then(async () => {
      let needs: string | undefined;
      try {
        return needs = await findDeadlock(waiter, this.#scene(waiter));
      } finally {
        entry.untilMs = needs === undefined ? this.#options.clock.monotonicMs() + COUNTS_MS : -1;
      }
    });
    this.#lastCheck = check.catch(() => {}); // (deadlock.DL2)
    const needs = await check;
    if (needs === undefined) return undefined;
    const isForHeirs = ofKey.length > 0 && (mayGiveUp || await this.#areHeirs(awaited, job));
    return `job ${id} waits for job ${awaited[0]}, which can't end without ${
      needs.replace("its", "the waiting job's")
    }. ${USE_CALL} ${isForHeirs ? HEIRS_ADVICE : ADVICE}`;
  }

  /** Whether all these jobs can have inherited their key from `job`. An older one, such as its parent, can't. */
  async #areHeirs(ids: readonly ActorId[], job: JobState): Promise<boolean> {
    for (const id of ids) {
      const one = ownJob(await this.#options.system.read(id), {});
      if (one?.spec.keyOrigin !== "caller" || one.createdAtMs < job.createdAtMs) return false;
      if (one.spec.concurrencyKey !== job.spec.concurrencyKey) return false;
    }
    return true;
  }

  #answer(): NodeAnswer {
    const { clock, slots, dedicatedSandboxes } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [id, { untilMs }] of this.#waiters) if (untilMs < nowMs) this.#waiters.delete(id);
    const waiters = Array.from(this.#waiters.values(), ({ waiter }) => waiter);
    return { slots: slots.total, dedicatedSandboxes, waiters };
  }

  async #answers(): Promise<Answers> {
    const { clock, nodes } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#others === undefined || this.#others.untilMs < nowMs) {
      const asked = nodes.others().map(async ({ boot }) => {
        const answer = this.#channel.ask(boot, null, { deadlineMs: ANSWERS_MS });
        return [boot, await answer.catch(fallBackTo(undefined))] as const;
      });
      const answers = Promise.all(asked).then((all) => new Map(all));
      this.#others = { answers, untilMs: nowMs + 2 * ANSWERS_MS };
    }
    return new Map([...await this.#others.answers, [nodes.self, this.#answer()]]);
  }

  #scene(asker: Waiter): Scene {
    const { system, jobs } = this.#options;
    const read = new Map<ActorId, Promise<JobState | undefined>>();
    const answers = this.#answers();
    // Behind a load balancer, several nodes know a waiter.
    const waiters = answers.then((all) => {
      const known = [...all.values().flatMap((one) => one?.waiters ?? []), asker];
      return [...new Map(known.map((one) => [one.id, one])).values()];
    });
    return {
      job: (id) => read.getOrInsertComputed(id, async () => ownJob(await system.read(id), {})),
      waiters: () => waiters,
      roomsFor: async (id, job) => {
        await this.#knowLimitsOf(job);
        return this.#roomsFor({ id, job }, await answers, await waiters);
      },
      async keyHolderOf(id) {
        const holder = (await jobs.get(id))?.waiting?.blockedBy;
        return holder === undefined ? undefined : actorId(holder);
      },
      parentsOf: (job) => this.#parentsOf(job),
      otherRunsOf: (job) => readJobsInTheWay(system, job.awaitsSchedule!),
    };
  }

  async #parentsOf({ upfront }: JobState): Promise<ActorId[]> {
    const parents: ActorId[] = [];
    for (const { id, node, waits } of upfront?.flows ?? []) {
      const stored = waits ? await this.#options.system.read(flowActorId(id)) : undefined;
      const flow = stored?.kind === FLOW_KIND ? ifReadable(() => decodeFlow(stored)) : undefined;
      for (const { parent } of flow?.graph.edgesOf(node) ?? []) {
        const parentId = flow!.spec.jobIds?.[parent];
        if (parentId) parents.push(actorId(parentId));
      }
    }
    return parents;
  }

  /** The names of the rooms in which a running job has a place. */
  #placesOf(job: JobState): string[] {
    const { boot, worker } = job.running!;
    const limits = this.#limitsOf(job).map(({ name }) => name);
    if (worker !== undefined) return [...limits, `worker ${worker.id}`];
    const { delivery, name } = job.spec;
    const sandbox = delivery === "at-most-once"
      ? [`sandboxes ${boot}`, `sandboxes ${boot} ${name}`]
      : [];
    return [...limits, `node ${boot}`, ...sandbox];
  }

  #knowLimitsOf({ spec: { queue, concurrencyKey } }: JobState): Promise<void> {
    const { slots, tenantLimits } = this.#options;
    return tenantLimits.know(slots.tenantsOf(laneOf(queue, concurrencyKey)));
  }

  #limitsOf(
    { spec: { queue, concurrencyKey } }: JobState,
  ): (Room & { readonly isOfKey: boolean })[] {
    const [line, lane] = [laneOf(queue), laneOf(queue, concurrencyKey)];
    return this.#options.slots.limitsOf(lane).map(({ name, concurrency: size }) => {
      const whose = name === line
        ? "queue"
        : name === lane
        ? "key"
        : isTenantLane(name)
        ? "tenant"
        : "namespace";
      const title = `the ${size} that its ${whose} allows`;
      return { name: `limit ${name}`, size, title, isOfKey: whose === "key" || whose === "tenant" };
    });
  }

  #roomsFor(
    { id, job }: { readonly id: ActorId; readonly job: JobState },
    answers: Answers,
    waiters: readonly Waiter[],
  ): Room[][] {
    const { slots, nodes, dispatcher, registry, ownerOf } = this.#options;
    const { spec } = job;
    const limits = this.#limitsOf(job).map((room) => [room]);
    if (slots.isDedicated(laneOf(spec.queue))) return limits;
    const runners = [...answers].filter(([boot, answer]) =>
      answer?.slots !== 0 &&
      dispatcher.hasHandler(spec.name, boot === nodes.self ? undefined : { boot }, hasList(spec))
    );
    // A job that has limits, or lacks a sandbox, waits for its owner if that can run it (dispatch/peer_runner_driver.ts).
    const owner = runners.filter(([boot]) => boot === ownerOf(id));
    const nearest = owner.length > 0 && !nodes.hasSlow ? owner : runners;
    const isLimited = slots.countsAttempts(laneOf(spec.queue, spec.concurrencyKey));
    const ofNodes = (isLimited ? nearest : runners).map(([boot, answer]) =>
      slotsOf("node", boot, answer?.slots)
    );
    const isForWorkers = job.waiting === "handler" || dispatcher.isForWorkers(spec);
    const ofWorkers = (isForWorkers ? registry.all() : [])
      .filter(({ state, worker }) => state === "working" && takes(worker, spec))
      .map(({ worker }) => slotsOf("worker", worker.id, worker.concurrency));
    const needs = [...limits, [...ofNodes, ...ofWorkers]];
    if (spec.delivery !== "at-most-once" || job.waiting !== "handler") return needs;
    const sandboxes = nearest.map(([boot, answer]) => {
      // Each handler can always run one.
      const hasOne = waiters.some(({ holds }) => holds.includes(`sandboxes ${boot} ${spec.name}`));
      const size = hasOne && answer ? answer.dedicatedSandboxes : Infinity;
      return { name: `sandboxes ${boot}`, size, title: `its node's ${size} dedicated sandboxes` };
    });
    return [...needs, [...sandboxes, ...ofWorkers]];
  }
}

const USE_CALL = "Use ctx.call (in Go, orrery.Call), which frees the job's slot while it waits.";
const HEIRS_ADVICE = "Or keep the awaited job from inheriting the key: in Python, submit it with " +
  ".options(concurrency_key=orrery.NO_KEY)";
const ADVICE =
  "A job with the same ordered or unique key, or the retry of another run of the same schedule, " +
  "can only run afterwards, so don't wait for it. " +
  "If the handler gives up this wait by itself, as in a race against a timer, give that limit to " +
  "the wait: in JavaScript `signal: AbortSignal.timeout(ms)`, in Python `timeout`, in Go a " +
  "context with a deadline";

function slotsOf(kind: "node" | "worker", id: string, slots: number | null | undefined): Room {
  const size = slots ?? Infinity;
  return { name: `${kind} ${id}`, size, title: `the ${size} slots of its ${kind}` };
}
