import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";
const NIGHTLY = "0 2 * * *";
/** It collects events for so long that nothing is sent. */
const ALERTS = {
  channels: { ops: { type: "slack", urlEnv: "ORRERY_NOT_SET" } },
  rules: [{
    on: ["schedule.missed", "schedule.failing", "schedule.paused", "sla.start", "sla.finish"],
    channels: ["ops"],
    group: "1d",
    silence: [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }],
  }],
};
/** The same work as a job and as a flow; `work` is the handler that decides about its success. */
const RUNS = {
  job: (fields = {}) => ({ job: { name: "work", ...fields } }),
  flow: (fields = {}) => ({
    flow: {
      jobs: [
        { key: "first", job: { name: "other", ...fields } },
        { key: "second", job: { name: "work", ...fields }, dependsOn: ["first"] },
      ],
      callback: { name: "other" },
    },
  }),
};

function nodeWithAlerts() {
  const node = virtualNode(NOW, { alerts: ALERTS });
  const incidents = async () =>
    (await node.ask<{ alerts: { kind: string; status: string }[] }>("GET /alerts")).alerts
      .map(({ kind, status }) => `${kind} ${status}`).sort();
  return { ...node, incidents, until: (time: string) => node.pass(new Date(`2027-01-${time}Z`)) };
}

Deno.test("every job of a scheduled flow gets the time of the fire, and none runs before it", async () => {
  const { ask, pass, runs } = virtualNode(NOW);
  await ask("PUT /schedule/report", {
    cron: NIGHTLY,
    jitter: "10m",
    ...RUNS.flow({ delay: "1h" }),
  });
  await ask("POST /schedule/report/backfill", {
    from: "2026-12-01T00:00:00Z",
    to: "2026-12-02T23:00:00Z",
  });
  await ask("POST /schedule/report/trigger");
  await pass("1d");
  assert.equal(runs.length, 4 * 3);
  for (const { id, scheduledFor } of runs) {
    assert.equal(Date.parse(scheduledFor), Date.parse(/\d{4}-[^Z]+Z/.exec(id)![0]), id);
  }
  const flow = await ask("GET /flow/report@2026-12-01T02:00:00Z");
  assert.deepEqual([flow["scheduleId"], flow["scheduledFor"]], [
    "report",
    "2026-12-01T02:00:00.000Z",
  ]);

  await ask("PUT /schedule/report", { cron: NIGHTLY, ...RUNS.flow() });
  await pass("1d");
  assert.deepEqual(runs.filter(({ at, scheduledFor }) => at < scheduledFor), []);
});

for (const [kind, run] of Object.entries(RUNS)) {
  Deno.test(`a scheduled ${kind} that misses succeedBy raises an alert, which the next success resolves`, async () => {
    const { ask, failing, incidents, until } = nodeWithAlerts();
    await ask("PUT /schedule/report", { cron: NIGHTLY, succeedBy: "06:00", ...run() });
    await until("11T12:00");
    failing.add("work");
    await until("12T05:59:59");
    assert.deepEqual(await incidents(), []);
    await until("12T06:00:01");
    assert.deepEqual(await incidents(), ["schedule.missed firing"]);
    await until("13T05:00");
    assert.deepEqual(
      await incidents(),
      ["schedule.missed firing"],
      "a failed run resolves nothing",
    );
    failing.clear();
    await until("14T02:00:02");
    assert.deepEqual(await incidents(), ["schedule.missed resolved"]);
  });

  Deno.test(`a scheduled ${kind} that still waits at succeedBy raises an alert`, async () => {
    const { ask, incidents, until } = nodeWithAlerts();
    await ask("PUT /queue/q", { paused: true });
    await ask("PUT /schedule/report", {
      cron: "55 29 2 * * *",
      succeedBy: "02:30",
      ...run({ queue: "q" }),
    });
    await until("11T02:30:01");
    assert.deepEqual(await incidents(), ["schedule.missed firing"]);
    await ask("PUT /queue/q", { paused: false });
    await until("11T02:30:05");
    assert.deepEqual(await incidents(), ["schedule.missed resolved"]);
  });

  Deno.test(`a scheduled ${kind} raises an alert after n failures in a row, and goes on`, async () => {
    const { ask, failing, incidents, until } = nodeWithAlerts();
    await ask("PUT /schedule/report", { cron: NIGHTLY, alertAfterFailures: 2, ...run() });
    failing.add("work");
    await until("11T12:00");
    failing.clear();
    await until("12T12:00");
    failing.add("work");
    await until("13T12:00");
    assert.deepEqual(await incidents(), []);
    await until("14T02:00:02");
    assert.deepEqual(await incidents(), ["schedule.failing firing"]);
    await until("15T12:00");
    const { state, failures } = await ask("GET /schedule/report");
    assert.deepEqual([state, failures, await incidents()], ["active", 3, [
      "schedule.failing firing",
    ]]);
    failing.clear();
    await until("16T02:00:02");
    assert.deepEqual(await incidents(), ["schedule.failing resolved"]);
  });

  Deno.test(`a scheduled ${kind} pauses as soon as it has failed, and can raise both alerts`, async () => {
    const { ask, failing, incidents, until } = nodeWithAlerts();
    const limits = { pauseAfterFailures: 1, alertAfterFailures: 1 };
    await ask("PUT /schedule/report", { cron: NIGHTLY, ...limits, ...run() });
    failing.add("work");
    await until("11T02:00:02");
    const { state, last } = await ask<{ state: string; last: { state: string } }>(
      "GET /schedule/report",
    );
    assert.deepEqual([state, last.state], ["paused", "failed"]);
    assert.deepEqual(await incidents(), ["schedule.failing firing", "schedule.paused firing"]);
  });

  Deno.test(`a scheduled ${kind} doesn't run if it has expired during an outage`, async () => {
    for (const [backAt, isRun] of [["02:30", true], ["03:30", false]] as const) {
      const { ask, pass, runs, world } = virtualNode(NOW);
      await ask("PUT /schedule/report", { cron: NIGHTLY, ...run({ expires: "1h" }) });
      world.clock.skipTo(Date.parse(`2027-01-11T${backAt}:00Z`));
      world.system.capacityFreed();
      await pass("1m");
      assert.equal(runs.some(({ id }) => !/callback/.test(id)), isRun, backAt);
      const { jobs } = await ask<{ jobs: { error: { name: string } }[] }>(
        "GET /jobs?state=cancelled",
      );
      assert.deepEqual(jobs.map(({ error }) => error.name), isRun ? [] : ["JobExpired"]);
    }
  });

  Deno.test(`the deadlines of a ${kind} count from its backfill, catch-up or trigger`, async () => {
    const { ask, pass, runs, incidents, world } = nodeWithAlerts();
    const sla = { startWithin: "1m", finishWithin: "5m", succeedWithin: "10m" };
    await ask("PUT /schedule/report", {
      cron: NIGHTLY,
      succeedBy: "06:00",
      misfire: { policy: "catch-up" },
      ...run({ expires: "1h", sla }),
    });
    const days = () =>
      runs.splice(0).filter(({ id }) => !/first|callback/.test(id))
        .map(({ scheduledFor }) => scheduledFor.slice(8, 13)).sort();
    await ask("POST /schedule/report/backfill", {
      from: "2027-01-01T00:00:00Z",
      to: "2027-01-02T23:00:00Z",
    });
    await ask("POST /schedule/report/trigger");
    await pass("1h");
    assert.deepEqual([days(), await incidents()], [["01T02", "02T02", "10T12"], []]);

    world.clock.skipTo(Date.parse("2027-01-13T12:00:00Z"));
    world.system.capacityFreed();
    await pass("1m");
    assert.deepEqual(days(), ["11T02", "12T02", "13T02"]);
    const { alerts } = await ask<{ alerts: { status: string; count: number }[] }>("GET /alerts");
    assert.deepEqual(
      alerts.map(({ status, count }) => [status, count]),
      [["resolved", 1]],
      "only the outage",
    );
  });
}

