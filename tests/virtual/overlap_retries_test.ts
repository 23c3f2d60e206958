/** A schedule's run that is retried keeps the schedule's `overlap`. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import { FEATURES } from "../../services/versions/features.ts";
import { virtualNode } from "../support/virtual_node.ts";

const JOB = { job: { name: "slow" } };
const CALLER = { job: { name: "caller" } };
const FLOW = {
  flow: { jobs: [{ key: "a", ...JOB }, { key: "b", job: { name: "work" }, dependsOn: ["a"] }] },
};
const FAILED = { scheduleId: "sync", state: "failed" };
const ORDERED = { queues: { default: { perKey: { ordered: true } } } };

const idOf = (minute: number) => `sync@2027-01-10T12:0${minute}:00Z`;
const pathOf = (id: string) => `/job/${encodeURIComponent(id)}`;

/** It fires every minute. `slow` takes 40 s, and the first `failures` of its attempts fail. */
async function setup(schedule: object, { failures = 1, config = {} } = {}) {
  /** The minutes of the runs whose `slow` has begun. */
  const begun: number[] = [];
  const atOnce = { now: 0, most: 0 };
  const handlers = [
    defineJob({
      name: "slow",
      retry: { attempts: 1 },
      async run(ctx) {
        for (let round = 0;; round++) {
          const fails = await ctx.step(`begin ${round}`, () => {
            atOnce.most = Math.max(atOnce.most, ++atOnce.now);
            return begun.push(ctx.scheduledFor.getUTCMinutes()) <= failures;
          });
          await ctx.sleep("40s");
          let isNew = false;
          await ctx.step(`end ${round}`, () => {
            isNew = true;
            atOnce.now--;
          });
          if (!fails) return;
          // After a retry, it goes on to another round.
          if (isNew) throw new Error("broken");
        }
      },
    }),
    defineJob({ name: "caller", retry: { attempts: 1 }, run: (ctx) => ctx.call("slow", null) }),
  ];
  const node = virtualNode("2027-01-10T12:00:00Z", config, { handlers });
  await node.ask("PUT /schedule/sync", { cron: "* * * * *", ...schedule });
  return {
    ...node,
    begun,
    atOnce,
    until: (time: string) => node.pass(new Date(`2027-01-10T12:${time}Z`)),
    get: (id: string) =>
      node.ask<{ state: string; waiting: { detail: string } | null }>(`GET ${pathOf(id)}`),
  };
}

const RETRIES = [
  ["a job", JOB, idOf(1), `POST ${pathOf(idOf(1))}/retry`],
  ["a caller", CALLER, idOf(1), `POST ${pathOf(idOf(1))}/retry`],
  ["a flow's job", FLOW, `${idOf(1)}/b`, `POST ${pathOf(`${idOf(1)}/a`)}/retry`],
  ["a flow", FLOW, `${idOf(1)}/b`, `POST /flow/${idOf(1)}/retry`],
] as const;

for (const [what, run, last, request] of RETRIES) {
  for (const overlap of ["skip", "queue-all"]) {
    for (const [when, time] of [["during a run", "02:10"], ["before a fire", "02:50"]] as const) {
      Deno.test(`with ${overlap}, ${what} that is retried ${when} runs alone`, async () => {
        const { ask, atOnce, get, until } = await setup({ ...run, overlap });
        await until(time);
        await ask(request, {});
        await until("04:50");
        assert.deepEqual([atOnce.most, (await get(last)).state], [1, "completed"]);
      });
    }
  }
}

Deno.test("a retried job says what it waits for, and can be cancelled and retried again", async () => {
  const { ask, begun, get, until } = await setup(JOB);
  await until("02:10");
  await ask(`POST ${pathOf(idOf(1))}/retry`, {});
  await until("02:15");
  assert.match((await get(idOf(1))).waiting!.detail, /schedule sync/);
  await ask(`DELETE ${pathOf(idOf(1))}`);
  await until("03:10");
  await ask(`POST ${pathOf(idOf(1))}/retry`, {});
  await until("04:10");
  assert.deepEqual(begun, [1, 2, 3, 1]);
});

for (const [where, config] of [["", {}], [" in an ordered key", ORDERED]] as const) {
  Deno.test(`retries of many runs take turns with the regular ones${where}`, async () => {
    const job = { name: "slow", concurrencyKey: "k" };
    const { ask, atOnce, begun, until } = await setup({ job }, { failures: 3, config });
    await until("03:50");
    const { done } = await ask("POST /jobs/retry", FAILED);
    await until("08:00");
    assert.deepEqual([done, atOnce.most, begun[4]], [3, 1, 4]);
    assert.deepEqual(begun.slice(3).filter((minute) => minute < 4).sort(), [1, 2, 3]);
  });
}

