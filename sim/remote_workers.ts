/**
 * RemoteWorkers: simulates remote workers behind a load balancer, while every node is restarted or killed.
 *
 * Intuition: the nodes are those of the other runs. The workers follow docs/worker-protocol.md, and send each request to
 * a random node; some requests and answers are lost. What their handlers did is compared with the stored jobs.
 *
 * Invariants: sim.W1. While workers live, every job starts once, whatever happens to nodes and answers. sim.W2. A queue
 * or key with `concurrency: 1` never has two jobs running on live workers. sim.W3. Every job completes once, also if
 * workers die.
 * @module
 */
import { decodeJob, draftOfJob } from "../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../actors/job/spec.ts";
import { UNLIMITED } from "../actors/limiter/limits.ts";
import { OPEN_GATE } from "../actors/versions/version_gate.ts";
import { heartbeatMsOf } from "../actors/worker/limits.ts";
import type { HandedAttempt, Report, WorkerInfo } from "../actors/worker/protocol.ts";
import type { Clock } from "../runtime/clock.ts";
import { actorId } from "../runtime/ids.ts";
import { MemoryStore } from "../runtime/store/memory.ts";
import { MemoryHub } from "../runtime/transport/memory.ts";
import {
  type WorkAnswer,
  WorkerService,
  type WorkRequest,
} from "../services/workers/worker_service.ts";
import { addressOf } from "./node/cluster_node.ts";
import { Machine } from "./node/machine.ts";
import { planOf } from "./plan.ts";
import { Ledger } from "./record/ledger.ts";
import { Recorder } from "./record/recorder.ts";
import { Random } from "./world/random.ts";
import { StoreFaults } from "./world/store_faults.ts";
import { VirtualTime } from "./world/virtual_time.ts";
import { WallClock } from "./world/wall_clock.ts";

const LEASE_MS = 15_000;
const POLL_WAIT_MS = 5_000;
/** The job that runs through all faults, and the time after which all must have completed, ms. */
const LONG_JOB_MS = 120_000;
const END_MS = 400_000;
/** The share of requests, and of answers, that are lost. */
const LOSS = 0.03;

interface PlannedJob {
  readonly id: string;
  readonly queue: string;
  readonly key: string | null;
  readonly atMs: number;
  readonly runMs: number;
}

/** Runs one seed; returns the broken promises. In every third run a worker dies, in every fourth the node is alone. */
export async function runRemoteWorkers(seed: number): Promise<string[]> {
  const world = new World(seed);
  await world.live();
  return world.failures;
}

class World {
  readonly failures: string[] = [];
  readonly time = new VirtualTime(5_000_000);
  readonly random: Random;
  readonly #wall = new WallClock(this.time);
  readonly #store: MemoryStore;
  readonly #storeFaults: StoreFaults;
  readonly #machines: readonly Machine[];
  readonly #jobs: readonly PlannedJob[];
  readonly #workerDies: boolean;
  readonly #starts = new Map<string, number>();
  /** The job that runs in each queue or key with `concurrency: 1`. */
  readonly #running = new Map<string, string>();
  readonly #completed = new Set<string>();

  constructor(seed: number) {
    const { time } = this;
    const random = this.random = new Random(seed).fork("workers");
    const names = seed % 4 === 0 ? ["a"] : ["a", "b", "c"];
    const one = { concurrency: 1, rate: null };
    const plan = {
      ...planOf(seed),
      machines: names.length,
      shards: 12,
      deaths: [],
      ghostShare: 0,
      limits: [
        { queue: "narrow", ...one, perKey: UNLIMITED },
        { queue: "keyed", ...UNLIMITED, perKey: one },
      ],
    };
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.#store = new MemoryStore(clock, plan);
    this.#storeFaults = new StoreFaults(random.fork("store"), 5);
    const hub = new MemoryHub(clock, { fate: () => [random.int(1, 3)] });
    const common = {
      plan,
      time,
      mutation: null,
      hasRemoteWorkers: true,
      storeFaults: this.#storeFaults,
      recorder: new Recorder({ inner: this.#store, time, ledger: new Ledger(), observe: () => {} }),
      cluster: names.length === 1 ? null : { hub, seeds: names.map(addressOf) },
    };
    this.#machines = names.map((name) =>
      new Machine({
        ...common,
        name,
        random: random.fork(name),
        observe: (event) => event.kind === "logged" && this.failures.push(event.text),
      })
    );
    this.#workerDies = seed % 3 === 0;
    const jobs = (queue: string, count: number, key: () => string | null = () => null) =>
      Array.from({ length: count }, (_, at): PlannedJob => ({
        id: `${queue}-${at}`,
        queue,
        key: key(),
        atMs: at === 0 ? 4_000 : random.int(8_000, 60_000),
        runMs: at === 0 ? LONG_JOB_MS : random.int(1, 4_000),
      }));
    this.#jobs = [
      ...jobs("narrow", 10),
      ...jobs("keyed", 12, () => random.pick(["k1", "k2"])),
      ...jobs("default", 30),
    ];
  }

