/**
 * FlowScenarios: what applications do with BullMQ's flows, and with jobs that they have fetched. Each returns what it has
 * seen, which must be the same on both sides.
 * @module
 */
import type {
  FlowJob,
  FlowProducer,
  Job,
  JobNode,
  JobsOptions,
} from "../../../sdk/typescript/bullmq.ts";
import { fail, fieldsOf, HOUR_MS, outcomeOf, type Scene, until } from "./scene.ts";

type Scenario = (scene: Scene, flows: FlowProducer) => Promise<unknown>;

const LATER = { delay: HOUR_MS };
const RULES = [
  "failParentOnFailure",
  "continueParentOnFailure",
  "ignoreDependencyOnFailure",
  "removeDependencyOnFailure",
  "removeOnFail",
];

/** Makes jobs of the scene's queue whose name is their id. */
const maker =
  ({ name: queueName }: Scene) =>
  (name: string, opts: JobsOptions = {}, ...children: FlowJob[]): FlowJob => ({
    name,
    queueName,
    data: { name },
    opts: { jobId: name, ...opts },
    children,
  });

const failsIfBad = (job: Job) =>
  job.name === "bad" && job.attemptsMade === 0 ? fail("no") : job.name;
const statesOf = ({ queue }: Scene, ...ids: string[]) =>
  Promise.all(ids.map((id) => queue.getJobState(id)));
const ended = ({ queue }: Scene, id: string) =>
  until(async () => (await queue.getJob(id))?.finishedOn);

async function familyOf(job: Job) {
  const { unprocessed, ...rest } = await job.getDependencies();
  return [
    rest,
    unprocessed!.sort(),
    await job.getDependenciesCount(),
    await job.getIgnoredChildrenFailures(),
  ];
}

function shapeOf({ job, children }: JobNode): unknown {
  const sorted = children?.toSorted((one, other) => one.job.name < other.job.name ? -1 : 1);
  return [fieldsOf(job), job.queueName, job.parent, job.parentKey, sorted?.map(shapeOf)];
}