for (const request of ["POST /schedule/sync/pause", "DELETE /schedule/sync"]) {
  Deno.test(`retries go on after ${request}`, async () => {
    const { ask, get, until } = await setup(JOB, { failures: 2 });
    await until("03:10");
    await ask("POST /jobs/retry", FAILED);
    await until("03:15");
    await ask(request).catch((error) => assert.ok(error instanceof SyntaxError, error));
    await until("05:30");
    const states = [(await get(idOf(1))).state, (await get(idOf(2))).state];
    assert.deepEqual(states, ["completed", "completed"]);
  });
}

Deno.test("a child that is retried with another payload waits too", async () => {
  const { ask, atOnce, get, until } = await setup(CALLER);
  await until("02:10");
  const { jobs } = await ask<{ jobs: { id: string }[] }>("GET /jobs?name=slow&state=failed");
  await ask(`POST ${pathOf(jobs[0]!.id)}/retry`, { payload: "mended" });
  await until("04:50");
  assert.deepEqual([atOnce.most, (await get(idOf(1))).state], [1, "completed"]);
});

Deno.test("the new job of a flow that a repair resumes waits too", async () => {
  const jobs = [{ key: "a", job: { name: "other" } }, { key: "b", ...JOB, dependsOn: ["a"] }];
  const { ask, atOnce, failing, get, until } = await setup({ flow: { jobs } }, { failures: 0 });
  failing.add("other");
  await until("01:50");
  failing.clear();
  await until("02:10");
  await ask(`POST ${pathOf(`${idOf(1)}/a`)}/complete`, { result: null });
  await until("04:50");
  assert.deepEqual([atOnce.most, (await get(`${idOf(1)}/b`)).state], [1, "completed"]);
});

Deno.test("the jobs of flows that run again from the start stay together", async () => {
  const jobs = [{ key: "a", ...JOB }, { key: "b", ...JOB, dependsOn: ["a"] }];
  const { ask, begun, until } = await setup({ flow: { jobs } }, { failures: 0 });
  await until("04:30");
  await ask("POST /schedule/sync/pause");
  await ask("POST /jobs/retry", { scheduleId: "sync", state: "completed", fromStart: true });
  await until("09:00");
  assert.match(begun.join(""), /^1133(1133|3311)$/);
});

Deno.test("a retry that is not due yet holds up no fire", async () => {
  const { ask, begun, get, until } = await setup(JOB);
  await until("02:10");
  await ask("POST /jobs/retry", { ...FAILED, spread: "1d" });
  await until("04:10");
  await ask(`POST ${pathOf(idOf(1))}/run`, {});
  await until("05:30");
  assert.deepEqual([begun, (await get(idOf(1))).state], [[1, 2, 3, 4, 1], "completed"]);
});

Deno.test("nor does one of the latest run, whose end the schedule has not seen yet", async () => {
  const { ask, begun, until } = await setup(JOB);
  await until("01:50");
  await ask("POST /jobs/retry", { ...FAILED, spread: "1d" });
  await until("03:50");
  assert.deepEqual(begun, [1, 2, 3]);
});

Deno.test("nor one beside a job of the same flow that is retried at once", async () => {
  const jobs = [{ key: "a", ...JOB }, { key: "b", job: { name: "other" } }];
  const { ask, begun, failing, until } = await setup({ flow: { jobs, onFailure: "ignore" } });
  failing.add("other");
  await until("01:50");
  failing.clear();
  await until("02:10");
  await ask("POST /jobs/retry", { ...FAILED, name: "other", spread: "1d" });
  await ask(`POST ${pathOf(`${idOf(1)}/a`)}/retry`, {});
  await until("05:50");
  assert.deepEqual(begun, [1, 2, 1, 4, 5]);
});

Deno.test("a retry that waits prevents a rollback, until it starts", async () => {
  const { ask, until, world } = await setup(JOB);
  const preventsRollback = async () =>
    FEATURES.retriedRuns.stored.preventsRollback((await world.system.read(actorId(idOf(1))))!);
  await until("02:10");
  await ask(`POST ${pathOf(idOf(1))}/retry`, {});
  await until("02:15");
  assert.equal(await preventsRollback(), true);
  await until("02:55");
  assert.equal(await preventsRollback(), false);
});

Deno.test("a retry goes on behind one that was purged, and after a change of the schedule", async () => {
  const { ask, get, until } = await setup(JOB, { failures: 2 });
  await until("03:05");
  for (const minute of [1, 2]) await ask(`POST ${pathOf(idOf(minute))}/retry`, {});
  await until("03:15");
  await ask(`DELETE ${pathOf(idOf(1))}`);
  await ask("POST /jobs/purge", { scheduleId: "sync", state: "cancelled" });
  await ask("PUT /schedule/sync", { cron: "0 0 * * *", ...FLOW });
  await until("05:00");
  assert.equal((await get(idOf(2))).state, "completed");
});

Deno.test("with allow, a retry starts at once", async () => {
  const { ask, atOnce, until } = await setup({ ...JOB, overlap: "allow" });
  await until("02:10");
  await ask(`POST ${pathOf(idOf(1))}/retry`, {});
  await until("02:11");
  assert.equal(atOnce.now, 2);
  await until("02:55");
});
