/** Cooldowns, and operators' pauses with an end, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import type { Pauses, Queue } from "../../sdk/typescript/client/api_types.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";
const minuteOf = (time: string | undefined) =>
  Math.round((Date.parse(time ?? "") - Date.parse(NOW)) / 60_000);

/** Postpones its job once, with its payload as arguments. */
const refused = defineJob({
  name: "refused",
  retry: { attempts: 1 },
  async run(ctx, [when, pause]: [string, "queue" | "key"]) {
    if (ctx.lastCheckpoint) return;
    await ctx.checkpoint(true);
    ctx.postpone(when, { pause });
  },
});

function setup() {
  const node = virtualNode(NOW, {}, { handlers: [refused] });
  return {
    ...node,
    /** In which minute each job of `work` has started. */
    starts: () => Object.fromEntries(node.runs.map(({ id, at }) => [id, minuteOf(at)])),
    work: (id: string, more = {}) => node.ask("POST /job", { id, name: "work", ...more }),
    async refuse(payload: string[], more = {}) {
      await node.ask("POST /job", { id: "refused", name: "refused", payload, ...more });
      await node.pass("500ms");
    },
    pauses: async () => (await node.ask<Pauses>("GET /pauses")).pauses,
  };
}

for (const [scope, kind, name] of [["queue", "queue", "default"], ["key", "tenant", "a/b"]]) {
  Deno.test(`a job pauses its own ${scope} and no more, also for delayed jobs, and uses no attempt`, async () => {
    const { ask, pass, work, refuse, starts, pauses } = setup();
    const own = { concurrencyKey: "a/b" };
    await work("delayed", { ...own, delay: "5m" });
    await refuse(["10h", scope!], own);
    await work("new", own);
    await work("neighbour", { concurrencyKey: "a" });
    await work("below", { ...own, queue: "default.more" });
    const { until, cooldown } = only(await pauses());
    assert.deepEqual(cooldown, { queue: "default", job: "refused", count: 1 });
    assert.deepEqual((await ask("GET /job/new")).waiting, {
      reason: `${kind}-paused`,
      detail: `${kind} "${name}" is paused until ${until} by job refused`,
    });
    await pass("2d");
    const neighbour = scope === "key" ? 0 : 600;
    assert.deepEqual(starts(), { delayed: 600, new: 600, neighbour, below: 0 });
    assert.equal((await ask("GET /job/refused")).state, "completed");
    assert.deepEqual(await pauses(), []);
  });
}

for (
  const [what, payload, minute, state] of [
    ["no time pauses nothing", ["0s", "queue"], 0, "completed"],
    ["a long time pauses for a day", ["30d", "queue"], 1_440, "scheduled"],
    ["a missing key pauses nothing", ["1h", "key"], 0, "completed"],
    ["an unknown scope fails the job", ["1h", "tenant"], 0, "failed"],
  ] as const
) {
  Deno.test(`ctx.postpone() with ${what}`, async () => {
    const { ask, pass, work, refuse, starts } = setup();
    await refuse([...payload]);
    await work("next");
    await pass("2d");
    assert.deepEqual([starts().next, (await ask("GET /job/refused")).state], [minute, state]);
  });
}

Deno.test("a cooldown and an operator's pauses don't end each other (pause.TP1)", async () => {
  const { ask, pass, work, refuse, starts } = setup();
  const put = (body: object) => ask<Queue>("PUT /queue/default", body);
  await refuse(["3s", "queue"]);
  await work("held");
  await put({ paused: true });
  assert.ok((await put({ paused: false })).cooldownUntil);
  await put({ paused: true });
  assert.equal((await put({ paused: true, for: "2s" })).pausedUntil, undefined);
  await pass("5s");
  await ask("PUT /queue/default/cooldown", { for: "1h" });
  await ask("PUT /queue/default/cooldown", { for: 0 });
  await pass("1s");
  assert.deepEqual(starts(), {});
  await put({ paused: false });
  await put({ paused: true, for: "1h" });
  await work("timed");
  await ask("PUT /queue/default/cooldown", { for: "2h" });
  await ask("PUT /queue/default/cooldown", { for: 0 });
  const { paused, pausedUntil, cooldownUntil } = await put({ concurrency: 5 });
  assert.deepEqual([paused, minuteOf(pausedUntil), cooldownUntil], [true, 60, undefined]);
  await pass("3h");
  assert.equal(starts().timed, 60);
});

