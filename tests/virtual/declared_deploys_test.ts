/** Deploys of workers whose handlers declare queues and schedules, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { Job, Schedule } from "../../sdk/typescript/client.ts";

type Body = Schedule & { readonly queue: string; readonly detail: string };

const OLD = { name: "report", queue: "old", schedule: { cron: "0 2 * * *" } };
const NEW = { name: "report", queue: "new", schedule: { cron: "0 3 * * *" } };
const BY_HAND = { cron: "0 9 * * *", job: { name: "echo" } };

function setup() {
  const world = makeWorld({ handlers: [], config: {}, startMs: Date.parse("2027-01-01T12:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 100 });
  const ask = async (line: string, body?: unknown, status?: number): Promise<Body> => {
    const [method = "", path] = line.split(" ");
    const sent = body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { "content-type": "application/json" } };
    const response = await time.fetch(new Request(`http://localhost${path}`, { method, ...sent }));
    const text = await response.text();
    assert.ok(status === undefined ? response.ok : response.status === status, `${line}: ${text}`);
    return JSON.parse(text);
  };
  const settle = () => time.pass(100);
  let workers = 0;
  return {
    ask,
    settle,
    /** Connects a worker; the result stops it. */
    async start(handler: object) {
      const worker = { id: `w${++workers}`, leaseMs: 3_600_000, handlers: [handler] };
      await ask("POST /work", { worker });
      await settle();
      return async () => {
        const heartbeat = { held: [], finishedPoll: 0, state: "stopped" };
        await ask("POST /work", { worker, heartbeat });
        await settle();
      };
    },
    /** Timers of the node don't fire when time is skipped. */
    async wait(ms: number) {
      let isOver = false;
      world.clock.after(ms, () => isOver = true);
      while (!isOver) await world.clock.tick();
      await settle();
    },
    /** The schedule's rule and queue, and the queue of a job that is submitted now. */
    async inForce() {
      const { cron, job } = await ask("GET /schedule/report");
      return [cron, job?.queue, (await ask("POST /job", { name: "report", delay: "1d" })).queue];
    },
  };
}

Deno.test("a rolling deploy changes a declared schedule once, and a rollback wins in the end", async () => {
  const { ask, start, wait, inForce } = setup();
  const [stopFirst, stopSecond] = [await start(OLD), await start(OLD)];
  assert.deepEqual(await inForce(), ["0 2 * * *", "old", "old"]);
  await ask("POST /schedule/report/pause", { note: "by hand" });
  let stopNew = await start(NEW);
  assert.deepEqual(await inForce(), ["0 3 * * *", "new", "new"]);
  const { version } = await ask("GET /schedule/report");

  // An old worker restarts, and so does the only new one.
  await stopFirst();
  await start(OLD);
  await stopNew();
  await wait(20_000);
  stopNew = await start(NEW);
  await stopSecond();
  await wait(40_000);
  assert.deepEqual(await inForce(), ["0 3 * * *", "new", "new"]);
  assert.equal((await ask("GET /schedule/report")).version, version);

  await stopNew();
  await wait(31_000);
  assert.deepEqual(await inForce(), ["0 2 * * *", "old", "old"]);
  const { schedules } = await ask("GET /schedules") as unknown as { schedules: Schedule[] };
  assert.deepEqual(
    schedules.map(({ id, state, pauseNote }) => [id, state, pauseNote]),
    [["report", "paused", "by hand"]],
  );
});

