/**
 * Episodes: random cases that need a queue of their own, because they depend on its size, its rate or the clock.
 * @module
 */
import type { Queue, WorkerOptions } from "../../../../sdk/typescript/bullmq.ts";
import type { Random } from "../../../../sim/world/random.ts";
import { pause } from "../../../support/eventually.ts";
import { fail, HOUR_MS, until } from "../scene.ts";
import { Breach, type Pair, without } from "./pair.ts";

const PERIOD_MS = 1_000;
const WEEK_MS = 7 * 24 * HOUR_MS;
const REPEATS = [{ every: PERIOD_MS }, { pattern: "* * * * * *" }];

function jobs(count: number, from = 0) {
  return Array.from({ length: count }, (_, at) => ({ name: "x", data: { n: from + at } }));
}

/** A second producer adds jobs as soon as a long removal shows. */
async function backlog(pair: Pair, random: Random): Promise<void> {
  const count = random.int(210, 650);
  const clear = random.pick<(queue: Queue) => Promise<unknown>>([
    (queue) => queue.drain(),
    (queue) => queue.clean(0, 0, "wait"),
    (queue) => queue.obliterate(),
  ]);
  pair.log(count, "jobs", String(clear));
  await pair.both(async (half) => {
    const other = half.queueWith({ connection: half.side.otherConnection });
    await half.queue.addBulk(jobs(count));
    await Promise.all([
      clear(half.queue),
      until(async () => await other.count() < count).then(async () => {
        for (const { name, data } of jobs(5, count)) await other.add(name, data);
      }),
    ]);
    half.work(() => {});
  });
  await until(() => pair.real.runs.length === 5);
  await pair.expectSameRuns();
}

/** Programs wait for jobs that are removed at their end. */
async function results(pair: Pair, random: Random): Promise<void> {
  const opts = { removeOnComplete: true, removeOnFail: true };
  const list = jobs(random.int(20, 60)).map((job) => ({
    ...job,
    opts: { ...opts, ...(random.chance(0.5) && { jobId: `own-${job.data.n}` }) },
  }));
  const concurrency = random.int(1, 10);
  pair.log(list.length, "jobs", { concurrency });
  const [expected, found] = await pair.both(async (half) => {
    const told: string[] = [];
    const events = (await half.events())
      .on("completed", ({ returnvalue }) => told.push(`event ${returnvalue}`))
      .on("failed", ({ failedReason }) => told.push(`event ${failedReason}`));
    half.queue.setMaxListeners(0);
    for (const job of await half.queue.addBulk(list)) {
      job.waitUntilFinished(events).catch((error) => error.message)
        .then((end) => told.push(`wait of ${job.data.n}: ${end}`));
    }
    // BullMQ too rejects a wait that begins after the job's end.
    await pause(0).then(() => half.queue.count());
    half.work(({ data: { n } }) => n % 5 ? `result ${n}` : fail(`error ${n}`), { concurrency });
    await pair.expect("lost result", () => {
      const events = told.filter((one) => one.startsWith("event")).length;
      return told.length < 2 * list.length &&
        `${half.side.specifier} has told ${events} events, and ended ${told.length - events} waits`;
    });
    return told;
  });
  const wrong = without(found, expected);
  if (wrong.length > 0) throw new Breach("lost result", wrong);
  await pair.expectSameRuns();
}

/** The worker comes several periods after its scheduler. */
async function absence(pair: Pair, random: Random): Promise<void> {
  const [repeat, awayMs] = [random.pick(REPEATS), random.int(4, 5) * PERIOD_MS];
  pair.log(repeat, { awayMs });
  const [expected, found] = await pair.both(async (half) => {
    await half.queue.upsertJobScheduler("s", repeat);
    await pause(awayMs);
    const backMs = Date.now();
    const timesMs: number[] = [];
    half.work(({ id }) => timesMs.push(Number(id!.split(":").at(-1))));
    await pair.expect("lost", () => !timesMs.some((ms) => ms > backMs) && "all later runs");
    await half.queue.removeJobScheduler("s");
    return timesMs.filter((ms) => ms < backMs - 1.5 * PERIOD_MS).length;
  });
  if (found > expected) throw new Breach("repeated", `${found} missed runs, not ${expected}`);
}

/** A scheduler's run fails, and waits for its retry. */
async function backoff(pair: Pair, random: Random): Promise<void> {
  const repeat = random.pick(REPEATS);
  pair.log(repeat);
  await pair.both(async (half) => {
    half.work(() => half.runs.length === 1 && fail("no"));
    await half.queue.upsertJobScheduler("s", repeat, { opts: { attempts: 3, backoff: HOUR_MS } });
  });
  await until(() => pair.real.runs.length >= 3);
  await pair.expect("lost", () => pair.ours.runs.length < 3 && "the runs during the backoff");
  await pair.both(({ queue }) => queue.removeJobScheduler("s"));
}

/** No window of the limit ends during the test. */
async function limiter(pair: Pair, random: Random): Promise<void> {
  const limit = random.chance(0.3) ? random.pick([null, { max: 70, duration: WEEK_MS }]) : {
    max: random.pick([2, 2, 3, "2", 2.5]),
    duration: random.pick([HOUR_MS, HOUR_MS, String(HOUR_MS)]),
  };
  const beside = random.pick(["nothing", "obliterate", "a stricter global limit"]);
  pair.log(limit, beside);
  await pair.both(async (half) => {
    if (beside === "a stricter global limit") await half.queue.setGlobalRateLimit(1, HOUR_MS);
    let isReady = false;
    half.work(() => {}, { limiter: limit } as WorkerOptions).on("ready", () => isReady = true);
    await pair.expect("lost", () => !isReady && "the worker doesn't start");
    if (beside === "obliterate") await half.queue.obliterate({ force: true });
    await half.queue.addBulk(jobs(6));
  });
  const { real, ours } = pair;
  const allowed = beside === "a stricter global limit"
    ? 1
    : Math.min(6, Math.ceil(Number(limit?.max ?? 6)));
  await until(() => real.runs.length >= allowed);
  await pair.expect("lost", () => ours.runs.length < allowed && `${ours.runs.length} runs`);
  await pause(1_000);
  if (ours.runs.length > real.runs.length) {
    throw new Breach("over the limit", `${ours.runs.length} runs, not ${real.runs.length}`);
  }
}

export const EPISODES = { backlog, results, absence, backoff, limiter };