for (
  const [pause, resume, target] of [
    ["PUT /queue/default", "PUT /queue/default", { paused: true }],
    ["POST /queues/pause", "POST /queues/resume", {}],
    ["POST /handlers/pause", "POST /handlers/resume", { name: "work" }],
    ["POST /tenants/pause", "POST /tenants/resume", { name: "acme", namespace: "default" }],
  ] as const
) {
  Deno.test(`${pause} with an end can be shortened, ends by itself, and can be resumed`, async () => {
    const { ask, pass, work, starts, pauses } = setup();
    await ask(pause, { ...target, for: "5h" });
    await ask(pause, { ...target, for: "1h" });
    await work("first", { concurrencyKey: "acme" });
    assert.equal(minuteOf(only(await pauses()).until), 60);
    await pass("2h");
    await ask(pause, { ...target, for: "1h" });
    await work("second", { concurrencyKey: "acme" });
    await pass("10m");
    await ask(resume, "paused" in target ? { paused: false } : target);
    await pass("2h");
    assert.deepEqual(starts(), { first: 60, second: 130 });
  });
}

Deno.test("a worker's pause ends by itself", async () => {
  const { ask, pass, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  await worker.poll();
  await ask("POST /workers/pause", { id: "w", for: "3s" });
  await submit();
  assert.deepEqual(await worker.poll(), []);
  await pass(3_000);
  only(await worker.poll());
});

Deno.test("resuming a tenant says that its cooldown goes on", async () => {
  const { ask, refuse } = setup();
  await refuse(["1h", "key"], { concurrencyKey: "acme" });
  const { warnings = [] } = await ask<Pauses>("POST /tenants/resume", { name: "acme" });
  assert.match(only(warnings), /orrery cooldown default --for-key acme --for 0s/);
});

Deno.test("the list of pauses counts the cooldowns that it leaves out, and has all others", async () => {
  const { ask, pass } = setup();
  const job = { name: "refused", payload: ["1h", "key"] };
  await ask(
    "POST /jobs",
    Array.from({ length: 210 }, (_, at) => ({ ...job, concurrencyKey: `k${at}` })),
  );
  await pass("1m");
  const { pauses, unlisted } = await ask<Pauses>("POST /tenants/pause", { name: "z" });
  assert.deepEqual([pauses[0]?.name, pauses.length, unlisted], ["z", 201, 10]);
});

Deno.test("holds end neither each other nor a job's cooldown (pause.TP1)", async () => {
  const { ask, pass, work, refuse, starts } = setup();
  const hold = (queue: string, hold: string, ms: number) =>
    ask(`PUT /queue/${queue}/cooldown`, { hold, for: ms });
  await refuse(["10m", "queue"]);
  for (const queue of ["default", "other"]) {
    await hold(queue, "a", 60_000);
    await hold(queue, "b", 60_000);
    await work(queue, { queue });
    await hold(queue, "a", 0);
  }
  assert.equal((await ask<Queue>("GET /queue/other")).cooldownUntil, undefined);
  await pass("1h");
  assert.deepEqual(starts(), { default: 10, other: 1 });
});

const PAUSE_REQUESTS: Readonly<Record<string, object>> = {
  "PUT /queue/mail": { paused: true },
  "POST /queues/pause": { namespace: "billing" },
  "POST /handlers/pause": { name: "work" },
  "POST /tenants/pause": { name: "acme" },
};

for (const [request, body] of Object.entries(PAUSE_REQUESTS)) {
  Deno.test(`${request} warns if a pause without an end outlasts its time`, async () => {
    const { ask, work } = setup();
    await work("w", { concurrencyKey: "acme", delay: "1d" });
    const pause = async (more: object) =>
      (await ask<Pauses>(request, { ...body, ...more })).warnings;
    assert.deepEqual([await pause({ for: "1h" }), await pause({})], [undefined, undefined]);
    assert.match(only(await pause({ for: "1h" }) ?? []), /already has a pause without an end/);
  });
}
