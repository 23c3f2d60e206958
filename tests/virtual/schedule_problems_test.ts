/** Blocked and undeclared schedules: what the API, the log and the alerts say, and when they stay quiet. */
import assert from "node:assert/strict";
import { decodeSchedule, draftOfSchedule, LABEL_MONITORED } from "../../actors/schedule/codec.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import { Fault } from "../../runtime/fault.ts";
import type { Schedule } from "../../sdk/typescript/client.ts";
import { virtualNode } from "../support/virtual_node.ts";

const RULE = {
  on: ["schedule.blocked", "schedule.undeclared"],
  channels: ["ops"],
  silence: [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }],
};
const JOB = { name: "work", queue: "q" };
const MINUTELY = "* * * * *";
const DECLARING = { name: "report", schedule: { cron: "0 2 * * *" } };
const QUIET = { problems: [], logged: [], alerts: [] };

async function setup(config = {}) {
  const logged: unknown[] = [];
  const channels = { ops: { type: "slack", urlEnv: "ORRERY_NOT_SET" } };
  const { ask, pass, world } = virtualNode("2027-01-10T12:00:30Z", {
    alerts: { channels },
    ...config,
  }, {
    log: (_level, _message, fields) => {
      if (String(fields?.["event"]).startsWith("schedule.")) logged.push(fields?.["event"]);
    },
  });
  await ask("PUT /alerts/rules/r", RULE);
  await ask("PUT /queue/q", { paused: true });
  const problems = async (query = "") =>
    (await ask<{ schedules: Schedule[] }>(`GET /schedules?problems=true${query}`)).schedules
      .flatMap((one) => one.problems!.map(({ message }) => message));
  let workers = 0;
  return {
    ask,
    pass,
    world,
    problems,
    async told() {
      const { alerts } = await ask<{ alerts: { status: string }[] }>("GET /alerts");
      return { problems: await problems(), logged, alerts: alerts.map(({ status }) => status) };
    },
    /** `pass` skips no time while a due job waits in a paused queue. */
    jumpTo(time: string) {
      world.clock.skipTo(Date.parse(`2027-01-${time}Z`));
      world.system.capacityFreed();
      return pass("5s");
    },
    /** Unlike `pass`, this lets the node's timers fire. */
    async wait(seconds: number) {
      const untilMs = world.clock.monotonicMs() + seconds * 1_000;
      while (world.clock.monotonicMs() < untilMs) await world.clock.tick();
    },
    /** Connects a worker; the result stops it. */
    async start(handler: object) {
      const worker = { id: `w${++workers}`, leaseMs: 3_600_000, handlers: [handler] };
      await ask("POST /work", { worker });
      await pass("1s");
      const heartbeat = { held: [], finishedPoll: 0, state: "stopped" };
      return () => ask("POST /work", { worker, heartbeat });
    },
  };
}

const firing = (kind: string, message: string) => (
  { problems: [message], logged: [`schedule.${kind}`], alerts: ["firing"] }
);
const over = (kind: string) => (
  { problems: [], logged: [`schedule.${kind}`, "schedule.problem-ended"], alerts: ["resolved"] }
);

Deno.test("a nightly schedule is blocked from its first skip until the earlier run ends", async () => {
  const { ask, jumpTo, wait, told, problems } = await setup();
  const jobId = "s@2027-01-11T02:00:00Z";
  await ask("PUT /schedule/s", { cron: "0 2 * * *", job: JOB });
  await ask("PUT /schedule/sound", { cron: "0 2 * * *", job: { name: "work" } });
  await jumpTo("11T02:00");
  await jumpTo("12T02:00");
  const message = `1 run was skipped: the job ${jobId} can't start: queue "q" is paused`;
  assert.deepEqual(await told(), firing("blocked", message));
  assert.deepEqual((await ask<Schedule>("GET /schedule/s")).problems, [{
    kind: "blocked",
    since: "2027-01-12T02:00:00.000Z",
    message,
    advice: "end that pause, or pause the schedule too",
    jobId,
  }]);
  assert.deepEqual([await problems("&queue=q"), await problems("&queue=default")], [[message], []]);

  await ask("PUT /queue/secret", { paused: true });
  await ask(`PATCH /job/${jobId}`, { queue: "secret" });
  assert.deepEqual(await problems(), [`1 run was skipped: the job ${jobId} has not ended`]);
  await ask(`DELETE /job/${jobId}`);
  assert.deepEqual(await problems(), []);
  await wait(20);
  assert.deepEqual(await told(), over("blocked"));
});

