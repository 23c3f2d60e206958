/** A job that has inherited its ordered key takes its place when it is due (order.T7), and such a list at once (order.T9). */
import assert from "node:assert/strict";
import { ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { jobRequestOf } from "../../services/import/exported.ts";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const ACCOUNT = { concurrencyKey: "account-7" };
const LATER = { delay: "3d" };

const item = (payload: number) => ({ name: "digest", payload });

function setup() {
  const ran: unknown[] = [];
  const warnings: string[] = [];
  const note = (_ctx: unknown, payload: unknown) => void ran.push(payload);
  const node = commandNode(
    {
      note,
      remind: note,
      digest: { collect: { wait: "3d", size: 3 }, run: note },
      holds: (ctx) => ctx.waitFor("go"),
      submits: (ctx, [name, payload, options]: [string, unknown, object]) =>
        ctx.submit(name, payload, options),
      submitsMany: (ctx, length: number) =>
        Promise.all(Array.from({ length }, () => ctx.submit("remind", "reminder", LATER))),
      async submitsAll(ctx, calls: { name: string; payload: unknown }[]) {
        for (const { name, payload, ...options } of calls) await ctx.submit(name, payload, options);
      },
      async submitsBoth(ctx) {
        await ctx.step("item", () => ctx.submit("digest", 1));
        await ctx.sleep("1s");
        await ctx.submit("note", 2);
      },
      detaches: (ctx) => void ctx.call("remind", "reminder", { ...LATER, detached: true }),
      async undoes(ctx) {
        await ctx.step("book", () => "reminder", { undo: { name: "remind" } });
        throw fatal("declined");
      },
    },
    { queues: { default: { perKey: { ordered: true, inherit: true } } } },
    {
      log: (level, text) => void (level === "warn" && warnings.push(text)),
    },
  );
  const { client, pass } = node;
  const run = async (name: string, payload: unknown = null) => {
    const job = await client.submit(name, payload, ACCOUNT);
    await pass("2s");
    return job;
  };
  /** Lets a job of the account submit the reminder. */
  const remind = async (options: object = LATER) => {
    await run("submits", ["remind", "reminder", options]);
    const { jobs } = await client.jobs({ name: "remind" });
    return client.job(jobs[0]!.id);
  };
  return { ...node, ran, warnings, run, remind };
}

const WAYS = {
  "a delay": LATER,
  "a time": { runAt: "2027-01-13T12:00:00Z" },
  "an id": { ...LATER, id: "reminder" },
  "a unique key": { ...LATER, unique: { key: "reminder" } },
  "an id and a unique key": { ...LATER, id: "reminder", unique: { key: "reminder" } },
  "a deadline": { ...LATER, sla: { startWithin: "9d" } },
  "an expiry": { ...LATER, expires: "9d" },
};

for (const [way, options] of Object.entries(WAYS)) {
  Deno.test(`a reminder with ${way} blocks nothing, and takes its place when it is due`, async () => {
    const { client, pass, ran, run, remind, log, warnings } = setup();
    const reminder = await remind(options);
    await run("note", "next");
    assert.deepEqual(ran, ["next"]);
    const holder = await run("holds");
    await run("note", "before");
    const { waiting, submittedBy } = await reminder.get();
    assert.equal(waiting, null);
    assert.deepEqual(await log(submittedBy!), []);
    // Nothing looks at the due jobs of a paused queue.
    await client.queues.put("default", { paused: true });
    await pass("73h");
    assert.equal((await reminder.get()).waiting?.blockedBy, holder.id);
    await run("note", "after");
    await client.queues.put("default", { paused: false });
    await holder.signal("go");
    await pass("5s");
    assert.deepEqual(ran, ["next", "before", "reminder", "after"]);
    assert.deepEqual([await log(reminder.id), warnings], [[], []]);
  });
}

for (const [way, options] of Object.entries({ "a delay": LATER, "a time": WAYS["a time"] })) {
  Deno.test(`reminders with ${way} that are due together keep the order of the calls`, async () => {
    const { pass, ran, run } = setup();
    const numbers = Array.from({ length: 96 }, (_, at) => at);
    const kinds = (n: number) => [{}, { id: `r${n}` }, { unique: { key: `r${n}` } }][n % 3];
    await run(
      "submitsAll",
      numbers.map((n) => ({ name: "remind", payload: n, ...options, ...kinds(n) })),
    );
    await run("note", "next");
    await pass("9d");
    assert.deepEqual(ran, ["next", ...numbers]);
  });
}

Deno.test("reminders of several jobs for one time keep the order of the calls", async () => {
  const { client, pass, ran, run } = setup();
  const numbers = Array.from({ length: 12 }, (_, at) => at);
  for (const n of numbers) {
    await run("submits", ["remind", n, { ...WAYS["a time"], id: `r${n}`, priority: n % 3 }]);
  }
  await client.job("r0").cancel();
  await client.job("r5").update({ runAt: "2027-01-14T12:00:00Z" });
  await pass("9d");
  assert.deepEqual(ran, [...numbers.filter((n) => n !== 0 && n !== 5), 5]);
});

Deno.test("a reminder that is cancelled or put off leaves no place behind", async () => {
  const { world, pass, remind } = setup();
  const reminder = await remind();
  await reminder.update({ delay: "4d" });
  await (await remind({ delay: "2d" })).cancel();
  await pass("5m");
  const query = { kind: ORDERED_KEY_KIND, labels: [], order: "oldest", limit: 9 } as const;
  assert.deepEqual((await world.system.find(query)).snapshots, []);
});

Deno.test("a reminder that names the key blocks it", async () => {
  const { pass, ran, run, remind } = setup();
  const reminder = await remind({ ...LATER, ...ACCOUNT });
  const next = await run("note", "next");
  assert.equal((await next.get()).waiting?.blockedBy, reminder.id);
  await pass("3d");
  assert.deepEqual(ran, ["reminder", "next"]);
});

Deno.test("a reminder that is run now, or rescheduled to now, takes the last place", async () => {
  for (const how of ["run", "update"]) {
    const { pass, ran, run, remind } = setup();
    const reminder = await remind();
    const holder = await run("holds");
    await run("note", "before");
    await (how === "run" ? reminder.runNow() : reminder.update({ delay: 0 }));
    await pass("1s");
    await run("note", "after");
    assert.deepEqual(ran, [], how);
    await holder.signal("go");
    await pass("5s");
    assert.deepEqual(ran, ["before", "reminder", "after"], how);
  }
});

Deno.test("a reminder that is put off gives up its place, or its turn", async () => {
  for (const hasTurn of [false, true]) {
    const { client, pass, ran, run, remind } = setup();
    const reminder = await remind({ delay: "1m" });
    const holder = hasTurn ? undefined : await run("holds");
    await client.queues.put("default", { paused: true });
    await pass("2m");
    await run("note", "next");
    assert.equal((await reminder.update(LATER)).waiting, null);
    await client.queues.put("default", { paused: false });
    await holder?.signal("go");
    await pass("5s");
    assert.deepEqual(ran, ["next"]);
    await pass("3d");
    assert.deepEqual(ran, ["next", "reminder"]);
  }
});

Deno.test("a reminder that is given another key has named it, and blocks it", async () => {
  const { client, pass, remind } = setup();
  const reminder = await remind();
  await reminder.update({ concurrencyKey: "account-8" });
  await pass("1s");
  const next = await client.submit("note", "next", { concurrencyKey: "account-8" });
  assert.equal((await next.get()).waiting?.blockedBy, reminder.id);
});

Deno.test("a cancelled reminder that is retried for its time blocks nothing", async () => {
  const { pass, ran, run, remind } = setup();
  const reminder = await remind();
  await reminder.cancel();
  await reminder.retry();
  await pass("1s");
  await run("note", "next");
  assert.deepEqual(ran, ["next"]);
  await pass("3d");
  assert.deepEqual(ran, ["next", "reminder"]);
});

Deno.test("a reminder that expires in its place is skipped", async () => {
  const { pass, ran, run, remind } = setup();
  const reminder = await remind({ ...LATER, expires: "1h" });
  const holder = await run("holds");
  await pass("4d");
  assert.equal((await reminder.get()).state, "cancelled");
  await holder.signal("go");
  await run("note", "next");
  assert.deepEqual(ran, ["next"]);
});

Deno.test("a reminder that a call with the key replaces takes its place then", async () => {
  const { client, pass, ran, run, remind } = setup();
  await remind({ ...LATER, unique: { key: "reminder" } });
  const unique = { key: "reminder", onConflict: "replace" } as const;
  await client.submit("remind", "named", { ...ACCOUNT, delay: "1h", unique });
  await run("note", "next");
  await pass("1h");
  assert.deepEqual(ran, ["named", "next"]);
});

Deno.test("an exported reminder blocks nothing where it is imported", async () => {
  const exported = await (await setup().remind()).get();
  const { send, pass, ran, run } = setup();
  const { status } = await send("http://localhost/job", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ...jobRequestOf({ ...exported }) as object, id: undefined }),
  });
  assert.equal(status, 202);
  await run("note", "next");
  await pass("73h");
  assert.deepEqual(ran, ["next", "reminder"]);
});

