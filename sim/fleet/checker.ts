/**
 * Fleet checker: compares the starts of a run with what docs/queues.md promises. It sees only what handlers see, and
 * which node owns each job, and shares no code with the dispatcher.
 *
 * Invariants: sim.F1. No slot stays free while a job could start in it. sim.F2. Busy queues take turns, and so do the
 * busy keys of a queue. sim.F3. Of the jobs that a node has of one queue and key, higher priorities start first,
 * whatever their handlers. sim.F4. No more jobs run at once than a limit allows. sim.F5. A burst is divided.
 * sim.F6. Queues with backlogs have starts in proportion to their weights, from the moment at which all have jobs.
 * @module
 */
import type { RunLimits } from "../../actors/limiter/limits.ts";
import type { FleetJob, FleetPlan } from "./plan.ts";

/** From the choice of a job to its handler's call, and from its submission until its owner knows it, ms. */
const TRANSIT_MS = 300;
/** How long a slot may be free in vain, ms; longer if the job needs a permit that another node has. */
const PATIENCE_MS = { usual: 750, permit: 2_500 } as const;
/** In a cluster, room under a limit that was reached may need this long to find a node with a free slot, ms. */
const HANDOVER_MS = 1_000;
/** A queue with more due jobs on a node gets no extra turns. */
const SHORT_QUEUE_MAX = 32;
/** How far one of two equals may get ahead: so many starts on each node, and this part of its own. */
const LEAD = { starts: 3, part: 0.15 } as const;

/** By this part, and a round on each node, the starts of two queues may miss the ratio of their weights. */
const WEIGHTS_ERROR = 0.05;

export interface SeenJob extends FleetJob {
  readonly id: string;
  /** The node that owns it. */
  readonly node: string;
  /** Since when it waits, ms. */
  sinceMs: number;
  /** Its worker has died, so it may need one to itself. */
  isSuspect: boolean;
}

/** A worker, or a node that runs jobs. */
export interface SeenRunner {
  readonly id: string;
  readonly slots: number;
  readonly takes: (job: SeenJob) => boolean;
  readonly running: Set<SeenJob>;
}

export interface FleetCheckerOptions {
  readonly plan: FleetPlan;
  readonly nodes: number;
  readonly time: { readonly nowMs: number; after(ms: number, fire: () => void): unknown };
  readonly fail: (checker: string, message: string) => void;
}

const queueOf = (job: FleetJob) => job.queue;
const keyOf = (job: SeenJob) => `${job.queue}/${job.key ?? ""}`;

export class FleetChecker {
  readonly waiting = new Set<SeenJob>();
  readonly runners = new Set<SeenRunner>();
  /** The times of all starts, and the jobs that run now, by queue and by key. */
  readonly #starts = new Map<string, number[]>();
  readonly #running = new Map<string, number>();
  /** Since when each runner could have started a job of each key. */
  #idleSinceMs = new Map<string, number>();
  /** By how many starts, divided by its weight, a queue or key is ahead of each other one. */
  readonly #leads = new Map<string, Map<string, number>>();

  /** When queues and keys were last at their limits. */
  readonly #limitedMs = new Map<string, number>();

  /** By queue: the starts that were chosen since the last queue to get jobs had its first (sim.F6). */
  readonly #weighed = new Map<string, number>();
  /** The slots that looked free then. They had their jobs already, of which those that need permits start last. */
  #chosenBefore = new Map<SeenRunner, number>();

  constructor(private readonly options: FleetCheckerOptions) {}

  began(job: SeenJob, runner: SeenRunner): void {
    const { plan, time, fail } = this.options;
    this.#checkShares(job, runner);
    this.#weigh(job, runner);
    this.waiting.delete(job);
    runner.running.add(job);
    this.#checkPriority(job, runner);
    for (const [name, limits] of this.#limitsOf(job)) {
      const running = this.#count(name, 1);
      this.#starts.set(name, [...this.#starts.get(name) ?? [], time.nowMs]);
      if (running > (limits?.concurrency ?? Infinity)) fail("limits", `${name} runs ${running}`); // (sim.F4)
    }
    if (plan.shape === "burst" && runner.running.size > 3) {
      fail("burst", `${runner.id} got ${runner.running.size} jobs`); // (sim.F5)
    }
    this.look();
  }