const FIRST = "s@2027-01-10T12:01:00Z";
const PAUSED = `the job ${FIRST} can't start: queue "q" is paused`;
const BLOCKED = {
  "skips": [{ job: JOB }, `skipped: ${PAUSED}`],
  "queues its runs": [{ job: JOB, overlap: "queue-all" }, `delayed or skipped: ${PAUSED}`],
  "starts flows": [
    { flow: { jobs: [{ key: "only", job: JOB }] } },
    `skipped: the flow ${FIRST} has not ended`,
  ],
} as const;

for (const [title, [fields, message]] of Object.entries(BLOCKED)) {
  Deno.test(`a frequent schedule that ${title} is reported once, after five minutes`, async () => {
    const { ask, pass, wait, told } = await setup();
    await ask("PUT /schedule/s", { cron: MINUTELY, ...fields });
    await pass("6m");
    assert.deepEqual(await told(), QUIET);
    await pass("3m");
    assert.deepEqual(await told(), firing("blocked", `8 runs in a row were ${message}`));
    await ask("PUT /queue/q", { paused: false });
    await wait(35);
    assert.deepEqual(await told(), over("blocked"));
  });
}

Deno.test("a schedule without room for its jobs is blocked until it fires again", async () => {
  const { ask, jumpTo, wait, told } = await setup({ namespaces: { q: { storageMiB: 1 } } });
  const job = { ...JOB, payload: "x".repeat(200_000) };
  await ask("PUT /schedule/s", { cron: "0 2 * * *", job });
  for (const id of ["large", "b", "c", "d", "e"]) await ask("POST /job", { ...job, id });
  await jumpTo("11T02:00");
  const message = "1 run was skipped: there was no room under storageMiB or waitingMax";
  assert.deepEqual(await told(), firing("blocked", message));
  await ask("DELETE /job/large");
  await ask("POST /job/large/purge");
  await wait(5);
  await jumpTo("12T02:00");
  assert.deepEqual(await told(), over("blocked"));
});

Deno.test("an outage, a trigger just before a time and cancel-previous are no problems", async () => {
  const { ask, pass, jumpTo, told } = await setup();
  await ask("PUT /schedule/s", { cron: MINUTELY, job: JOB });
  await pass("3m");
  await jumpTo("10T14:03:30");
  await pass("3m");
  await ask("PUT /schedule/s", { cron: "0 2 * * *", overlap: "cancel-previous", job: JOB });
  await ask("PUT /schedule/t", { cron: "0 2 * * *", job: JOB });
  await jumpTo("11T01:59");
  await ask("POST /schedule/t/trigger");
  await pass("2m");
  assert.deepEqual(await told(), QUIET);
});

Deno.test("a change during a fire's jitter doesn't skip it for a run that has ended", async () => {
  const { ask, pass, told } = await setup();
  const spec = { cron: "0 2 * * *", jitter: "1h", job: { name: "work" } };
  await ask("PUT /schedule/s", spec);
  await pass(new Date("2027-01-12T02:00:01Z"));
  assert.equal((await ask<Schedule>("PUT /schedule/s", { ...spec, jitter: "2h" })).fired, 2);
  assert.deepEqual(await told(), QUIET);
});

Deno.test("a rule that is added later hears of a problem at the schedule's next time", async () => {
  const { ask, pass, told } = await setup();
  await ask("DELETE /alerts/rules/r");
  await ask("PUT /schedule/s", { cron: MINUTELY, job: JOB });
  await pass("8m");
  await ask("PUT /alerts/rules/r", RULE);
  await pass("1m");
  assert.deepEqual((await told()).alerts, ["firing"]);
});

Deno.test("a schedule that was removed from the code is reported after the deploy", async () => {
  const { ask, wait, start, told, world } = await setup();
  const stopOld = await start(DECLARING);
  await start({ name: "report" });
  await wait(80);
  await stopOld();
  await wait(55);
  assert.deepEqual(await told(), QUIET);
  while ((await told()).problems.length === 0 && world.clock.monotonicMs() < 180_000) await wait(1);
  const message = "it is still active, but the handler report no longer declares it";
  assert.deepEqual(await told(), firing("undeclared", message));
  await ask("PUT /schedule/report", { cron: "0 2 * * *", job: { name: "report" } });
  await wait(1);
  assert.deepEqual(await told(), over("undeclared"));
});