Deno.test("a list keeps the order of the calls, and is due as soon as a job waits for it", async () => {
  const { ran, run } = setup();
  for (const n of [1, 2]) {
    await run("submits", ["digest", n, {}]);
    await run("note", `after ${n}`);
  }
  assert.deepEqual(ran, [[1], "after 1", [2], "after 2"]);
});

const BETWEEN: Record<string, readonly [object, unknown]> = {
  "a plain job": [{ name: "note" }, "remove"],
  "a job with an id": [{ name: "note", id: "remove" }, "remove"],
  "a unique job": [{ name: "note", unique: { key: "remove" } }, "remove"],
  "another list": [{ name: "digest", collect: { key: "other" } }, ["remove"]],
};

for (const [what, [call, result]] of Object.entries(BETWEEN)) {
  Deno.test(`items keep their places around ${what} of the same attempt`, async () => {
    const { pass, ran, run } = setup();
    await run("submitsAll", [item(1), item(2), { ...call, payload: "remove" }, item(3)]);
    await pass("5s");
    assert.deepEqual(ran, [[1, 2], result]);
    await pass("3d");
    assert.deepEqual(ran, [[1, 2], result, [3]]);
  });
}

Deno.test("a list fills and keeps its time while no job waits for it", async () => {
  const { client, pass, ran } = setup();
  const send = async (calls: object[]) => {
    await client.submit("submitsAll", calls, { ...ACCOUNT, queue: "events" });
    await pass("1h");
  };
  const numbers = Array.from({ length: 160 }, (_, at) => at);
  const items = numbers.map((n) => ({ ...item(n), queue: "default", collect: { size: 500 } }));
  const taken = { name: "note", id: "taken", queue: "default" };
  await (await client.submit("holds", null, { id: taken.id })).cancel();
  await send(items.slice(0, 80));
  await send([taken, { name: "remind", payload: "reminder", queue: "default", delay: "9d" }]);
  await send(items.slice(80));
  await pass("68h");
  assert.deepEqual(ran, []);
  await pass("2h");
  assert.deepEqual(ran, [numbers]);
});

