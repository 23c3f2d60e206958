/**
 * WorkerCluster: simulated nodes behind a load balancer, as remote workers and their clients see them.
 * @module
 */
import { decodeJob, draftOfState, newJob } from "../../actors/job/codec.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { OPEN_GATE } from "../../services/versions/version_gate.ts";
import type { Clock } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { MemoryHub } from "../../runtime/transport/memory.ts";
import {
  type WorkAnswer,
  WorkerService,
  type WorkRequest,
} from "../../services/workers/worker_service.ts";
import { addressOf } from "../node/cluster_node.ts";
import { Machine } from "../node/machine.ts";
import { planOf } from "../plan.ts";
import type { Observe } from "../record/events.ts";
import { Ledger } from "../record/ledger.ts";
import { Recorder } from "../record/recorder.ts";
import { Random } from "../world/random.ts";
import { StoreFaults } from "../world/store_faults.ts";
import { VirtualTime } from "../world/virtual_time.ts";
import { WallClock } from "../world/wall_clock.ts";

/** The name of jobs that are given none: no node has its handler. */
export const HANDLER = "newcomer";

export interface WorkerClusterOptions {
  readonly nodes: 1 | 3;
  /** The share of requests, and of answers, that are lost. */
  readonly loss: number;
  readonly limits: ReturnType<typeof planOf>["limits"];
  /** Present: each node has so many, and holds as many due jobs in memory as a real one. */
  readonly slots?: number;
  readonly observe?: Observe;
}

export class WorkerCluster {
  /** Broken promises, and whatever a node has logged. */
  readonly failures: string[] = [];
  readonly time = new VirtualTime(5_000_000);
  readonly random: Random;
  readonly storeFaults: StoreFaults;
  readonly machines: readonly Machine[];
  readonly ledger = new Ledger();
  readonly #wall = new WallClock(this.time);
  readonly #store: MemoryStore;
  readonly #loss: number;

  constructor(seed: number, { nodes, loss, limits, slots, observe }: WorkerClusterOptions) {
    const { time } = this;
    const random = this.random = new Random(seed).fork("workers");
    const names = ["a", "b", "c"].slice(0, nodes);
    const plan = {
      ...planOf(seed),
      machines: nodes,
      shards: 12,
      deaths: [],
      ghostShare: 0,
      limits,
      ...(slots !== undefined && { slots, window: undefined }),
    };
    this.#loss = loss;
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.#store = new MemoryStore(clock, plan);
    this.storeFaults = new StoreFaults(random.fork("store"), 5);
    const hub = new MemoryHub(clock, { fate: () => [random.int(1, 3)] });
    const common = {
      plan,
      time,
      mutation: null,
      hasRemoteWorkers: true,
      storeFaults: this.storeFaults,
      recorder: new Recorder({
        inner: this.#store,
        time,
        ledger: this.ledger,
        observe: (event) => this.ledger.record(event, time.nowMs),
      }),
      cluster: names.length === 1 ? null : { hub, seeds: names.map(addressOf) },
    };
    this.machines = names.map((name) =>
      new Machine({
        ...common,
        name,
        random: random.fork(name),
        observe: (event) =>
          event.kind === "logged" ? this.failures.push(event.text) : observe?.(event),
      })
    );
    for (const machine of this.machines) machine.boot();
  }

  fail(message: string): void {
    this.failures.push(`at ${this.time.nowMs} ms: ${message}`);
  }

  /** The answer of `machine`, by default a random one; undefined if none comes within `patienceMs`. */
  request(
    request: WorkRequest,
    { patienceMs, machine }: { readonly patienceMs: number; readonly machine: Machine | undefined },
  ): Promise<WorkAnswer | undefined> {
    const { time, random } = this;
    return new Promise((resolve) => {
      time.after(patienceMs, () => resolve(undefined));
      const { process } = machine ?? random.pick(this.machines);
      const workers = process?.workers;
      if (!process || !workers || random.chance(this.#loss)) {
        return void time.after(random.int(1, 50), () => resolve(undefined));
      }
      const { clock, system, life } = process;
      const deps = { clock, system, workers, versions: OPEN_GATE, isMissing: () => false };
      const answer = (value: WorkAnswer | undefined) =>
        life.enter(() => {
          const isLost = random.chance(this.#loss);
          time.after(random.int(1, 3), () => resolve(isLost ? undefined : value));
        });
      time.after(
        random.int(1, 3),
        () =>
          life.enter(() =>
            void new WorkerService(deps).exchange(request).then(answer, () => answer(undefined))
          ),
      );
    });
  }

  /** Repeats the submission until a node has answered. */
  async submit(id: string, options: Partial<JobSpec> = {}): Promise<void> {
    const timer = this.time.after(1_000, () => void this.submit(id, options));
    const { process } = this.random.pick(this.machines);
    if (!process?.life.running) return;
    const nowMs = process.clock.wallMs();
    const spec = { ...SPEC_DEFAULTS, name: HANDLER, runAtMs: nowMs, ...options };
    const waiting = process.workers?.registry.serves(spec.name) ? "handler" : null;
    await process.system.create(draftOfState({ ...newJob(spec, nowMs), waiting }, actorId(id)))
      .then(() => timer.cancel(), () => {});
  }

  async stored(ids: readonly string[]): Promise<(JobState | undefined)[]> {
    const loaded = await Promise.all(ids.map((id) => this.#store.load([actorId(id)])));
    return loaded.map(([snapshot]) => snapshot && decodeJob(snapshot));
  }
}