  async live(): Promise<void> {
    const { time, random } = this;
    for (const machine of this.#machines) machine.boot();
    for (const job of this.#jobs) time.after(job.atMs, () => void this.#submit(job));
    const workers = ["w1", "w2", "w3"].map((id) => new SimWorker(id, this));
    if (this.#workerDies) time.after(random.int(10_000, 60_000), () => workers[0]?.kill());
    let atMs = 12_000;
    for (const fault of ["leave", "crash", "pause"] as const) {
      for (const machine of this.#machines) {
        const forMs = random.int(20, 6_000);
        time.after(atMs += random.int(4_000, 14_000), () => machine[fault](forMs));
      }
    }
    const outageMs = random.int(20_000, 100_000);
    time.after(outageMs, () => this.#storeFaults.profile = random.pick(["outage", "flaky"]));
    time.after(outageMs + random.int(1_000, 8_000), () => this.#storeFaults.profile = "fair");
    await time.runUntil(() =>
      this.failures.length > 0 || this.#completed.size === this.#jobs.length || time.nowMs > END_MS
    );
    if (this.failures.length === 0) await this.#checkStored();
  }

  /** The answer of a random node; undefined if none comes within `patienceMs`. */
  request(request: WorkRequest, patienceMs: number): Promise<WorkAnswer | undefined> {
    const { time, random } = this;
    return new Promise((resolve) => {
      time.after(patienceMs, () => resolve(undefined));
      const { process } = random.pick(this.#machines);
      const workers = process?.workers;
      if (!process || !workers || random.chance(LOSS)) {
        return void time.after(random.int(1, 50), () => resolve(undefined));
      }
      const { clock, system, life } = process;
      const deps = { clock, system, workers, versions: OPEN_GATE, isMissing: () => false };
      const answer = (value: WorkAnswer | undefined) =>
        life.enter(() => {
          const isLost = random.chance(LOSS);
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

  /** A handler begins; returns how long it runs, ms. */
  began(jobId: string): number {
    const job = this.#jobOf(jobId);
    const starts = (this.#starts.get(jobId) ?? 0) + 1;
    this.#starts.set(jobId, starts);
    if (starts > (this.#workerDies ? 2 : 1)) this.#fail(`${jobId} started ${starts} times`); // (sim.W1)
    const limit = limitOf(job);
    if (limit === null) return job.runMs;
    const other = this.#running.get(limit);
    if (other !== undefined) this.#fail(`${jobId} started while ${other} was running`); // (sim.W2)
    this.#running.set(limit, jobId);
    return job.runMs;
  }

  /** A handler has returned, or died with its worker. */
  ended(jobId: string): void {
    this.#running.delete(limitOf(this.#jobOf(jobId)) ?? "");
  }

  /** A worker has the last verdict for a job that it completed. */
  settled(jobId: string): void {
    this.#completed.add(jobId);
  }

  #jobOf(jobId: string): PlannedJob {
    return this.#jobs.find(({ id }) => id === jobId)!;
  }

  #fail(message: string): void {
    this.failures.push(`at ${this.time.nowMs} ms: ${message}`);
  }

  /** Repeats the submission until a node has answered. */
  async #submit(job: PlannedJob): Promise<void> {
    const timer = this.time.after(1_000, () => void this.#submit(job));
    const { process } = this.random.pick(this.#machines);
    if (!process?.life.running) return;
    const nowMs = process.clock.wallMs();
    const { queue, key: concurrencyKey } = job;
    const spec = { ...SPEC_DEFAULTS, name: "newcomer", queue, concurrencyKey, runAtMs: nowMs };
    await process.system.create(draftOfJob(spec, { id: actorId(job.id), nowMs }))
      .then(() => timer.cancel(), () => {});
  }

  /** (sim.W3) */
  async #checkStored(): Promise<void> {
    const snapshots = await this.#store.load(this.#jobs.map(({ id }) => actorId(id)));
    this.#jobs.forEach(({ id }, at) => {
      const job = snapshots[at] && decodeJob(snapshots[at]);
      const oks = job?.attempts.filter(({ outcome }) => outcome === "ok").length;
      if (job?.state !== "completed" || oks !== 1) this.#fail(`${id} is ${job?.state}`);
    });
  }
}

function limitOf({ queue, key }: PlannedJob): string | null {
  return queue === "narrow" ? queue : key;
}

/** A worker with four slots. */
class SimWorker {
  readonly #worker: WorkerInfo;
  /** By token. */
  readonly #held = new Map<string, { readonly jobId: string; isRunning: boolean }>();
  #finishedPoll = 0;
  #mustBeat = false;
  #isDead = false;

  constructor(id: string, private readonly world: World) {
    this.#worker = {
      id,
      handlers: [{ name: "newcomer" }],
      queues: null,
      leaseMs: LEASE_MS,
      key: { name: "anyone", namespaces: null, handlers: null },
      concurrency: 4,
      name: null,
      host: null,
      sdk: null,
      pid: null,
    };
    void this.#poll();
    void this.#beat();
  }

  kill(): void {
    this.#isDead = true;
    for (const { jobId, isRunning } of this.#held.values()) {
      if (isRunning) this.world.ended(jobId);
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.time.after(ms, () => this.#isDead || resolve()));
  }

  async #send(request: Partial<WorkRequest>, patienceMs: number): Promise<WorkAnswer | undefined> {
    const answer = await this.world.request(
      { worker: this.#worker, reports: [], ...request },
      patienceMs,
    );
    await this.#sleep(0);
    return answer;
  }

  async #poll(): Promise<void> {
    for (;;) {
      const free = 4 - this.#held.size;
      if (free > 0) {
        const poll = { number: this.#finishedPoll + 1, free, waitMs: POLL_WAIT_MS };
        const answer = await this.#send({ poll }, POLL_WAIT_MS + 2_000);
        for (const attempt of answer?.attempts ?? []) void this.#run(attempt);
        this.#finishedPoll++;
        this.#mustBeat ||= answer === undefined;
      }
      await this.#sleep(100);
    }
  }

  async #run({ token, jobId }: HandedAttempt): Promise<void> {
    const attempt = { jobId, isRunning: true };
    this.#held.set(token, attempt);
    await this.#sleep(this.world.began(jobId));
    attempt.isRunning = false;
    this.world.ended(jobId);
    const end: Report = { kind: "end", token, outcome: { kind: "ok", result: "null" } };
    while (
      ((await this.#send({ reports: [end] }, 6_000))?.verdicts[0]?.verdict ?? "retry") === "retry"
    ) {
      await this.#sleep(250);
    }
    this.#held.delete(token);
    this.world.settled(jobId);
  }

  async #beat(): Promise<void> {
    const everyMs = heartbeatMsOf(LEASE_MS);
    for (;;) {
      if (this.#held.size === 0 && !this.#mustBeat) {
        await this.#sleep(everyMs);
        continue;
      }
      const heartbeat = { held: [...this.#held.keys()], finishedPoll: this.#finishedPoll };
      const answer = await this.#send({ heartbeat }, everyMs + 2_000);
      if (answer !== undefined && heartbeat.finishedPoll === this.#finishedPoll) {
        this.#mustBeat = false;
      }
      await this.#sleep(answer === undefined ? 100 : everyMs);
    }
  }
}