Deno.test("a schedule that nobody declares any more is shown so, and can then be deleted", async () => {
  const { ask, start, inForce } = setup();
  const stop = await start(OLD);
  assert.match((await ask("DELETE /schedule/report", undefined, 409)).detail, /handler's code/);
  await ask("PUT /schedule/report", BY_HAND, 409);
  await stop();
  assert.deepEqual(await inForce(), ["0 2 * * *", "old", "old"]);
  await start({ name: "report" });
  const { declaredBy, orphaned, state, warnings } = await ask("GET /schedule/report");
  assert.deepEqual([declaredBy, orphaned, state], ["report", true, "active"]);
  assert.match(String(warnings), /no node or connected worker declares/);
  await ask("DELETE /schedule/report");
  await start(OLD);
  assert.equal((await ask("GET /schedule/report")).orphaned, false);
});

Deno.test("a schedule of the API stays as it is, and says that a handler declares its id", async () => {
  const { ask, start, settle } = setup();
  await ask("PUT /schedule/report", BY_HAND);
  await start(OLD);
  const { cron, declaredBy, warnings } = await ask("GET /schedule/report");
  assert.deepEqual([cron, declaredBy], ["0 9 * * *", undefined]);
  assert.match(String(warnings), /the handler report declares a schedule with this id/);
  await ask("DELETE /schedule/report");
  await settle();
  assert.equal((await ask("GET /schedule/report")).cron, "0 2 * * *");
});

Deno.test("a renamed handler takes over its schedule after the old one is gone", async () => {
  const { ask, start, wait } = setup();
  const stop = await start(OLD);
  await start({ name: "summary", schedule: { id: "report", every: "1h" } });
  await wait(31_000);
  assert.equal((await ask("GET /schedule/report")).declaredBy, "report");
  await stop();
  await wait(31_000);
  assert.equal((await ask("GET /schedule/report")).declaredBy, "summary");
});

Deno.test("a declared schedule waits for its calendar", async () => {
  const { ask, start, wait } = setup();
  await start({ name: "report", schedule: { every: "1h", exclude: { calendars: ["closed"] } } });
  await ask("GET /schedule/report", undefined, 404);
  await ask("PUT /calendar/closed", { dates: ["2027-12-25"] });
  await wait(11_000);
  await ask("GET /schedule/report");
});

Deno.test("a worker's invalid schedule is refused, and a built-in handler can't be scheduled", async () => {
  const { ask, start } = setup();
  const worker = { id: "w", handlers: [OLD, { name: "b", schedule: { cron: "61 * * * *" } }] };
  const problem = await ask("POST /work", { worker }, 400);
  assert.match(JSON.stringify(problem), /worker\.handlers\S*1\S*\.schedule\.cron/);
  await start({ name: "echo", queue: "mine", schedule: { every: "1h" } });
  await ask("GET /schedule/echo", undefined, 404);
  assert.equal((await ask("POST /job", { name: "echo" })).queue, "default");
});

Deno.test("a declaration switches its schedule off and on again, but ends no pause of a user", async () => {
  const { ask, start, wait } = setup();
  let stop = () => Promise.resolve();
  /** The schedule's state after a deploy, and how often it fires in the following minute. */
  const deploy = async (more: object) => {
    await stop();
    stop = await start({ name: "report", schedule: { every: "20s", overlap: "allow", ...more } });
    await wait(31_000);
    const jobs = async () =>
      (await ask("GET /jobs?scheduleId=report") as unknown as { jobs: unknown[] }).jobs.length;
    const before = await jobs();
    await wait(60_000);
    return [(await ask("GET /schedule/report")).state, Math.min(3, await jobs() - before)];
  };
  assert.deepEqual(await deploy({ paused: true }), ["paused", 0]);
  assert.deepEqual(await deploy({ paused: false }), ["active", 3]);
  assert.deepEqual(await deploy({ paused: true }), ["paused", 0]);
  assert.deepEqual(await deploy({}), ["active", 3]);

  await ask("POST /schedule/report/pause", {});
  await deploy({ paused: true });
  assert.deepEqual(await deploy({}), ["paused", 0]);
  await ask("POST /schedule/report/resume", {});
  await deploy({ paused: true });
  await ask("POST /schedule/report/pause", {});
  assert.deepEqual(await deploy({}), ["paused", 0]);
});

Deno.test("declared schedules can be triggered as soon as their worker has started", async () => {
  const { ask } = setup();
  const handlers = Array.from({ length: 9 }, (_, at) => ({ ...OLD, name: `report-${at}` }));
  await ask("POST /work", { worker: { id: "w", handlers } });
  await Promise.all(
    handlers.map(({ name }) => ask(`POST /schedule/${name}/trigger`, undefined, 202)),
  );
  await ask("POST /schedule/other/trigger", undefined, 404);
});

Deno.test("a schedule from the API takes its handler's options at each fire, but keeps its own", async () => {
  const { ask, start, wait } = setup();
  const job = { name: "report", tags: ["own"], metadata: { by: "schedule" } };
  const stop = await start({
    name: "report",
    priority: 3,
    delivery: "at-most-once",
    expires: "1d",
  });
  await ask("PUT /schedule/job", { every: "1h", job });
  await ask("PUT /schedule/flow", { every: "1h", flow: { jobs: [{ job }] } });
  await ask("PUT /schedule/copy", { every: "1h", job: (await ask("GET /schedule/job")).job });
  await stop();
  await start({ name: "report", priority: 5, tags: ["new"], concurrencyKey: "acme" });
  await wait(3_700_000);
  const { jobs } = await ask("GET /jobs") as unknown as { jobs: Job[] };
  assert.deepEqual(
    jobs.map((one) => [one.priority, one.delivery, one.concurrencyKey, one.tags, one.expiresAt]),
    new Array(3).fill([5, "at-least-once", "acme", ["own"], null]),
  );
  const shown = await ask("GET /schedule/job");
  assert.deepEqual([shown.job?.priority, shown.job?.metadata], [5, job.metadata]);
});
