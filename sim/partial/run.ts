/**
 * Partial run: 2 to 7 nodes with a lasting fault. Clients and small workers reach them through a load balancer that
 * follows their readiness. The rules are in checker.ts.
 * @module
 */
import { JOB_KIND } from "../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../actors/job/messages.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { SCHEDULE_DEFAULTS } from "../../actors/schedule/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import { WORKER_HANDLERS } from "../fleet/plan.ts";
import type { Machine } from "../node/machine.ts";
import type { SimEvent } from "../record/events.ts";
import type { Verdict } from "../verdict.ts";
import { SimWorker } from "../workers/sim_worker.ts";
import { HANDLER, WorkerCluster } from "../workers/worker_cluster.ts";
import { hashText } from "../world/random.ts";
import { ScheduleClients } from "../world/schedule_clients.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";
import { NARROW, PACED, ProgressChecker, STUBBORN_QUEUE } from "./checker.ts";
import { BEGIN, type Scene } from "./faults.ts";
import { FAULT_MS, HALF_FAULTS, type PartialPlan, partialPlanOf } from "./plan.ts";

/** By then the nodes have divided the shards, ms. */
const BEGIN_MS = 5_000;
const LOOK_EVERY_MS = 250;
const SUBMIT_EVERY_MS = 1_500;
/** After the fault, all nodes are ready and all jobs complete within this time, ms. */
const RECOVERY_MS = 60_000;
/** Longer than a lease and the detection of a fault together, ms. */
const LONG_JOB_MS = 30_000;
/** With the checker's patience, work resumes within 30 s of a fault that lets some packets pass, ms. */
const HALF_FAULT_MS = 20_000;
const DELAY_MS = 1_800_000;
const WORKERS = 6;
const DIRECT_HANDLER = WORKER_HANDLERS[0]!;
const SCHEDULES = ["tick-1", "tick-2", "tick-3"];
/** Queues, and the handlers of their jobs: the workers' and the nodes' own. */
const STREAMS = [
  ["default", HANDLER],
  ["narrow-workers", HANDLER],
  ["paced-workers", HANDLER],
  ["default", "work"],
  ["narrow-nodes", "work"],
  [STUBBORN_QUEUE, "stubborn"],
  ["paced-nodes", "quick"],
] as const;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export async function runPartial(seed: number, lines: number): Promise<Verdict> {
  const plan = partialPlanOf(seed);
  const world = new World(seed, plan);
  await world.live();
  const { checker: { failure }, trace, cluster: { time, ledger } } = world;
  const commits = ledger.jobs.values().reduce((sum, job) => sum + job.commits.length, 0);
  return {
    seed,
    character: `${plan.fault}, ${plan.nodes} nodes`,
    cluster: false,
    scenario: "partial",
    failure,
    hash: hashText(trace.join()).toString(16),
    stats: { virtualMs: time.nowMs, commits },
    lines: trace.slice(Math.max(0, trace.length - lines)),
  };
}

class World {
  readonly cluster: WorkerCluster;
  readonly checker: ProgressChecker;
  readonly trace: string[] = [];
  readonly #plan: PartialPlan;
  readonly #members: readonly Machine[];
  /** The jobs that must complete. */
  readonly #ids: string[] = [];
  readonly #wereUnready = new Set<Machine>();
  #isDisturbed = false;
  #isLoaded = true;

  constructor(seed: number, plan: PartialPlan) {
    this.#plan = plan;
    const limits = STREAMS.filter(([queue]) => queue !== "default").map(([queue]) => (
      { queue, ...queue.startsWith("narrow") ? NARROW : PACED, perKey: UNLIMITED }
    ));
    const observe = (event: SimEvent) => this.#see(event);
    this.cluster = new WorkerCluster(seed, { ...plan, loss: 0, limits, slots: 8, observe });
    this.checker = new ProgressChecker(this.cluster.time);
    this.#members = [...this.cluster.machines];
  }

