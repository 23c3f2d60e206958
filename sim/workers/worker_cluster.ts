/**
 * WorkerCluster: simulated nodes behind a load balancer, as remote workers and their clients see them.
 * @module
 */
import { decodeJob, draftOfState, newJob } from "../../actors/job/codec.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import type { Clock } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { type StoreInterceptor, wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { MemoryHub, type MessageInFlight } from "../../runtime/transport/memory.ts";
import {
  type WorkAnswer,
  WorkerService,
  type WorkRequest,
} from "../../services/workers/worker_service.ts";
import { addressOf } from "../node/cluster_node.ts";
import { Machine, type MachineOptions } from "../node/machine.ts";
import type { SimProcess } from "../node/process.ts";
import { type Plan, planOf } from "../plan.ts";
import type { Observe } from "../record/events.ts";
import { Ledger } from "../record/ledger.ts";
import { Recorder } from "../record/recorder.ts";
import { Random } from "../world/random.ts";
import { StoreFaults } from "../world/store_faults.ts";
import { VirtualTime } from "../world/virtual_time.ts";
import { WallClock } from "../world/wall_clock.ts";

/** The name of jobs that are given none: no node has its handler. */
export const HANDLER = "newcomer";

export interface WorkerClusterOptions
  extends Pick<MachineOptions, "hasProtections" | "retriesOnProbation"> {
  readonly nodes: number;
  /** The share of requests, and of answers, that are lost. */
  readonly loss: number;
  readonly limits: ReturnType<typeof planOf>["limits"];
  /** Present: each node has so many, and holds as many due jobs in memory as a real one. */
  readonly slots?: number;
  readonly observe?: Observe;
  readonly shards?: number;
  /** In place of those of a real node. */
  readonly bounds?: Pick<Plan, "window" | "permitGatesMax">;
  /** Wraps the nodes' calls of the store. */
  readonly around?: StoreInterceptor;
}

/** How a node differs from the others. */
interface NodeSettings {
  readonly id?: string;
  readonly key?: string;
  /** It has no port for other nodes. */
  readonly isSingle?: boolean;
}

export class WorkerCluster {
  /** Broken promises, and whatever a node has logged. */
  readonly failures: string[] = [];
  readonly time = new VirtualTime(5_000_000);
  readonly random: Random;
  readonly storeFaults: StoreFaults;
  readonly machines: Machine[] = [];
  /** Those that get requests. */
  backends: readonly Machine[];
  readonly store: MemoryStore;
  readonly ledger = new Ledger();
  readonly #wall = new WallClock(this.time);
  readonly #common: Omit<MachineOptions, "name" | "random">;
  readonly #delays = new Set<(message: MessageInFlight) => number>();
  readonly #loss: number;

