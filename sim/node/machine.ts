/**
 * Machine: the machine of one node: its processes start, die and pause, and it has a clock of its own.
 *
 * Intuition: processes come and go, the machine stays. Several machines on one recorder make a cluster.
 *
 * Invariants: sim.M1. At most one process of a machine is alive. sim.M2. After the end of faults, no process of a
 * machine dies.
 * @module
 */
import { actorId, type InstanceId, type NodeName } from "../../runtime/ids.ts";
import type { QueueSlotLimits } from "../../dispatch/slots.ts";
import { laneOf } from "../../actors/job/stored/indexing.ts";
import { CLOCK_SKEW_MS_MAX } from "../../runtime/limits.ts";
import { type FaultPlan, faultyStore } from "../../runtime/store/faulty_store.ts";
import type { StoreOp } from "../../runtime/store/wrapped_driver.ts";
import type { Observe, SimEvent } from "../record/events.ts";
import type { Mutation } from "../mutations/mutation.ts";
import type { Plan } from "../plan.ts";
import { WORKFLOW_HANDLER } from "../plans/workflows.ts";
import type { Random } from "../world/random.ts";
import type { Recorder } from "../record/recorder.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import { WallClock } from "../world/wall_clock.ts";
import type { StoreFaults } from "../world/store_faults.ts";
import { WORKER_HANDLERS } from "../fleet/plan.ts";
import { CallRate } from "./call_rate.ts";
import { addressOf, type ClusterNodeOptions } from "./cluster_node.ts";
import { SimProcess } from "./process.ts";

export interface MachineOptions {
  readonly name: string;
  /** The id of its node; absent: its name. */
  readonly id?: string | undefined;
  readonly plan: Plan;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly recorder: Recorder;
  readonly storeFaults: StoreFaults;
  readonly observe: Observe;
  readonly mutation: Mutation | null;
  /** The cluster; null: this machine is alone. */
  readonly cluster: Omit<ClusterNodeOptions, "random" | "address"> | null;
  readonly hasRemoteWorkers?: boolean;
  /** See `SimProcessOptions`. Absent: true. */
  readonly hasProtections?: boolean | undefined;
  readonly retriesOnProbation?: boolean | undefined;
}