  ended(job: SeenJob, runner: SeenRunner): void {
    runner.running.delete(job);
    for (const [name] of this.#limitsOf(job)) this.#count(name, -1);
  }

  /** To be called several times a second (sim.F1). */
  look(): void {
    const { plan, nodes, time: { nowMs }, fail } = this.options;
    const patienceMs = nodes > 1 && plan.limits.length > 0 ? PATIENCE_MS.permit : PATIENCE_MS.usual;
    const free = [...this.runners].filter(isFree);
    const before = this.#idleSinceMs;
    this.#idleSinceMs = new Map();
    if (plan.limits.length > 0) this.#noteLimits();
    if (free.length === 0) return;
    for (const [key, jobs] of Map.groupBy(this.#due(), keyOf)) {
      if (!this.#mayStart(jobs[0]!)) continue;
      for (const { id, takes, running } of free) {
        const job = jobs.find((job) => takes(job) && (!job.isSuspect || running.size === 0));
        if (job === undefined) continue;
        const sinceMs = before.get(`${id} ${key}`) ?? nowMs;
        this.#idleSinceMs.set(`${id} ${key}`, sinceMs);
        if (nowMs - sinceMs <= patienceMs) continue;
        fail("progress", `${id} could have started ${job.id} of ${key} for ${nowMs - sinceMs} ms`);
      }
    }
  }

  /** At the end of a run in which no queue has run out of jobs, or reached a limit (sim.F6). */
  checkWeights(): void {
    const { plan, nodes, fail } = this.options;
    const shares = [...new Set(plan.jobs.map(queueOf))].map((queue) => ({
      weight: this.#weightOf(queue),
      starts: this.#weighed.get(queue) ?? 0,
    }));
    const rounds = shares.map(({ weight, starts }) => starts / weight);
    if (Math.max(...rounds) <= Math.min(...rounds) * (1 + WEIGHTS_ERROR) + nodes) return;
    fail("weights", shares.map((one) => `weight ${one.weight}: ${one.starts} starts`).join(", "));
  }

  /** (sim.F6) */
  #weigh({ queue }: SeenJob, runner: SeenRunner): void {
    if (!this.#starts.has(queue)) {
      this.#weighed.clear();
      this.#chosenBefore = new Map(
        this.runners.values().map((one) => [one, one.slots - one.running.size]),
      );
    }
    const left = this.#chosenBefore.get(runner) ?? 0;
    if (left > 0) this.#chosenBefore.set(runner, left - 1);
    else this.#weighed.set(queue, (this.#weighed.get(queue) ?? 0) + 1);
  }

  /** Of a queue; 1 for a key. */
  #weightOf(name: string): number {
    return this.options.plan.limits.find(({ queue }) => queue === name)?.weight ?? 1;
  }