Deno.test("a list behind other jobs is due at its turn if a job waits for it", async () => {
  const { pass, ran, run } = setup();
  const first = await run("holds");
  await run("submits", ["digest", 1, {}]);
  const second = await run("holds");
  await first.signal("go");
  await pass("2s");
  await run("note", "next");
  await second.signal("go");
  await pass("2s");
  assert.deepEqual(ran, [[1], "next"]);
});

Deno.test("an item that names the key joins the list, which keeps its place", async () => {
  const { ran, run } = setup();
  await run("submits", ["digest", "inherited", {}]);
  await run("digest", "named");
  await run("note", "next");
  assert.deepEqual(ran, [["inherited", "named"], "next"]);
});

Deno.test("a list that is rescheduled keeps that time, and its place", async () => {
  const { client, pass, ran, run } = setup();
  await run("submits", ["digest", 1, {}]);
  const { jobs: [list] } = await client.jobs({ name: "digest" });
  await client.job(list!.id).update({ delay: "1h" });
  await run("note", "next");
  await pass("59m");
  assert.deepEqual(ran, []);
  await pass("2m");
  assert.deepEqual(ran, [[1], "next"]);
});

Deno.test("detached children and undos that inherit the key block nothing", async () => {
  const { pass, ran, run } = setup();
  await run("detaches");
  await run("undoes");
  await run("note", "next");
  assert.deepEqual(ran, ["reminder", "next"]);
  await run("holds");
  await pass("3d");
  assert.deepEqual(ran, ["reminder", "next", "reminder"]);
});

Deno.test("more reminders than a commit has deadlines for are not overtaken either", async () => {
  const { orrery, pass, ran, run } = setup();
  await run("submitsMany", 90);
  await run("note", "next");
  assert.deepEqual(ran, ["next"]);
  await orrery("tenant pause account-7");
  await pass("73h");
  await run("note", "after");
  await orrery("tenant resume account-7");
  await pass("1m");
  assert.deepEqual([ran.length, ran.at(-1)], [92, "after"]);
});

Deno.test("an item that inherits the key gets no warning about its order", async () => {
  const { run, log } = setup();
  const { id } = await run("submitsBoth");
  assert.doesNotMatch(`${await log(id)}`, /ordered key/);
});
