/** Schedules and rates after a node's clock was wrong. */
import assert from "node:assert/strict";
import type { Schedule } from "../../sdk/typescript/client.ts";
import { virtualNode } from "../support/virtual_node.ts";

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const SCHEDULE = { every: "10s", job: { name: "work" } };

function setup() {
  const node = virtualNode("2027-01-10T12:00:00Z");
  const { clock } = node.world;
  const rightMs = clock.wallMs.bind(clock);
  /** Lets time pass on a clock that is `offMs` ahead; returns the runs meanwhile. */
  async function wait(seconds: number, offMs = 0) {
    clock.wallMs = () => rightMs() + offMs;
    const [before, untilMs] = [node.runs.length, clock.monotonicMs() + seconds * 1_000];
    while (clock.monotonicMs() < untilMs) await clock.tick();
    return node.runs.slice(before);
  }
  const problems = async () =>
    (await node.ask<{ schedules: Schedule[] }>("GET /schedules?problems=true")).schedules
      .flatMap((one) => one.problems!.map(({ message, advice }) => `${message}; ${advice}`));
  return { ...node, wait, problems };
}

for (const [span, aheadMs] of [["an hour", HOUR_MS], ["a year", YEAR_MS]] as const) {
  Deno.test(`schedules go on after the clock was ${span} ahead`, async () => {
    const { ask, wait, problems } = setup();
    const variants = {
      plain: {},
      skipping: { misfire: { policy: "skip" } },
      ending: { endAt: "2027-01-10T12:30:00Z" },
      unstarted: { misfire: { policy: "catch-up" }, job: { name: "work", queue: "held" } },
    };
    for (const [id, more] of Object.entries(variants)) {
      await ask(`PUT /schedule/${id}`, { ...SCHEDULE, ...more });
    }
    await wait(25);
    await ask("PUT /queue/held", { paused: true });
    await wait(20, aheadMs);
    await wait(70);
    await ask("PUT /queue/held", { paused: false });
    await wait(10);
    const runs = await wait(30);
    for (const id of Object.keys(variants)) {
      assert.equal(runs.filter((run) => run.id.startsWith(id)).length, 3, id);
    }
    assert.deepEqual(await problems(), []);
  });

  Deno.test(`rates go on after the clock was ${span} ahead, within their limits`, async () => {
    const { ask, wait } = setup();
    const rate = { limit: 2, per: "10s" };
    await ask("PUT /queue/q", { rate, perKey: { rate } });
    for (let at = 0; at < 20; at++) {
      await ask("POST /job", { name: "work", queue: "q", concurrencyKey: "k" });
    }
    await wait(22, aheadMs);
    assert.equal((await wait(7)).length, 0);
    assert.equal((await wait(25)).length, 4);
  });
}

Deno.test("a time that ran early doesn't run again, although its job is deleted (schedule.H8)", async () => {
  const { ask, wait, runs, world } = setup();
  await ask("PUT /schedule/s", {
    ...SCHEDULE,
    job: { name: "work", retention: { completed: "1s" } },
  });
  await wait(5);
  const early = await wait(20, 180_000);
  assert.deepEqual(await world.system.readAll([early[0]!.id as never]), [undefined]);
  await wait(220);
  const times = runs.map(({ scheduledFor }) => Date.parse(scheduledFor)).sort().slice(-15);
  assert.deepEqual(times.slice(1).map((atMs, at) => atMs - times[at]!), new Array(14).fill(10_000));
});

Deno.test("a schedule that was created under a wrong clock is shown, and resuming mends it", async () => {
  const { ask, wait, problems } = setup();
  await wait(1, YEAR_MS);
  await ask("PUT /schedule/s", SCHEDULE);
  await wait(25, YEAR_MS);
  assert.deepEqual(await wait(70), []);
  assert.match(
    (await problems()).join(),
    /^it has no runs until 2028-01-10T.*resume the schedule$/,
  );
  await ask("POST /schedule/s/resume");
  assert.equal((await wait(35)).length, 3);
  assert.deepEqual(await problems(), []);
});

Deno.test("a clock that is behind repeats no run, and its problem ends with it", async () => {
  const { ask, wait, problems } = setup();
  await ask("PUT /schedule/s", { cron: "0 2 * * *", job: SCHEDULE.job });
  assert.deepEqual(await wait(80, -10 * HOUR_MS - 40_000), []);
  assert.equal((await problems()).length, 1);
  assert.deepEqual([await wait(80), await problems()], [[], []]);
});