  /** Whoever has all that its limits allow is behind nobody. */
  #noteLimits(): void {
    const { nodes, time: { nowMs } } = this.options;
    for (const [queue, jobs] of Map.groupBy(this.#due(), queueOf)) {
      if (!jobs.some((job) => this.#mayStart(job))) this.#limitedMs.set(queue, nowMs);
      for (const job of jobs) {
        if (!this.#hasRoom(...this.#limitsOf(job)[1])) this.#limitedMs.set(keyOf(job), nowMs);
      }
    }
    for (const [name, atMs] of this.#limitedMs) {
      this.#leads.forEach((leads) => leads.delete(name));
      if (nodes === 1 || nowMs - atMs >= HANDOVER_MS) this.#limitedMs.delete(name);
    }
  }

  /** (sim.F2) */
  #checkShares(job: SeenJob, runner: SeenRunner): void {
    const { plan, nodes } = this.options;
    const others = this.#due().filter((other) =>
      (plan.workers.length === 0 || runner.takes(other)) &&
      this.#hasRoom(...this.#limitsOf(other)[1])
    );
    const inQueue = others.filter(({ queue }) => queue === job.queue);
    const isLong = inQueue.filter(({ node }) => node === job.node).length > SHORT_QUEUE_MAX;
    const unlimited = others.filter((other) => this.#hasRoom(...this.#limitsOf(other)[0]));
    const busy = (jobs: SeenJob[], nameOf: typeof keyOf) =>
      [...Map.groupBy(jobs, nameOf)]
        .filter(([, own]) => new Set(own.map(({ node }) => node)).size === nodes)
        .map(([name]) => name);
    this.#tookTurn(queueOf(job), isLong ? busy(unlimited, queueOf) : []);
    this.#tookTurn(keyOf(job), busy(inQueue, keyOf));
  }

  /** `name` had a start that each of `passed` could have had. */
  #tookTurn(name: string, passed: readonly string[]): void {
    const { nodes, fail } = this.options;
    const round = 1 / this.#weightOf(name);
    for (const leads of this.#leads.values()) {
      leads.set(name, Math.max(0, (leads.get(name) ?? 0) - round));
    }
    const leads = this.#leads.getOrInsertComputed(name, () => new Map<string, number>());
    for (const other of passed.filter((other) => other !== name)) {
      const lead = (leads.get(other) ?? 0) + round * (1 - LEAD.part);
      leads.set(other, lead);
      if (lead <= LEAD.starts * (nodes + 1)) continue;
      const [own, its] = [name, other].map((one) => this.#starts.get(one)?.length ?? 0);
      fail("shares", `${name} has had ${own} starts, and ${other} only ${its}`);
    }
  }

  /** (sim.F3) */
  #checkPriority(job: SeenJob, runner: SeenRunner): void {
    const { time, fail } = this.options;
    const better = this.#due().filter((other) =>
      other.priority > job.priority && other.node === job.node && keyOf(other) === keyOf(job)
    );
    if (better.length === 0) return;
    const free = [...this.runners].filter(isFree);
    time.after(TRANSIT_MS, () => {
      const able = [runner, ...free.filter(isFree)];
      const passed = better.find((one) => this.waiting.has(one) && able.some((r) => r.takes(one)));
      if (passed === undefined) return;
      fail("priority", `${job.id} (${job.name}) started before ${passed.id} (${passed.name})`);
    });
  }

  #due(): SeenJob[] {
    const { nowMs } = this.options.time;
    return [...this.waiting].filter(({ sinceMs }) => nowMs - sinceMs > TRANSIT_MS);
  }

  /** The names and limits of the job's queue and key. */
  #limitsOf(job: SeenJob) {
    const limits = this.options.plan.limits.find(({ queue }) => queue === job.queue);
    const perKey = job.key === null ? undefined : limits?.perKey;
    return [[queueOf(job), limits], [keyOf(job), perKey]] as [Limit, Limit];
  }

  #mayStart(job: SeenJob): boolean {
    return this.#limitsOf(job).every((limit) => this.#hasRoom(...limit));
  }

  #hasRoom(name: string, limits: RunLimits | undefined): boolean {
    if (limits === undefined) return true;
    const { concurrency, rate } = limits;
    if ((this.#running.get(name) ?? 0) >= (concurrency ?? Infinity)) return false;
    const oldestMs = rate && this.#starts.get(name)?.at(-rate.limit);
    return !oldestMs || this.options.time.nowMs - oldestMs > rate.perMs;
  }

  #count(name: string, by: number): number {
    const running = (this.#running.get(name) ?? 0) + by;
    this.#running.set(name, running);
    return running;
  }
}

type Limit = [name: string, limits: RunLimits | undefined];

function isFree({ running, slots }: SeenRunner): boolean {
  return running.size < slots;
}