  constructor(seed: number, options: WorkerClusterOptions) {
    const { nodes, loss, limits, slots, observe, shards = 12, bounds, around } = options;
    const { time } = this;
    const random = this.random = new Random(seed).fork("workers");
    const names = Array.from({ length: nodes }, (_, at) => "abcdefg"[at] ?? `n${at}`);
    const plan = {
      ...planOf(seed),
      machines: nodes,
      shards,
      deaths: [],
      ghostShare: 0,
      limits,
      ...(slots !== undefined && { slots, window: undefined }),
      ...bounds,
    };
    this.#loss = loss;
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.store = new MemoryStore(clock, plan);
    this.storeFaults = new StoreFaults(random.fork("store"), 5);
    const hub = new MemoryHub(clock, {
      fate: (message) => {
        const addedMs = this.#delays.values().reduce((sum, msOf) => sum + msOf(message), 0);
        return addedMs === Infinity ? [] : [random.int(1, 3) + addedMs];
      },
    });
    this.#common = {
      plan,
      time,
      mutation: null,
      hasRemoteWorkers: true,
      hasProtections: options.hasProtections,
      retriesOnProbation: options.retriesOnProbation,
      storeFaults: this.storeFaults,
      recorder: new Recorder({
        inner: around ? wrapStore(this.store, around) : this.store,
        time,
        ledger: this.ledger,
        observe: (event) => this.ledger.record(event, time.nowMs),
      }),
      cluster: names.length === 1 ? null : { hub, seeds: names.map(addressOf) },
      observe: (event) =>
        event.kind === "logged" ? this.failures.push(event.text) : observe?.(event),
    };
    this.backends = names.map((name) => this.add(name));
    for (const machine of this.machines) machine.boot();
  }

  /** Adds a machine, whose node is not started yet. */
  add(name: string, { id, key = "production", isSingle = false }: NodeSettings = {}): Machine {
    const cluster = isSingle ? null : this.#common.cluster && { ...this.#common.cluster, key };
    const random = this.random.fork(name);
    const machine = new Machine({ ...this.#common, name, id, cluster, random });
    this.machines.push(machine);
    return machine;
  }

  /** Such messages between nodes are lost, until the returned function is called. */
  drop(isLost: (message: MessageInFlight) => boolean): () => void {
    return this.delay((message) => isLost(message) ? Infinity : 0);
  }

  /** Messages between nodes take so much longer, until the returned function is called. */
  delay(msOf: (message: MessageInFlight) => number): () => void {
    this.#delays.add(msOf);
    return () => this.#delays.delete(msOf);
  }

  /** Where the load balancer sends a request. */
  anyProcess(): SimProcess | null {
    return this.backends.length === 0 ? null : this.random.pick(this.backends).process;
  }

  fail(message: string): void {
    this.failures.push(`at ${this.time.nowMs} ms: ${message}`);
  }

  /**
   * The answer of `machine`, by default a random one; undefined if none comes within `patienceMs`.
   * `onVerdicts` asks for early verdicts, and gets them.
   */
  request(
    request: WorkRequest,
    { patienceMs, machine, onVerdicts }: {
      readonly patienceMs: number;
      readonly machine: Machine | undefined;
      readonly onVerdicts?: ((verdicts: WorkAnswer["verdicts"]) => void) | undefined;
    },
  ): Promise<WorkAnswer | undefined> {
    const { time, random } = this;
    return new Promise((resolve) => {
      time.after(patienceMs, () => resolve(undefined));
      const process = machine ? machine.process : this.anyProcess();
      const workers = process?.workers;
      if (!process || !workers || random.chance(this.#loss)) {
        return void time.after(random.int(1, 50), () => resolve(undefined));
      }
      const { clock, system, life } = process;
      const deps = { clock, system, workers, isMissing: () => false };
      const answer = (value: WorkAnswer | undefined) =>
        life.enter(() => {
          const isLost = random.chance(this.#loss);
          time.after(random.int(1, 3), () => resolve(isLost ? undefined : value));
        });
      const sendAhead = onVerdicts && ((verdicts: WorkAnswer["verdicts"]) => {
        const isLost = random.chance(this.#loss);
        time.after(random.int(1, 3), () => isLost ? resolve(undefined) : onVerdicts(verdicts));
        return true;
      });
      time.after(
        random.int(1, 3),
        () =>
          life.enter(() =>
            void new WorkerService(deps).exchange(request, { sendAhead }).then(
              answer,
              () => answer(undefined),
            )
          ),
      );
    });
  }

  /** Repeats the submission until a node has answered. `waits`: whether or not a worker is there. */
  async submit(id: string, options: Partial<JobSpec> = {}, waits?: "handler"): Promise<void> {
    const timer = this.time.after(1_000, () => void this.submit(id, options, waits));
    const process = this.anyProcess();
    if (process === null) return;
    if (!process.life.running) await process.life.turn();
    const nowMs = process.clock.wallMs();
    const spec = { ...SPEC_DEFAULTS, name: HANDLER, runAtMs: nowMs, ...options };
    const waiting = process.workers?.registry.serves(spec.name) ? "handler" : waits ?? null;
    await process.system.create(draftOfState({ ...newJob(spec, nowMs), waiting }, actorId(id)))
      .then(() => timer.cancel(), () => {});
  }

  async stored(ids: readonly string[]): Promise<(JobState | undefined)[]> {
    const loaded = await Promise.all(ids.map((id) => this.store.load([actorId(id)])));
    return loaded.map(([snapshot]) => snapshot && decodeJob(snapshot));
  }
}
