/**
 * Run: simulates one seed.
 *
 * Intuition: first the whole plan is carried out (safety: no promise may be broken, whatever happens). Then all faults
 * end, there are no limits, every handler is loaded and all handlers are short. Now all work must end within a bound
 * (liveness), and the final state must be correct.
 *
 * Invariant: sim.U1. A run is a function of its seed and its mutation: trace and verdict repeat.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import { WRITE_FAULT_SHOWN_MS } from "../runtime/limits.ts";
import { MemoryStore } from "../runtime/store/memory.ts";
import type { Store } from "../runtime/store/port.ts";
import { MemoryHub } from "../runtime/transport/memory.ts";
import { CHECKERS } from "./checkers/all.ts";
import type { CheckerRun } from "./checkers/checker.ts";
import { FUTURE_MS, HEALING_MS_MAX, restless } from "./checkers/rest.ts";
import type { PlannedAction } from "./plans/planned_action.ts";
import { collectPlanOf } from "./collect_plan.ts";
import { Clients } from "./world/clients.ts";
import {
  cancelByVersion,
  CONCURRENT_WRITER,
  type ConcurrentWriterOptions,
} from "./world/concurrent_writer.ts";
import type { SimEvent } from "./record/events.ts";
import { Ledger } from "./record/ledger.ts";
import type { Mutation } from "./mutations/mutation.ts";
import { Machine, type MachineOptions } from "./node/machine.ts";
import { clusterPlanOf } from "./cluster_plan.ts";
import { addressOf } from "./node/cluster_node.ts";
import { type Plan, planOf } from "./plan.ts";
import { Random } from "./world/random.ts";
import { Recorder } from "./record/recorder.ts";
import { Trace } from "./record/trace.ts";
import { VirtualTime } from "./world/virtual_time.ts";
import { FlowClients } from "./world/flow_clients.ts";
import { KeyClients } from "./world/key_clients.ts";
import { Producers } from "./world/producers.ts";
import { ScheduleClients } from "./world/schedule_clients.ts";
import { Senders } from "./world/senders.ts";
import { SignalClients } from "./world/signal_clients.ts";
import { fastestOf, WallClock } from "./world/wall_clock.ts";
import { StoreFaults } from "./world/store_faults.ts";

/** For this long after the end of faults, and after a start, earlier calls may still be under way, ms. */
const STRAGGLERS_MS = 6_000;
/** How long a run goes on after its work is done, ms: until old faults are no longer reported. */
const REST_MS = WRITE_FAULT_SHOWN_MS + 1_000;

/** Names of the machines. */
const NAMES = "abcdefgh";

/** A promise that was broken. */
export interface Failure {
  readonly checker: string;
  readonly job: string | null;
  readonly message: string;
}

/** The result of a run. */
export interface RunReport {
  readonly seed: number;
  readonly failure: Failure | null;
  readonly hash: string;
  readonly trace: Trace;
  readonly plan: Plan;
  readonly stats: RunStats;
}

/** Counters of a run. */
export interface RunStats {
  readonly virtualMs: number;
  readonly ticks: number;
  readonly events: number;
  readonly jobs: number;
  readonly commits: number;
  readonly boots: number;
}

export interface RunOptions {
  readonly mutation?: Mutation | null;
  /** Several nodes on one store. */
  readonly cluster?: boolean;
  /** Items for lists in place of most other work; then the seed decides about a cluster. */
  readonly collects?: boolean;
  /** Ticks after which the run counts as a livelock. */
  readonly ticksMax?: number;
}

/** Runs `seed`, in the build of `mutation` if one is given (sim.U1). */
export async function run(seed: number, options: RunOptions = {}): Promise<RunReport> {
  const draw = options.collects ? collectPlanOf : options.cluster ? clusterPlanOf : planOf;
  const world = new World(draw(seed), options);
  const uncaught = (event: PromiseRejectionEvent) => {
    event.preventDefault();
    world.fail("no-crash", { job: null, message: textOf(event.reason) });
  };
  globalThis.addEventListener("unhandledrejection", uncaught);
  try {
    await world.live();
  } catch (error) {
    world.fail("no-crash", { job: null, message: textOf(error) });
  } finally {
    globalThis.removeEventListener("unhandledrejection", uncaught);
  }
  return world.report();
}