/** Outlives its processes. */
export class Machine {
  readonly name: string;
  readonly wall: WallClock;
  /** The live process, or null. */
  process: SimProcess | null = null;
  /** What happens to each of its calls of the store; undefined: the same as to the other machines'. */
  storeLink: FaultPlan | ((op: StoreOp) => FaultPlan | undefined) | undefined;
  readonly #options: MachineOptions;
  readonly #limits = new Map<string, QueueSlotLimits>();
  #boots = 0;
  #healed = false;
  #leaving: SimProcess | null = null;
  #newcomerKnown = false;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.name = options.name;
    this.wall = new WallClock(options.time);
    const { clocksApartMs } = options.plan;
    if (clocksApartMs > 0) this.wall.jump(options.random.fork("wall").int(0, clocksApartMs));
  }

  /** True when its process runs, is to stay, takes part, and knows those of all machines. */
  get steady(): boolean {
    const { process } = this;
    if (process === null || process === this.#leaving || !process.life.running) return false;
    return process.system.participation.isMember && process.known === this.#options.plan.machines;
  }

  /** Its clock, or the time that its node keeps to while that clock is set back too far (roster.C1). */
  get nodeWall(): Pick<WallClock, "nowMs" | "latestSince"> {
    const keptMs = () => {
      const clock = this.process?.checkedClock;
      const ownMs = clock?.hasWitness ? clock.wallMs() : 0;
      return clock?.isFar || ownMs - this.wall.nowMs() > CLOCK_SKEW_MS_MAX ? ownMs : 0;
    };
    return {
      nowMs: () => Math.max(this.wall.nowMs(), keptMs()),
      latestSince: (sinceMs) => Math.max(this.wall.latestSince(sinceMs), keptMs()),
    };
  }

  /** Starts a process if none is alive (sim.M1). */
  boot(): void {
    if (this.process) return;
    const { name, plan, time, random, recorder, storeFaults, observe, mutation, cluster } =
      this.#options;
    const boot = `${name}.${++this.#boots}`;
    const rate = new CallRate(time, (calls) => observe({ kind: "hammered", boot, calls }));
    const store = faultyStore(recorder.storeOf(boot), {
      clock: time,
      decide: ({ op }) => {
        rate.count();
        const { storeLink } = this;
        return (typeof storeLink === "function" ? storeLink(op) : storeLink) ??
          storeFaults.fate(op);
      },
    });
    this.process = new SimProcess({
      claimant: { node: (this.#options.id ?? name) as NodeName, boot: boot as InstanceId },
      time,
      wall: this.wall,
      store,
      shards: plan.shards,
      slots: plan.slots,
      window: plan.window,
      permitGatesMax: plan.permitGatesMax,
      cluster: cluster &&
        { ...cluster, address: addressOf(name), random: random.fork(`${boot} company`) },
      random: random.fork(boot),
      observe: (event) => this.#pass(event),
      mutation,
      hasRemoteWorkers: this.#options.hasRemoteWorkers === true,
      hasProtections: this.#options.hasProtections ?? true,
      retriesOnProbation: this.#options.retriesOnProbation,
      limits: this.#limits,
      sharedLimits: plan.limits,
      knows: (handler) =>
        handler === "newcomer" ? this.#newcomerKnown : !WORKER_HANDLERS.includes(handler),
      healed: () => this.#healed,
      dieAt: this.#healed ? Infinity : plan.deaths[this.#boots - 1] ?? Infinity,
      died: () => this.#fell(random.fork(`down ${boot}`).int(20, 4_000)),
    });
    observe({ kind: "booted", boot });
    this.process.start();
  }

  /** Kills the process, as kill -9 does; another one starts `downMs` later. */
  crash(downMs: number): void {
    if (!this.process) return;
    this.process.life.kill();
    this.#fell(downMs);
  }

  /** Stops the process, as SIGTERM does; another one starts `downMs` after it has left. */
  leave(downMs: number): void {
    const { process } = this;
    this.#leaving = process;
    process?.life.enter(() =>
      process.leave(() => {
        if (this.process !== process) return;
        process.life.kill();
        this.#gone("left", downMs);
      })
    );
  }

  /** Stops the process for a while, as SIGSTOP does. */
  pause(forMs: number): void {
    const { process } = this;
    if (!process) return;
    const { time, observe } = this.#options;
    observe({ kind: "paused", boot: process.boot, forMs });
    process.life.pause();
    time.after(forMs, () => {
      if (process.life.dead) return;
      observe({ kind: "resumed", boot: process.boot });
      process.life.resume();
    });
  }

  /** Sets the limits of a queue, now and after every start. */
  limit(queue: string, limits: QueueSlotLimits): void {
    const lane = laneOf(queue);
    const { process } = this;
    this.#options.observe({ kind: "limited", lane, limits });
    this.#limits.set(lane, limits);
    process?.limit(lane, limits);
    process?.life.enter(() => process.system.limitsChanged());
  }

  /** Loads the handler that was missing so far. */
  learn(): void {
    this.#newcomerKnown = true;
    const { process } = this;
    process?.life.enter(() => process.tellHandlers());
  }

  /** Ends all faults of this machine (sim.M2), and starts it. */
  heal(): void {
    this.#healed = true;
    this.process?.life.immortal();
    for (const lane of this.#limits.keys()) {
      this.limit(lane.slice(lane.indexOf("/") + 1), { paused: false, concurrency: null });
    }
    this.boot();
  }

  #fell(downMs: number): void {
    const { process } = this;
    if (process) this.#leaveGhosts(process);
    this.#gone("crashed", downMs);
  }

  #gone(how: "crashed" | "left", downMs: number): void {
    const { time, observe } = this.#options;
    const boot = this.process?.boot ?? "";
    this.process = null;
    observe({ kind: "gone", boot, how });
    time.after(downMs, () => this.boot());
  }

  /** Some attempts of a crashed process report later, as if on an executor that survived it. */
  #leaveGhosts(process: SimProcess): void {
    const { plan, time, random, observe } = this.#options;
    for (const { key, name } of process.executor.begun()) {
      // Its result is checked, so none can be made up for it.
      if (name === WORKFLOW_HANDLER) continue;
      const draws = random.fork(`ghost ${key.token}`);
      if (!draws.chance(plan.ghostShare)) continue;
      time.after(draws.int(10, 5_000), () => {
        if (!this.process) return;
        const outcome = { kind: "ok", result: '"ghost"' } as const;
        observe({ kind: "ended", boot: process.boot, key, outcome });
        this.#report(key, outcome);
      });
    }
  }

  /** Passes on a process's events; some ends are reported again later, as a network would. */
  #pass(event: SimEvent): void {
    const { plan, time, random, observe } = this.#options;
    observe(event);
    if (event.kind !== "ended") return;
    const draws = random.fork(`echo ${event.key.token}`);
    if (!draws.chance(plan.ghostShare / 4)) return;
    time.after(draws.int(1, 3_000), () => this.#report(event.key, event.outcome));
  }

  #report(
    key: { jobId: string; token: string },
    outcome: Extract<SimEvent, { kind: "ended" }>["outcome"],
  ): void {
    const { process } = this;
    const message = { kind: "ended", token: key.token, outcome } as const;
    process?.life.enter(() => process.report(actorId(key.jobId), message));
  }
}