  async live(): Promise<void> {
    const { cluster, checker } = this;
    const { time, random } = cluster;
    await this.#pass(BEGIN_MS);
    this.#balance();
    this.#beginLoad();
    await this.#pass(this.#plan.atMs - BEGIN_MS);
    const rest = [...this.#members];
    const draw = () => rest.splice(random.int(0, rest.length - 1), 1)[0]!;
    const members: Scene["members"] = [draw(), draw(), ...rest];
    this.#note(`the fault begins: ${members.map(({ name }) => name)}`);
    const isHalf = HALF_FAULTS.some((fault) => fault === this.#plan.fault);
    checker.excuse(isHalf ? HALF_FAULT_MS : 0);
    const disturbed = (forMs: number) => {
      this.#isDisturbed = true;
      checker.excuse(forMs);
    };
    const heal = BEGIN[this.#plan.fault]({ cluster, members, disturbed });
    await this.#pass(FAULT_MS);
    if (isHalf) this.#mustBeOut(members);
    // Also that of the worker which may reach only a node on standby (dispatch.SB2).
    const long = await cluster.stored(this.#ids.filter((id) => id.startsWith("long")));
    if (long.some((job) => job?.state !== "completed")) {
      checker.fail("progress", "a long job has not completed");
    }
    this.#note("the fault ends");
    heal();
    const endMs = time.nowMs + RECOVERY_MS;
    await this.#until(endMs, () => this.#members.find((one) => !isReady(one))?.name);
    await this.#pass(2 * SUBMIT_EVERY_MS);
    this.#isLoaded = false;
    await this.#until(endMs, async () => {
      const stored = await cluster.stored(this.#ids);
      return this.#ids.find((_, at) => stored[at]?.state !== "completed");
    });
  }

  async #until(
    endMs: number,
    missing: () => string | undefined | Promise<string | undefined>,
  ): Promise<void> {
    for (let what; this.checker.failure === null && (what = await missing());) {
      if (this.cluster.time.nowMs > endMs) this.checker.fail("recovery", `${what} is stuck`);
      await this.#pass(1_000);
    }
  }

  async #pass(ms: number): Promise<void> {
    const { checker, cluster: { time, failures, store } } = this;
    for (const endMs = time.nowMs + ms; time.nowMs < endMs && checker.failure === null;) {
      const nextMs = time.nowMs + LOOK_EVERY_MS;
      await time.runUntil(() => time.nowMs >= nextMs);
      checker.look();
      for (const text of failures) checker.fail("no-errors", text);
      for (const { owner } of await store.fences()) this.#mustBeMember(owner?.boot, "owns a shard");
    }
  }

  #balance(): void {
    const { cluster, checker } = this;
    const ready = cluster.machines.filter(isReady);
    if (ready.length > 0) checker.expect("a ready node");
    const gone = cluster.backends.filter((one) => !ready.includes(one));
    if (gone.length > 0 || ready.length > cluster.backends.length) {
      this.#note(`ready: ${ready.map(({ name }) => name)}`);
    }
    for (const one of this.#isDisturbed ? [] : gone) {
      if (this.#wereUnready.has(one)) checker.fail("steady", `${one.name} is unready again`); // (sim.PF5)
      this.#wereUnready.add(one);
    }
    cluster.backends = ready;
    cluster.time.after(this.#plan.checkEveryMs, () => this.#balance());
  }

  #beginLoad(): void {
    const { cluster, checker } = this;
    const { time, random } = cluster;
    const handlers = {
      began: (id: string) => {
        this.#note(`${id} begins`);
        checker.began(id, `${id} `);
        return id.startsWith("long") ? LONG_JOB_MS : random.int(20, 1_200);
      },
      ended: (id: string) => checker.ended(`${id} `),
      settled: () => {},
    };
    const { leaseMs } = this.#plan;
    for (let at = 0; at < WORKERS; at++) {
      // The first knows only one node, whether that is ready or not, and has handlers of its own.
      const direct = at === 0 && { machine: random.pick(this.#members), names: [DIRECT_HANDLER] };
      new SimWorker({ id: `w${at}`, leaseMs, concurrency: 3, ...direct }, { cluster, handlers });
      this.#submit(`long-${at}`, "default", direct ? DIRECT_HANDLER : HANDLER);
    }
    const schedules = new ScheduleClients({ next: () => this.#members[0]!, time, observe() {} });
    for (const id of SCHEDULES) {
      schedules.create({
        ...SCHEDULE_DEFAULTS,
        id,
        atMs: 0,
        everyMs: 2_000,
        overlap: "allow",
        name: "quick",
      });
      checker.expect(`a run of ${id}`);
    }
    this.#submitRound(1);
  }

  #submitRound(round: number): void {
    if (!this.#isLoaded) return;
    const { cluster, checker } = this;
    const { time } = cluster;
    for (const [queue, name] of STREAMS) {
      // These take seconds, also after their signal.
      if (name === "stubborn" && round % 2 === 0) continue;
      this.#submit(`${queue}-${name}-${round}`, queue, name);
    }
    const id = `delayed-${round}`;
    const dueMs = time.nowMs + DELAY_MS;
    checker.submitted({ id, queue: "default", dueMs, isForWorkers: false });
    void cluster.submit(id, { name: "quick", runAtMs: RUN_BEGAN_MS + dueMs });
    time.after(4 * SUBMIT_EVERY_MS, () => {
      checker.expect(`the cancellation of ${id}`);
      this.#cancel(id);
    });
    time.after(SUBMIT_EVERY_MS, () => this.#submitRound(round + 1));
  }

  #submit(id: string, queue: string, name: string): void {
    const isForWorkers = name === HANDLER || name === DIRECT_HANDLER;
    // A restart of its only node may cost a worker the attempt.
    if (name === DIRECT_HANDLER && /newcomer|key/.test(this.#plan.fault)) return;
    this.#ids.push(id);
    this.checker.submitted({ id, queue, dueMs: this.cluster.time.nowMs, isForWorkers });
    const delivery = isForWorkers && queue === "default" ? "at-most-once" : "at-least-once";
    void this.cluster.submit(id, { queue, name, delivery });
  }

  /** Repeats the request until it is answered. */
  #cancel(id: string): void {
    const timer = this.cluster.time.after(1_500, () => this.#cancel(id));
    const process = this.cluster.anyProcess();
    process?.life.enter(async () => {
      const job = process.system.ref<JobMessage, JobReply>(JOB_KIND, actorId(id));
      if ((await job.ask({ kind: "cancel" })).kind !== "replied") return;
      timer.cancel();
      this.checker.happened(`the cancellation of ${id}`);
    });
  }

  #see(event: SimEvent): void {
    if (event.kind === "gone" || event.kind === "paused") {
      this.#note(`${event.boot} is ${event.kind}`);
      this.checker.ended(`${event.boot} `);
    }
    if (event.kind !== "begun" && event.kind !== "ended") return;
    const { boot, key: { jobId, token } } = event;
    const attempt = `${boot} ${token} `;
    if (event.kind === "ended") return this.checker.ended(attempt);
    this.#note(`${jobId} begins on ${boot}`);
    this.#mustBeMember(boot, `runs ${jobId}`);
    const schedule = SCHEDULES.find((id) => jobId.startsWith(id));
    if (schedule === undefined) this.checker.began(jobId, attempt);
    else this.checker.expect(`a run of ${schedule}`);
  }

  /** (sim.PF6) */
  #mustBeOut([one, other]: Scene["members"]): void {
    const out = this.#members.filter((machine) => !isReady(machine));
    const isOneLink = this.#plan.fault === "small-only-link" ||
      this.#members.length === 2 && this.#plan.fault !== "failing-commits";
    if (out.length === 1 && (out[0] === one || isOneLink && out[0] === other)) return;
    this.checker.fail("exclusion", `these nodes are out: ${out.map(({ name }) => name)}`);
  }

  /** (sim.PF4) */
  #mustBeMember(boot: string | undefined, deed: string): void {
    if (boot === undefined || this.#members.some(({ name }) => boot.startsWith(name))) return;
    this.checker.fail("admission", `the stray node ${boot} ${deed}`);
  }

  #note(text: string): void {
    if (this.checker.failure === null) this.trace.push(`${this.cluster.time.nowMs} ${text}`);
  }
}

function isReady({ process }: Machine): boolean {
  return process !== null && process.life.running && process.system.readiness().ready;
}