export const FLOW_SCENARIOS: Readonly<Record<string, Scenario>> = {
  async "a tree exists at once, across queues and prefixes"(scene, flows) {
    const [job, { queue, name: queueName }] = [maker(scene), scene];
    const far = { ...job("far away"), queueName: `${queueName} far`, prefix: "staging" };
    const tree = await flows.add(
      job("top", {}, job("mid", {}, job("a", LATER), far), job("b", { priority: 2 }), job("c")),
      { queuesOptions: { [queueName]: { defaultJobOptions: { attempts: 4 } } } },
    );
    return [
      await statesOf(scene, "top", "mid", "a", "b", "c"),
      await queue.getJobCounts("waiting-children", "delayed", "prioritized", "wait"),
      await queue.count(),
      (await queue.getWaitingChildren()).map(({ id }) => id).sort(),
      (await queue.getDelayed()).map(({ id }) => id),
      shapeOf(tree),
      shapeOf(await flows.getFlow({ id: "top", queueName })),
      shapeOf(await flows.getFlow({ id: "top", queueName, depth: 2 })),
      await flows.getFlow({ id: "none", queueName }),
      await familyOf(tree.job),
      (await queue.getDependencies("top", "pending", 0, -1)).items.map(({ id }) => id).sort(),
      await outcomeOf(tree.job.promote()),
      await queue.promoteJobs().then(() => statesOf(scene, "top", "a")),
    ];
  },
  async "children run in order, and their values outlast them"(scene, flows) {
    const { name: queueName } = scene;
    const opts = { removeOnComplete: true };
    const children = Array.from(
      { length: 150 },
      (_, data) => ({ name: `c${data % 3}`, queueName, data, opts }),
    );
    const tree = await flows.add({ name: "top", queueName, children });
    const [order, events] = [[] as number[], await scene.events()];
    scene.worker((job) => job.name === "top" ? job.getChildrenValues() : order.push(job.data));
    const values = await tree.job.waitUntilFinished(events);
    const paged = {};
    let cursor = 0;
    do {
      const page = await tree.job.getDependencies({ processed: { cursor, count: 40 } });
      Object.assign(paged, page.processed);
      cursor = page.nextProcessedCursor!;
    } while (cursor !== 0);
    return [
      order,
      tree.children!.map(({ job }) => values[scene.queue.toKey(job.id!)]),
      Object.keys(paged).length,
    ];
  },
  async "a failed child holds its parent back until a retry succeeds"(scene, flows) {
    const job = maker(scene);
    const tree = await flows.add(job("top", {}, job("bad"), job("good")));
    await scene.run(2, failsIfBad);
    const before = [await statesOf(scene, "top"), await familyOf(tree.job)];
    await scene.queue.retryJobs();
    return [before, await scene.run(2, failsIfBad), await familyOf(tree.job)];
  },
  ...Object.fromEntries(
    RULES.map((rule): [string, Scenario] => [`a child fails with ${rule}`, async (scene, flows) => {
      const job = maker(scene);
      const sibling = job("other", rule.includes("Parent") ? LATER : {});
      const tree = await flows.add(
        job(
          "top",
          { attempts: 3 },
          job("mid", { [rule]: true }, job("bad", { [rule]: true }), sibling),
        ),
      );
      const ran: string[] = [];
      const seen: unknown[] = [];
      scene.worker(async (job) => {
        ran.push(job.name);
        if (job.name !== "mid") return failsIfBad(job);
        seen.push(await familyOf(job));
        await job.removeUnprocessedChildren();
      });
      await ended(scene, "top");
      const top = await scene.queue.getJob("top");
      return [
        ran,
        seen,
        fieldsOf(top),
        await familyOf(tree.job),
        await statesOf(scene, "mid", "other"),
      ];
    }]),
  ),
  async "removing a child frees its parent, and a parent takes its children along"(scene, flows) {
    const job = maker(scene);
    const [one, two, three] = await flows.addBulk([
      job("p", {}, job("p1", { failParentOnFailure: true }), job("p2")),
      job("q", {}, job("q1", {}, job("q2"))),
      job("r", {}, job("r1")),
    ]);
    await scene.queue.remove("p1");
    const between = [await statesOf(scene, "p"), await familyOf(one!.job)];
    await one!.children![1]!.job.remove();
    await two!.job.remove();
    await three!.job.remove({ removeChildren: false });
    return [between, await statesOf(scene, "p", "q", "q1", "q2", "r", "r1")];
  },
  ...Object.fromEntries(
    ["clean", "a count of 0", "a count of 1"].map((way): [string, Scenario] => [
      `a failed child frees its parent when ${way} removes it`,
      async (scene, flows) => {
        const job = maker(scene);
        const other = scene.queueWith({}, `${scene.name} other`);
        await flows.add({ ...job("top", {}, job("bad")), queueName: other.name });
        const count = Number(way.at(-1));
        scene.worker(failsIfBad, way === "clean" ? {} : { removeOnFail: { count } });
        if (count !== 0) await ended(scene, "bad");
        if (count === 1) await scene.queue.add("bad", {});
        if (way === "clean") await scene.queue.clean(0, 0, "failed");
        await until(async () => await other.getJobState("top") !== "waiting-children");
        return await other.getJobState("top");
      },
    ]),
  ),
  async "a child leaves its parent"(scene, flows) {
    const job = maker(scene);
    const tree = await flows.add(job("top", {}, job("a"), job("b", {}, job("c"))));
    const seen = [];
    for (const { job: child } of tree.children!) {
      seen.push(
        await child.removeChildDependency(),
        child.parent,
        await statesOf(scene, "top", "a", "b"),
        await familyOf(tree.job),
      );
    }
    return seen;
  },
  async "a tree with a running job is not removed"(scene, flows) {
    const [job, gate] = [maker(scene), scene.gate()];
    await flows.add(job("top", {}, job("a"), job("b")));
    scene.worker(() => gate.passed);
    await until(() => scene.queue.getActiveCount());
    return [await scene.queue.remove("top"), await statesOf(scene, "top", "a", "b")];
  },
  async "drain takes a parent of its queue along, and frees one of another"(scene, flows) {
    const job = maker(scene);
    const other = scene.queueWith({}, `${scene.name} other`);
    await flows.addBulk([
      job("p", {}, job("p1", {}, job("p2"))),
      { ...job("q", {}, job("q1")), queueName: other.name },
      job("r", {}, { ...job("r1"), queueName: other.name }, job("r2")),
    ]);
    await scene.queue.drain(true);
    await until(async () => await other.getJobState("q") === "waiting");
    const drained = await statesOf(scene, "p", "p1", "p2", "q1", "r", "r2");
    await scene.queue.obliterate();
    return [drained, await statesOf(scene, "r")];
  },
  async "a flow can be added again after an obliterate that is not awaited"(scene, flows) {
    const job = maker(scene);
    await flows.add(job("top", {}, job("a")));
    const gone = scene.queue.obliterate();
    // BullMQ's takes two round trips, and the producer has a connection of its own.
    if (!("url" in scene.side.connection)) await gone;
    await Promise.all([gone, flows.add(job("top", {}, job("a")))]);
    return await scene.run(2, failsIfBad);
  },
  async "ids that exist are used, and not run again"(scene, flows) {
    const job = maker(scene);
    await scene.queue.add("old", {}, { jobId: "done" });
    await scene.run(1, () => "early");
    const same = job("top", {}, job("a"), job("a"));
    await Promise.all([flows.add(same), flows.add(same)]);
    await flows.add(same);
    const tree = await flows.add(job("top", {}, job("b"), job("done")));
    await scene.queue.add("other", {}, { jobId: "top" });
    return [await scene.run(3, failsIfBad), await familyOf(tree.job), await scene.queue.count()];
  },
  async "ids are free again after removeOnComplete"(scene, flows) {
    const [job, opts] = [maker(scene), { removeOnComplete: true }];
    const ends = [];
    for (const round of [1, 2, 3]) {
      await flows.add(job("top", opts, job("a", opts)));
      ends.push(await scene.run(2, (job) => job.name === "a" ? round : job.getChildrenValues()));
    }
    return ends;
  },
  async "a parent's delay begins after its children, and it can be changed meanwhile"(
    scene,
    flows,
  ) {
    const job = maker(scene);
    const { job: top } = await flows.add(job("top", LATER, job("a")));
    await top.updateData({ is: "new" });
    const before = await top.getState();
    await scene.run(1, failsIfBad);
    await until(() => top.isDelayed());
    await top.promote();
    return [before, await scene.run(1, failsIfBad)];
  },
  async "a running job adds children and waits for them, twice"(scene, flows) {
    const { queue, side: { library } } = scene;
    await queue.add("top", 0, { jobId: "top" });
    const parent = { id: "top", queue: queue.qualifiedName };
    const ends = await scene.run(5, async (job, token) => {
      if (job.name !== "top") return job.name;
      if (job.data === 0) {
        await queue.add("a", {}, { jobId: "a", parent });
        await queue.addBulk([{ name: "b", data: {}, opts: { jobId: "b", parent } }]);
      }
      if (job.data === 1) await flows.add(maker(scene)("c", { parent }, maker(scene)("d")));
      await job.updateData(job.data + 1);
      if (await job.moveToWaitingChildren(token!)) throw new library.WaitingChildrenError();
      return await job.getChildrenValues();
    });
    const orphan = queue.add("a", {}, { parent: { ...parent, id: "none" } });
    return [ends, await outcomeOf(orphan), await queue.count()];
  },
  async "a fetched job takes progress, lines and data in any state"(scene) {
    const { queue } = scene;
    const events = await scene.events();
    const heard: unknown[] = [];
    events.on("progress", ({ data }) => heard.push(data));
    for (const name of ["failed", "completed"]) events.on(name, () => heard.push(name));
    const job = await queue.add("bad", 0, { jobId: "a" });
    await job.updateProgress(10);
    const counts = [await job.log("one"), await queue.addJobLog("a", "two")];
    const logs = await queue.getJobLogs("a");
    await scene.run(1, async (own) => {
      await queue.updateJobProgress("a", { page: 2 });
      await own.updateData(1);
      fail("no");
    });
    await job.updateData(2);
    await job.retry();
    const ends = await scene.run(1, ({ data, progress }) => [data, progress]);
    await job.updateProgress(100);
    await until(() => heard.includes(100));
    return [counts, logs, ends, heard, await outcomeOf(queue.updateJobProgress("none", 1))];
  },
  async "workers and ends are counted"(scene) {
    const { queue, side: { library } } = scene;
    const before = [await queue.getWorkersCount(), await queue.getMetrics("completed")];
    await queue.addBulk(["a", "bad", "b"].map((name) => ({ name, data: {} })));
    const worker = scene.worker(failsIfBad, {
      name: "one",
      metrics: { maxDataPoints: library.MetricsTime.ONE_WEEK },
    });
    await until(async () => (await queue.getMetrics("completed")).meta.count === 2);
    await until(() => queue.getWorkersCount());
    const workers = (await queue.getWorkers()).map((
      { name, rawname },
    ) => [name, rawname!.split(":w:")[1]]);
    const text = await queue.exportPrometheusMetrics({ env: 'a"b' });
    await worker.close();
    await until(async () => await queue.getWorkersCount() === 0);
    return [
      before,
      workers,
      (await queue.getMetrics("failed")).meta.count,
      text.match(/.*state="completed".*/)![0],
    ];
  },
};