Deno.test("the later jobs of a scheduled flow don't expire while they wait for their parents", async () => {
  const { ask, pass, runs } = virtualNode(NOW);
  const jobs = [
    { key: "first", job: { name: "other", delay: "2h", expires: "1h" } },
    { key: "second", job: { name: "work", expires: "1h" }, dependsOn: ["first"] },
  ];
  await ask("PUT /schedule/report", { cron: NIGHTLY, flow: { jobs } });
  await pass("1d");
  assert.equal(runs.length, 2);
});

Deno.test("a schedule refuses dst only where that would have no effect", async () => {
  const { ask } = virtualNode(NOW);
  const put = (timing: object) => ask("PUT /schedule/a", { ...timing, ...RUNS.job() });
  const dst = { gap: "skip" };
  await assert.rejects(put({ every: "1d", dst }), /dst: doesn't apply to every/);
  for (
    const timing of [
      { every: "1d" },
      { every: "1d", reading: 1 },
      { every: "1h", daily: { from: "01:00", to: "04:00" }, dst },
      { cron: NIGHTLY, dst },
    ]
  ) await put(timing);
});

/** A node with the schedule `report`, which can miss some time. */
async function scheduleNode(schedule: object) {
  const node = virtualNode(NOW);
  await node.ask("PUT /schedule/report", { cron: NIGHTLY, ...schedule });
  const backAt = async (time: string) => {
    node.world.clock.skipTo(Date.parse(`2027-01-11T${time}:00Z`));
    node.world.system.capacityFreed();
    await node.pass("1m");
  };
  return { ...node, backAt };
}

/** `send` expires, and follows `make` and a further job. */
function sendingFlow() {
  const jobs = [
    { key: "make", job: { name: "work" } },
    { key: "check", job: { name: "work" }, dependsOn: ["make"] },
    { key: "send", job: { name: "work", expires: "1h" }, dependsOn: ["check"] },
  ];
  return { flow: { jobs } };
}

Deno.test("a later job runs although its flow is later than its expires", async () => {
  const { backAt, runs } = await scheduleNode(sendingFlow());
  await backAt("03:30");
  assert.equal(runs.length, 3);
});

Deno.test("a run is caught up or backfilled also after its expires", async () => {
  const job = { name: "work", expires: "1h" };
  for (const run of [{ job }, { flow: { jobs: [{ job }] } }, sendingFlow()]) {
    const misfire = { policy: "catch-up" };
    const { ask, backAt, pass, runs } = await scheduleNode({ ...run, misfire });
    await backAt("03:30");
    const caughtUp = runs.length;
    await ask("POST /schedule/report/backfill", {
      from: "2027-01-05T00:00:00Z",
      to: "2027-01-06T00:00:00Z",
    });
    await pass("1m");
    assert.deepEqual([caughtUp > 0, runs.length], [true, 2 * caughtUp]);
  }
});
