/**
 * RandomCalls: a seeded sequence of calls on one queue, with the outcome of each and the queue's contents after it.
 *
 * The worker runs one job when the sequence says so, and no delay ends by itself, so time decides nothing.
 * @module
 */
import type { Job, JobsOptions } from "../../../sdk/typescript/bullmq.ts";
import { Random } from "../../../sim/world/random.ts";
import { fail, fieldsOf, HOUR_MS, outcomeOf, type Scene } from "./scene.ts";

const IDS = ["a", "b b", "c", "d", "e"];
const LISTS = ["waiting", "prioritized", "delayed", "completed", "failed"] as const;

export async function randomCalls(scene: Scene, seed: number, calls: number): Promise<unknown[]> {
  const random = new Random(seed);
  const pick = <Item>(...items: Item[]) => items[Math.floor(random.next() * items.length)]!;
  const { queue, side: { library } } = scene;
  let made = 0;
  const newJob = () => {
    const deduplication = pick(undefined, undefined, undefined, { id: pick("k", "l") });
    const opts: JobsOptions = {
      jobId: pick(undefined, pick(...IDS)),
      // Without a delay, the next job might overtake one with a deduplication id.
      delay: deduplication || pick(false, false, false, true) ? ++made * HOUR_MS : 0,
      priority: pick(0, 0, pick(1, 2, 9)),
      attempts: pick(0, 2, 3),
      backoff: ++made * HOUR_MS,
      removeOnComplete: pick(false, false, true),
      removeOnFail: pick(false, false, true),
      deduplication,
    };
    return { name: pick("x", "y z"), data: { n: made }, opts };
  };
  const listed = (type: typeof LISTS[number]) => queue.getJobs(type, 0, -1, true);
  const withJob = async (type: typeof LISTS[number], act: (job: Job) => Promise<unknown>) => {
    const job = pick(...(await listed(type)).sort((one, other) => one.data.n - other.data.n));
    return job && await act(job);
  };
  const work = async () => {
    if (await queue.isPaused() || await queue.getJobCountByTypes("waiting", "prioritized") === 0) {
      return;
    }
    const end = pick("complete", "complete", "fail", "fail", "give up");
    const { promise, resolve } = Promise.withResolvers<Job | undefined>();
    const worker = scene.worker(async (job) => {
      await worker.pause(true);
      if (end === "give up") throw new library.UnrecoverableError("never");
      return end === "fail" ? fail("no") : job.data.n;
    }).on("completed", resolve).on("failed", resolve);
    const job = fieldsOf(await promise);
    await worker.close();
    return job;
  };
  const add = async ({ name, data, opts } = newJob()) => void await queue.add(name, data, opts);
  const steps: Record<string, () => Promise<unknown>> = {
    add,
    "add again": add,
    "add once more": add,
    addBulk: async () => (await queue.addBulk([newJob(), newJob(), newJob()])).length,
    work,
    "work again": work,
    getJob: async () => fieldsOf(await queue.getJob(pick(...IDS))),
    remove: () => queue.remove(pick(...IDS)),
    promote: () => withJob(pick("delayed", "delayed", "waiting"), (job) => job.promote()),
    retry: () =>
      withJob(pick("failed", "failed", "completed"), async (job) => {
        // The table of differences has the others.
        if (!job.priority && !job.deduplicationId) await job.retry();
      }),
    updateData: () => withJob("waiting", (job) => job.updateData({ ...job.data, more: true })),
    pause: () => pick(true, false, false) ? queue.pause() : queue.resume(),
    clear: async () =>
      pick(true, false, false)
        ? await queue.drain(pick(true, false))
        : (await queue.clean(0, 0, pick("completed", "failed", "delayed"))).length,
  };
  const seen = [];
  while (seen.length < calls) {
    const [name, step] = pick(...Object.entries(steps));
    const outcome = await outcomeOf(step());
    const lists = await Promise.all(LISTS.map(async (type) => (await listed(type)).map(fieldsOf)));
    seen.push({ name, outcome, lists, count: await queue.count() });
  }
  return seen;
}