Deno.test("a schedule is reported when its workers have been gone for five minutes at a stretch", async () => {
  const { wait, start, told, problems } = await setup();
  for (const seconds of [60, 290]) {
    const stop = await start(DECLARING);
    await wait(16);
    await stop();
    await wait(seconds);
  }
  assert.deepEqual(await told(), QUIET);
  await wait(45);
  const message = "it is still active, but no node or connected worker has its handler report";
  assert.deepEqual(await told(), firing("undeclared", message));
  await start(DECLARING);
  assert.deepEqual(await problems(), []);
  await wait(20);
  assert.deepEqual(await told(), over("undeclared"));
});

Deno.test("an undeclared schedule that an earlier version stored is found, and a pause ends that", async () => {
  const { ask, wait, start, told, world: { system, clock } } = await setup();
  await start(DECLARING);
  const there = (await system.read(scheduleActorId("report")))!;
  const draft = draftOfSchedule(decodeSchedule(there).spec, { id: "old", nowMs: clock.wallMs() });
  const labels = there.index.labels.filter((label) => label !== LABEL_MONITORED);
  const old = { ...draft, head: there.head, index: { ...there.index, labels } };
  await Promise.all([system.create(old), wait(80)]);
  await ask("POST /schedule/old/pause");
  await wait(1);
  assert.deepEqual(await told(), over("undeclared"));
});

async function declaredWith(pauseUndeclared: string) {
  const node = await setup({ schedules: { pauseUndeclared } });
  await (await node.start(DECLARING))();
  const stateAfter = async (seconds: number) => {
    await node.wait(seconds);
    return (await node.ask<Schedule>("GET /schedule/report")).state;
  };
  return { ...node, stateAfter };
}

Deno.test("pauseUndeclared: a removed schedule is reported, and paused until it is declared again", async () => {
  const { start, stateAfter, told } = await declaredWith("removed");
  const stop = await start({ name: "report" });
  assert.deepEqual([await stateAfter(45), await stateAfter(60)], ["active", "paused"]);
  assert.deepEqual(await told(), over("undeclared"));
  await stop();
  await start({ name: "report", schedule: { cron: "0 3 * * *" } });
  assert.equal(await stateAfter(1), "active");
});

Deno.test("pauseUndeclared: only `always` pauses a schedule whose handler is gone, until it is back", async () => {
  for (const mode of ["removed", "always"]) {
    const { start, stateAfter } = await declaredWith(mode);
    assert.equal(await stateAfter(360), mode === "always" ? "paused" : "active");
    await start(DECLARING);
    assert.equal(await stateAfter(20), "active");
  }
});

Deno.test("pauseUndeclared: a pause by hand outlasts the handler's return", async () => {
  const { ask, start, stateAfter } = await declaredWith("always");
  assert.equal(await stateAfter(360), "paused");
  await ask("POST /schedule/report/pause");
  await start(DECLARING);
  assert.equal(await stateAfter(20), "paused");
});

Deno.test("a schedule whose handler is gone says whether its jobs pile up, and names the setting that pauses it", async () => {
  for (const overlap of ["allow", "skip"]) {
    const { ask, start, wait } = await setup();
    await (await start({ name: "report", schedule: { cron: "0 3 * * *", overlap } }))();
    await wait(360);
    const problems = JSON.stringify((await ask<Schedule>("GET /schedule/report")).problems);
    assert.match(problems, /pauseUndeclared: \\"always/);
    assert.equal(/pile up/.test(problems), overlap === "allow");
  }
});

Deno.test("a schedule is shown as blocked while a full disk keeps it from firing", async () => {
  const { ask, wait, problems, world: { store } } = await setup();
  await ask("PUT /schedule/s", { every: "2s", overlap: "allow", job: JOB });
  await ask("PUT /schedule/jittery", { every: "1m", jitter: "55s", overlap: "allow", job: JOB });
  const shown = async () =>
    (await ask<{ schedules: Schedule[] }>("GET /schedules")).schedules
      .flatMap(({ id, problems = [] }) => problems.map(({ kind }) => `${id} ${kind}`));
  for (let looks = 0; looks < 30; looks++) {
    await wait(5);
    assert.deepEqual(await shown(), []);
  }
  await ask("POST /schedule/jittery/pause");
  const apply = store.apply.bind(store);
  const full = new Fault("store.apply", "full", { message: "no room" });
  store.apply = () => Promise.reject(full);
  for (const seconds of [14, 120]) {
    await wait(seconds);
    assert.deepEqual(await shown(), ["s blocked"]);
    const [problem] = (await ask<Schedule>("GET /schedule/s")).problems!;
    assert.match(problem!.message, /passed without a run: the store is full/);
  }
  store.apply = apply;
  await wait(10);
  assert.deepEqual([await shown(), await problems()], [[], []]);
});
