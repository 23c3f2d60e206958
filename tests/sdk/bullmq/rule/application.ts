/**
 * Application: random calls of two producers, while jobs wait, run and back off, and workers come, go and are killed.
 *
 * After each step both sides come to rest, and must have made the same runs. Calls that could race with a worker are
 * made while the queue is paused.
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Job, Queue, Worker, WorkerOptions } from "../../../../sdk/typescript/bullmq.ts";
import type { Random } from "../../../../sim/world/random.ts";
import { pause } from "../../../support/eventually.ts";
import { fail, HOUR_MS, until } from "../scene.ts";
import { IDS, jobsOf, type NewJob } from "./draw.ts";
import { Breach, type Half, type Pair, STEADY } from "./pair.ts";

const STEPS = 14;
const DEBOUNCE_MS = 150;
const LEAP_DAY = { pattern: "0 2 29 2 *" };
const DOOMED_WORKER = fileURLToPath(new URL("doomed_worker.ts", import.meta.url));

type Call = readonly [method: keyof Queue, ...args: unknown[]];

export async function application(pair: Pair, random: Random): Promise<void> {
  await new Application(pair, random).run();
}

class Application {
  readonly #newJob: () => NewJob;
  readonly #keeping: WorkerOptions;
  readonly #others = new Map<Half, Queue>();
  /** What releases each job that is held. */
  readonly #held = new Map<Half, (() => void)[]>();
  #workers: Worker[] = [];
  /** A delay has run out without a worker. Whether that job counts as delayed depends on timing. */
  #hasOverdue = false;

  constructor(private readonly pair: Pair, private readonly random: Random) {
    this.#newJob = jobsOf(random);
    this.#keeping = random.chance(0.2) ? { removeOnComplete: { count: 0 } } : {};
    for (const half of [pair.real, pair.ours]) {
      this.#others.set(half, half.queueWith({ connection: half.side.otherConnection }));
      this.#held.set(half, []);
    }
  }

  async run(): Promise<void> {
    const { pair, random } = this;
    const weighted: [number, () => Promise<unknown>][] = [
      [12, () => this.#awaited(this.#add())],
      [4, () => this.#awaited(this.#removal())],
      [6, () => this.#unawaited()],
      [4, () => this.#debounce()],
      [5, () => this.#workers.length > 0 ? this.#stopWorkers() : this.#startWorkers()],
      [3, () => this.#release()],
      [2, () => this.#promote()],
      [1, () => random.chance(0.3) ? this.#killWorker() : this.#promote()],
    ];
    const steps = weighted.flatMap(([weight, step]) => Array<typeof step>(weight).fill(step));
    if (random.chance(0.6)) await this.#startWorkers();
    for (let made = 0; made < STEPS; made++) {
      await random.pick(steps)();
      await this.#rest();
    }
    await this.#finish();
    await pair.expect("surplus", () => pair.ours.queue.count());
    await this.#rest();
  }

  /** Lets all jobs run. */
  async #finish(): Promise<void> {
    const { pair } = this;
    for (const id of IDS) await pair.both(({ queue }) => queue.removeJobScheduler(id));
    if (this.#workers.length === 0) await this.#startWorkers();
    await this.#rest();
    do {
      await this.#release();
      await this.#promote();
      await this.#rest();
    } while (await pair.real.queue.getJobCountByTypes("active", "delayed") > 0);
  }

  #add({ name, data, opts } = this.#newJob()): Call {
    return ["add", name, data, opts];
  }

  #removal(): Call {
    const { random } = this;
    const waiting = this.#hasOverdue ? [] : ["delayed", "wait", "prioritized"];
    return random.pick<Call>([
      ["remove", random.pick(IDS)],
      ["remove", random.pick(IDS)],
      ["drain", this.#hasOverdue || random.chance(0.5)],
      ["clean", 0, 0, random.pick(["completed", "failed", ...waiting])],
    ]);
  }

  async #awaited(call: Call): Promise<void> {
    const isOther = this.random.chance(0.3);
    this.pair.log(isOther ? "other producer" : "awaited", ...call);
    await this.pair.both((half) => make(call, isOther ? this.#others.get(half)! : half.queue));
  }

  /** Each call begins as soon as BullMQ has done the one before, however far Orrery is. */
  async #unawaited(): Promise<void> {
    const { pair, random } = this;
    const hasWorkers = this.#workers.length > 0;
    const draws: (() => Call)[] = [
      () => this.#add(),
      () => this.#add(),
      () => ["addBulk", [this.#newJob(), this.#newJob(), this.#newJob()]],
      () => this.#removal(),
      () => hasWorkers ? this.#removal() : ["obliterate"],
      () => ["upsertJobScheduler", random.pick(IDS), LEAP_DAY],
      () => ["removeJobScheduler", random.pick(IDS)],
    ];
    const calls = Array.from({ length: random.int(2, 6) }, () => random.pick(draws)());
    const ours: Promise<unknown>[] = [];
    for (const call of hasWorkers ? [["pause"], ...calls, ["resume"]] as Call[] : calls) {
      pair.log("not awaited", ...call);
      ours.push(pair.onOurs(({ queue }) => make(call, queue)));
      ours.at(-1)!.catch(() => {});
      await make(call, pair.real.queue);
    }
    await Promise.all(ours);
    const [expected, found] = await pair.both(async ({ queue }) =>
      (await queue.getJobSchedulers()).map(({ key }) => key).sort().join()
    );
    if (found !== expected) throw new Breach("other schedulers", `[${found}], not [${expected}]`);
  }

  /** BullMQ's recipe. */
  async #debounce(): Promise<void> {
    const deduplication = { id: "debounced", ttl: DEBOUNCE_MS, extend: true, replace: true };
    const opts = { delay: DEBOUNCE_MS, deduplication, attempts: 2, backoff: HOUR_MS };
    await this.#awaited(this.#add({ ...this.#newJob(), opts }));
    await pause(DEBOUNCE_MS + 20);
    this.#hasOverdue = this.#workers.length === 0;
  }

  async #promote(): Promise<void> {
    this.pair.log("promote");
    // Only Orrery lists the job that `keepLastIfActive` holds back.
    const meant = (await this.pair.real.queue.getDelayed())
      .filter((job) => !job.repeatJobKey && !isSoon(job)).map(({ data }) => data.n);
    await this.pair.both(async ({ queue }) => {
      const jobs = (await queue.getDelayed()).filter(({ data }) => meant.includes(data.n));
      for (const job of jobs) await job.promote();
    });
  }

  async #startWorkers(): Promise<void> {
    this.pair.log("start the worker");
    this.#hasOverdue = false;
    this.#workers = await this.pair.both((half) =>
      half.work(({ data: { does }, attemptsMade }) => {
        if (attemptsMade > 0 || does === "complete") return;
        if (does === "fail") fail("no");
        const { passed, open } = half.gate();
        this.#held.get(half)!.push(open);
        return passed;
      }, { concurrency: 100, ...this.#keeping })
    );
  }

  async #stopWorkers(): Promise<void> {
    while (this.#held.get(this.pair.real)!.length > 0) await this.#release();
    this.pair.log("close the worker");
    await Promise.all(this.#workers.splice(0).map((worker) => worker.close()));
  }

  async #release(): Promise<void> {
    this.pair.log("release");
    for (const gates of this.#held.values()) for (const open of gates.splice(0)) open();
    await this.#rest();
  }

  /** Its run is in neither list, so the next worker has to make each run once. */
  async #killWorker(): Promise<void> {
    await this.#stopWorkers();
    await this.#awaited(this.#add({ ...this.#newJob(), opts: {} }));
    this.pair.log("kill a worker in its job");
    await this.pair.both(async ({ name, side: { specifier, connection } }) => {
      const options = JSON.stringify({ ...STEADY, connection, lockDuration: 2_000 });
      const args = ["run", "--allow-all", DOOMED_WORKER, specifier, name, options];
      const child = new Deno.Command(Deno.execPath(), { args, stdin: "piped", stderr: "null" })
        .spawn();
      const { signal } = await child.status;
      await child.stdin.close();
      if (signal !== "SIGKILL") throw new Error("the worker has ended without a job");
    });
    await this.#startWorkers();
  }

  async #rest(): Promise<void> {
    const { pair, pair: { real, ours } } = this;
    if (this.#workers.length === 0) return;
    await until(async () => {
      if ((await real.queue.getDelayed()).some((job) => !job || isSoon(job))) return false;
      const held = this.#held.get(real)!.length;
      return await real.queue.getJobCountByTypes("waiting", "prioritized", "active") === held;
    });
    await pair.expect("unfinished", async () => {
      await pair.expectSameRuns();
      return await ours.queue.getActiveCount() - this.#held.get(ours)!.length;
    });
  }
}

function make([method, ...args]: Call, queue: Queue): Promise<unknown> {
  return Reflect.apply(queue[method] as () => unknown, queue, structuredClone(args));
}

function isSoon({ delay }: Job): boolean {
  return delay < HOUR_MS / 2;
}