/** The simulated environment of one run. */
class World {
  readonly #plan: Plan;
  readonly #time: VirtualTime;
  readonly #ledger = new Ledger();
  readonly #trace = new Trace();
  readonly #store: Store;
  readonly #storeFaults: StoreFaults;
  readonly #machines: readonly Machine[];
  readonly #wall: Pick<WallClock, "nowMs" | "latestSince">;
  /** Addresses whose messages are lost, with the number of cuts under way. */
  readonly #cut = new Map<string, number>();
  readonly #storeWall: WallClock;
  readonly #clients: Clients;
  readonly #schedulers: ScheduleClients;
  readonly #flows: FlowClients;
  readonly #keys: KeyClients;
  readonly #producers: Producers;
  readonly #senders: Senders;
  readonly #signals: SignalClients;
  readonly #concurrentWriter: ConcurrentWriterOptions;
  readonly #watches: readonly CheckerRun[];
  #failure: Failure | null = null;
  #boots = 0;
  #unsteadyMs = 0;
  #healed = false;

  constructor(plan: Plan, { mutation = null, ticksMax = Infinity }: RunOptions) {
    this.#plan = plan;
    const time = new VirtualTime(ticksMax);
    this.#time = time;
    const ledger = this.#ledger;
    const random = new Random(plan.seed).fork("world");
    const observe = (event: SimEvent) => this.#observe(event);
    this.#storeWall = new WallClock(time);
    const memory = new MemoryStore({ wallMs: () => this.#storeWall.nowMs() }, plan);
    this.#store = memory;
    const recorder = new Recorder({
      inner: mutation?.store?.(memory) ?? memory,
      time,
      ledger,
      observe,
    });
    this.#concurrentWriter = {
      store: recorder.storeOf(CONCURRENT_WRITER),
      shards: plan.shards,
      time,
      wall: this.#storeWall,
    };
    this.#storeFaults = new StoreFaults(random.fork("sky"), plan.latencyMsMax);
    const cluster = plan.machines === 1 ? null : this.#clusterOptions(random.fork("network"));
    const machine = {
      plan,
      time,
      recorder,
      storeFaults: this.#storeFaults,
      observe,
      mutation,
      cluster,
    };
    this.#machines = Array.from({ length: plan.machines }, (_, at) => {
      const name = NAMES.charAt(at);
      return new Machine({ ...machine, name, random: random.fork(at === 0 ? "machine" : name) });
    });
    this.#wall = fastestOf(this.#machines.map(({ nodeWall }) => nodeWall));
    let request = 0;
    const next = () => this.#machines[request++ % plan.machines] as Machine;
    this.#clients = new Clients({ next, time, observe, mutation });
    this.#schedulers = new ScheduleClients({ next, time, observe });
    this.#flows = new FlowClients(next);
    this.#keys = new KeyClients({ next, time, observe, random: random.fork("keys") });
    this.#producers = new Producers({ next, time, untilMs: plan.healAtMs });
    this.#senders = new Senders({
      machines: this.#machines,
      time,
      random: random.fork("senders"),
      observe,
      command: (change) => this.#clients.command(change),
      untilMs: plan.healAtMs,
    });
    this.#signals = new SignalClients({ next, time, healAtMs: plan.healAtMs });
    this.#watches = CHECKERS.filter(({ alone }) => !alone || plan.machines === 1)
      .map(({ name, watch }) =>
        watch({
          plan,
          ledger,
          time,
          wall: this.#wall,
          storeWall: this.#storeWall,
          fail: (job, message) => this.fail(name, { job, message }),
        })
      );
  }

  /** Records a broken promise; the first one counts. */
  fail(checker: string, what: { job: string | null; message: string }): void {
    this.#failure ??= { checker, ...what };
  }

  /** Carries out the plan, ends all faults, and waits until all work is done. */
  async live(): Promise<void> {
    const { jobs, schedules, flows, keyed, actions, healAtMs } = this.#plan;
    for (const machine of this.#machines) machine.boot();
    for (const job of jobs) {
      for (const atMs of [job.atMs, ...job.repeatsAtMs]) {
        this.#time.after(atMs, () => this.#clients.submit(job));
      }
    }
    for (const schedule of schedules) {
      this.#time.after(schedule.atMs, () => this.#schedulers.create(schedule));
    }
    for (const flow of flows) this.#time.after(flow.atMs, () => this.#flows.submit(flow));
    for (const one of keyed) this.#time.after(one.atMs, () => this.#keys.submit(one));
    for (const { atMs, batches } of this.#plan.producers) {
      this.#time.after(atMs, () => this.#producers.produce(batches));
    }
    for (const one of this.#plan.senders) this.#time.after(one.atMs, () => this.#senders.send(one));
    for (const action of actions) this.#time.after(action.atMs, () => this.#perform(action));
    await this.#until(healAtMs);
    this.#heal();
    await this.#comeToRest();
    if (this.#failure) return;
    const processes = this.#machines.flatMap(({ process }) => process ?? []);
    const [process] = processes;
    if (!process || processes.length < this.#machines.length) {
      return this.fail("liveness", { job: null, message: "a process is not alive" });
    }
    let asked = false;
    void this.#ask({ process, processes, store: this.#store }).then(() => asked = true);
    await this.#time.runUntil(() => asked || this.#failure !== null);
  }

  report(): RunReport {
    let commits = 0;
    for (const file of this.#ledger.jobs.values()) commits += file.commits.length;
    return {
      seed: this.#plan.seed,
      failure: this.#failure,
      hash: this.#trace.hash,
      trace: this.#trace,
      plan: this.#plan,
      stats: {
        virtualMs: this.#time.nowMs,
        ticks: this.#time.ticks,
        events: this.#trace.length,
        jobs: this.#ledger.jobs.size,
        commits,
        boots: this.#boots,
      },
    };
  }

  #observe(event: SimEvent): void {
    if (this.#failure) return;
    if (event.kind === "booted") this.#boots++;
    this.#trace.add(this.#time.nowMs, event);
    this.#ledger.record(event, this.#time.nowMs);
    try {
      for (const watch of this.#watches) watch.see?.(event);
    } catch (error) {
      // Recorded here, because the code under test, which reported the event, might catch an error.
      this.fail("simulator", { job: null, message: textOf(error) });
    }
  }

  #until(atMs: number): Promise<void> {
    this.#time.after(atMs - this.#time.nowMs, () => {});
    return this.#time.runUntil(() => this.#failure !== null || this.#time.nowMs >= atMs);
  }

  async #comeToRest(): Promise<void> {
    const healedAtMs = this.#time.nowMs;
    const dueBeforeMs = this.#wall.nowMs() + FUTURE_MS;
    let nextLookMs = healedAtMs;
    await this.#time.runUntil(() => {
      const { nowMs } = this.#time;
      if (this.#failure || nowMs > healedAtMs + HEALING_MS_MAX) return true;
      if (nowMs < nextLookMs) return false;
      nextLookMs = nowMs + 200;
      // A node that was paused just before the healing may be left out as slow for a while.
      const isBack = ({ steady, process }: Machine) =>
        steady && process?.system.participation.exclusion?.reason !== "slow";
      if (!this.#machines.every(isBack)) this.#unsteadyMs = nowMs;
      return restless(this.#ledger, dueBeforeMs).length === 0 &&
        nowMs > Math.max(healedAtMs, this.#unsteadyMs) + STRAGGLERS_MS;
    });
    await this.#until(this.#time.nowMs + REST_MS);
  }

  async #ask(world: Parameters<NonNullable<CheckerRun["atRest"]>>[0]): Promise<void> {
    for (const watch of this.#watches) await watch.atRest?.(world);
  }

  /** Only the first machine ever gets the missing handler, so it runs the others' jobs of that name, too. */
  #learn(): void {
    this.#machines[0]?.learn();
  }

  #heal(): void {
    this.#learn();
    this.#healed = true;
    this.#observe({ kind: "healed" });
    this.#setFaultProfile("fair");
    this.#cut.clear();
    this.#alignClocks();
    for (const machine of this.#machines) machine.heal();
    this.#schedulers.endAll();
  }

  /** A node whose clock is far from the others' would take no part for ever. */
  #alignClocks(): void {
    const fastestMs = Math.max(...this.#machines.map(({ wall }) => wall.nowMs()));
    for (const { wall } of this.#machines) {
      const byMs = fastestMs - wall.nowMs();
      if (byMs <= this.#plan.clocksApartMs) continue;
      wall.jump(byMs);
      this.#observe({ kind: "jumped", clock: "node", byMs });
    }
  }

  /** The network between the nodes: loses messages by the plan, and all messages of nodes that are cut off. */
  #clusterOptions(random: Random): MachineOptions["cluster"] {
    const { machines, lossShare } = this.#plan;
    const time = this.#time;
    const clock: Clock = {
      wallMs: () => this.#storeWall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    const isCut = (address: string) => (this.#cut.get(address.charAt(0)) ?? 0) > 0;
    const hub = new MemoryHub(clock, {
      fate: ({ from, to }) => {
        if (isCut(from) || isCut(to)) return [];
        if (!this.#healed && random.chance(lossShare)) return [];
        return [random.int(1, 3)];
      },
    });
    const seeds = Array.from({ length: machines }, (_, at) => addressOf(NAMES.charAt(at)));
    return { hub, seeds };
  }

  /** The machine that an action applies to. */
  #victim({ atMs }: PlannedAction): Machine {
    return this.#machines[atMs % this.#machines.length] as Machine;
  }

  #cutOff(machine: Machine, forMs: number): void {
    const { name } = machine;
    const change = (by: number) => this.#cut.set(name, (this.#cut.get(name) ?? 0) + by);
    this.#observe({ kind: "cut", node: name, forMs });
    change(1);
    this.#time.after(forMs, () => this.#healed || change(-1));
  }

  #setFaultProfile(profile: StoreFaults["profile"]): void {
    this.#storeFaults.profile = profile;
    this.#observe({ kind: "weather", profile });
  }

  #perform(action: PlannedAction): void {
    if (action.atMs >= this.#plan.healAtMs) return;
    const machine = this.#victim(action);
    switch (action.kind) {
      case "flow":
        return this.#flows.command(action);
      case "schedule":
        return this.#schedulers.command(action);
      case "command":
        return this.#clients.command(action);
      case "signals":
        return this.#signals.send(action);
      case "team":
        return this.#clients.commandAs(action);
      case "interfere":
        return void cancelByVersion(action.id, {
          ...this.#concurrentWriter,
          thinkMs: action.thinkMs,
        });
      case "limit":
        for (const one of this.#machines) one.limit(action.queue, action);
        return;
      case "crash":
        return machine.crash(action.downMs);
      case "leave":
        return machine.leave(action.downMs);
      case "pause":
        return machine.pause(action.forMs);
      case "cut":
        return this.#cutOff(machine, action.forMs);
      case "jump": {
        const wall = action.clock === "node" ? machine.wall : this.#storeWall;
        wall.jump(action.byMs);
        return this.#observe({ kind: "jumped", clock: action.clock, byMs: action.byMs });
      }
      case "newcomer":
        return this.#learn();
      case "weather":
        this.#setFaultProfile(action.profile);
        this.#time.after(
          action.forMs,
          () => this.#storeFaults.profile === action.profile && this.#setFaultProfile("fair"),
        );
    }
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
