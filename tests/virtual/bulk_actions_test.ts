/** Commands on many jobs, from the command line, as in an incident. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld, type WorldParts } from "../../cli/testing/fake_world.ts";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { Fault } from "../../runtime/fault.ts";
import { createClient } from "../../sdk/typescript/client.ts";

function setup() {
  const shop = { isDown: true, mails: 0, refunds: 0 };
  const handlers = [
    defineJob({
      name: "mail",
      retry: { attempts: 1 },
      run() {
        shop.mails++;
        if (shop.isDown) throw new Error("503");
      },
    }),
    defineJob({ name: "refund", run: () => shop.refunds++ }),
    defineJob({ name: "letter", run: (ctx) => ctx.call("mail", null) }),
    defineJob({
      name: "trip",
      async run(ctx) {
        await ctx.step("book", () => 1, { undo: "refund" });
        await ctx.callEach("absent", [1, 2]);
      },
    }),
    defineJob({ name: "checkout", run: (ctx) => ctx.call("order", null) }),
    defineJob({
      name: "order",
      async run(ctx) {
        await ctx.step("charge", () => 1, { undo: "refund", key: ctx.jobId });
        await ctx.step("ship", () => 1);
        await ctx.sleep("30d");
      },
    }),
  ];
  const node = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-10T12:00:00Z") });
  const time = new TimeKeeper(node, { patienceMs: 20_000 });
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url: "http://localhost", fetch: send });
  const pass = (span: string) => time.pass(span);
  return {
    ...{ shop, node, client, send, pass },
    count: (filter: object) => client.matching(filter).count(),
    async submit(count: number, job: object = {}) {
      await client.submitMany(Array.from({ length: count }, () => ({ name: "mail", ...job })));
      await pass("1s");
    },
    async orrery(line: string, parts: WorldParts = {}) {
      const { world, printed, complaints, statuses } = fakeWorld({ fetch: send, ...parts });
      const code = await execute(line.split(" "), world, { version: "1" });
      return { code, out: printed.join("\n"), err: complaints.join("\n"), statuses };
    },
  };
}

Deno.test("a command goes on behind a page of finished jobs, and leaves newer jobs alone", async () => {
  const { submit, orrery, send, count, pass } = setup();
  await submit(510);
  await submit(30, { delay: "1h" });
  const page = await orrery("cancel-all --all --limit 500");
  assert.match(page.out, /^500 matched {2}0 done {2}500 refused\n.*\nmore: --cursor \S+$/);
  const next = await orrery(`cancel-all --all --limit 15 --cursor ${page.out.split(" ").at(-1)}`);
  assert.match(next.out, /^15 matched {2}5 done/);
  const { code, out, statuses } = await orrery("cancel-all --all", {
    async fetch(input, init) {
      const response = await send(input, init);
      await pass("1s");
      await submit(2, { delay: "1h" });
      return response;
    },
  });
  assert.deepEqual([code, ...out.replace(/ \(such as \S+\)/g, "").split("\n")], [
    0,
    "540 matched  25 done  515 refused",
    "510 refused: the job is already failed",
    "5 refused: the job is already cancelled",
    "2 left alone: submitted or ended since the command began",
  ]);
  assert.equal(statuses[0], "… 500 matched  0 done  500 refused");
  assert.equal(await count({ state: "scheduled" }), 4);
});

Deno.test("a terminal shows the undos and asks; refusals are grouped by their reason", async () => {
  const { submit, orrery, shop, pass, count } = setup();
  await submit(3, { name: "checkout" });
  const asked: string[] = [];
  const answering = (answer: boolean) => ({
    confirm: (text: string) => asked.push(text) > 0 && answer,
  });
  const declined = await orrery("cancel-all --name checkout", answering(false));
  assert.deepEqual([declined.code, declined.out], [1, ""]);
  assert.match(
    declined.err,
    /cancel 3 jobs: 3 scheduled\.[^]*cancel 3 child jobs[^]*3 +order +charge\nNothing was changed\.$/,
  );
  const { preview } = JSON.parse((await orrery("cancel-all --all --dry-run --json")).out);
  assert.deepEqual([preview.total, preview.children, preview.undos], [6, 0, [{
    name: "order",
    step: "charge",
    count: 3,
  }]]);
  assert.match((await orrery("run-all --state scheduled")).out, /\n6 refused: its handler waits/);
  await pass("1m");
  assert.equal(shop.refunds, 0);
  await orrery("cancel-all --name checkout", answering(true));
  await pass("1m");
  assert.equal(shop.refunds, 3);

  const refused = await orrery("retry-all --name order --state cancelled", answering(true));
  assert.equal(refused.code, 1);
  assert.match(refused.out, /\n3 refused: it has run undos.*but "ship" came after it.*$/);
  await orrery("retry-all --all --from-start", answering(false));
  await orrery("purge-all --name refund", answering(false));
  await orrery("purge-all --name refund --limit 2", answering(true));
  assert.equal(await count({ name: "refund" }), 1);
  await orrery("purge-all --name refund --yes", answering(false));
  await orrery("purge-all --name order --json", answering(false));
  assert.equal(await count({}), 3);
  assert.deepEqual(asked, [
    ...Array(2).fill("Cancel 3 jobs and run 3 undos?"),
    "Run 9 jobs again, including 6 cancelled and 3 completed?",
    "Permanently delete 3 jobs?",
    "Permanently delete 2 jobs?",
  ]);
});

Deno.test("a dry run knows that an unfinished flow keeps its jobs", async () => {
  const { client, orrery, pass } = setup();
  for (const id of ["one", "two"]) {
    await client.flows.submit({
      id,
      jobs: [{ key: "a", job: { name: "refund" } }, { key: "b", job: { name: "order" } }],
    });
  }
  await pass("1s");
  for (const flag of ["--dry-run", "--yes"]) {
    const { out } = await orrery(`purge-all --name refund ${flag}`);
    assert.match(out, /^2 matched {2}0 done {2}2 refused\n2 refused: the flow needs its jobs/);
  }
});

Deno.test("jobs that fail again at once are retried once, wherever the command breaks off", async () => {
  const { submit, orrery, send, shop, pass } = setup();
  await submit(1_010);
  const slowly: typeof fetch = async (input, init) => {
    await pass("1s");
    return await send(input, init).finally(() => pass("1s"));
  };
  // With the spread, jobs end after the moment of the request, as they do with a real clock.
  const first = await orrery("retry-all --state failed --spread 1s", {
    interrupted: () => Promise.resolve(),
    wait: () => new Promise(() => {}),
    fetch: slowly,
  });
  assert.equal(first.code, 1);
  assert.match(first.err, /^Stopped before the end: 500 matched {2}500 done {2}0 refused\nFor/);
  const again = `retry-all --state failed ${/--as-of [^,]+/.exec(first.err)![0]}`;
  const lost = await orrery(again, {
    fetch: (input, init) =>
      slowly(input, init).then((answer) =>
        shop.mails > 1_510 ? Promise.reject(new TypeError("reset")) : answer
      ),
  });
  assert.equal(lost.code, 3);
  assert.match(lost.err, /may have changed up to 500 more/);
  assert.match((await orrery(again, { fetch: slowly })).out, /^10 matched {2}10 done/);
  assert.equal(shop.mails, 2 * 1_010);
  assert.match(
    (await orrery("retry-all --all", { fetch: slowly })).out,
    /^1010 matched {2}1010 done/,
  );
  assert.equal(shop.mails, 3 * 1_010);
});

Deno.test("jobs whose outcome is unknown fail the command, whatever its filter (services.BK1)", async () => {
  const { submit, orrery, node } = setup();
  await submit(3);
  node.store.sweep = () =>
    Promise.reject(new Fault("store.sweep", "unavailable", { message: "down" }));
  const { code, out, err } = await orrery("purge-all --all");
  assert.deepEqual([code, err], [1, "For the rest, run the command again."]);
  assert.match(out, /\n3 unanswered: no answer came in time/);
});

Deno.test("retries can be spread, and jobs in backoff started together", async () => {
  const { submit, orrery, shop, pass, count } = setup();
  await submit(200);
  await submit(20, { retry: { attempts: 2, base: "1d", max: "1d", jitter: 0 } });
  await submit(5, { delay: "1d" });
  shop.isDown = false;
  assert.match((await orrery("retry-all --state failed --spread 1200")).err, /needs a unit/);
  await orrery("retry-all --state failed --spread 20m");
  for (const quarters of [1, 2, 3, 4]) {
    await pass("5m");
    const completed = await count({ state: "completed" });
    assert.ok(Math.abs(completed - 50 * quarters) < (quarters === 4 ? 1 : 40), `${completed}`);
  }
  await orrery("run-all --name mail --spread 12h");
  assert.equal((await orrery("run-all --all")).out, "20 matched  20 done  0 refused");
  await pass("1s");
  assert.deepEqual([await count({ state: "completed" }), await count({ state: "scheduled" })], [
    220,
    5,
  ]);
});

Deno.test("a terminal names the parents that may fail, and Ctrl-C while it counts changes nothing", async () => {
  const { submit, orrery, count } = setup();
  await submit(3, { name: "trip" });
  await submit(2, { delay: "1h" });
  const { code, err } = await orrery("cancel-all --name absent", { confirm: () => false });
  assert.match(err, /3 parent jobs, such as \S+, would fail.* runs 3 undos/);
  assert.doesNotMatch((await orrery("cancel-all --all --dry-run")).out, /parent job/);
  const stopped = await orrery("cancel-all --name mail", {
    confirm: () => true,
    interrupted: () => Promise.resolve(),
    wait: () => new Promise(() => {}),
  });
  assert.deepEqual([code, stopped.code, await count({ state: "cancelled" })], [1, 1, 0]);
});

Deno.test("a yes covers no jobs that came to match during the question", async () => {
  const { submit, orrery, send, pass, count } = setup();
  const asked: string[] = [];
  /** Says yes to the first question only, after a minute. */
  const hesitating = () => {
    const first = asked.length;
    const late: typeof fetch = async (input, init) => {
      if (asked.length > first) await pass("1m");
      return await send(input, init);
    };
    return { fetch: late, confirm: (text: string) => asked.push(text) === first + 1 };
  };
  await submit(2, { name: "order" });
  await submit(4, { name: "order", delay: "30s" });
  await orrery("cancel-all --waiting-for sleep", hesitating());
  await submit(4, { delay: "30s" });
  await submit(6);
  await orrery("purge-all --name mail --limit 5", hesitating());
  assert.deepEqual(asked, [
    "Cancel 2 jobs and run 2 undos?",
    "Cancel 6 jobs and run 6 undos?",
    "Permanently delete 1 job?",
  ]);
  assert.deepEqual([await count({ state: "cancelled" }), await count({ name: "mail" })], [0, 9]);
});

Deno.test("parents and their children are retried once, gently, and cancelled without refusals", async () => {
  const { submit, orrery, shop, pass } = setup();
  await submit(200, { name: "letter", retry: { attempts: 1 } });
  const all = "400 matched  400 done  0 refused";
  assert.equal((await orrery("retry-all --state failed")).out, all);
  await pass("1s");
  assert.equal(shop.mails, 400);
  assert.equal((await orrery("retry-all --state failed --spread 300d")).out, all);
  await pass("10ms");
  assert.equal(shop.mails, 400);
  assert.equal((await orrery("cancel-all --state scheduled")).out, all);
});

Deno.test("starting jobs again with the same --as-of uses no further attempt", async () => {
  const { submit, orrery, shop, pass } = setup();
  await submit(5, { retry: { attempts: 3, base: "1d", max: "1d" } });
  const { asOf } = JSON.parse((await orrery("run-all --all --dry-run --json")).out);
  for (const _ of [1, 2]) {
    await pass("1s");
    await orrery(`run-all --all --as-of ${asOf}`);
  }
  await pass("1s");
  assert.equal(shop.mails, 10);
});

Deno.test("retry-all warns of cancelled jobs, and keeps their time", async () => {
  const { shop, submit, orrery, pass } = setup();
  await submit(1);
  await submit(1, { delay: "30d" });
  await orrery("cancel-all --all");
  const warned = async (line: string) =>
    (await orrery(`retry-all ${line}`)).err.match(/includes cancelled/g);
  assert.equal(await warned("--state cancelled --dry-run"), null);
  assert.deepEqual(await warned("--all"), ["includes cancelled"]);
  await pass("1s");
  await orrery("cancel-all --all");
  assert.equal(await warned("--state cancelled --from-start"), null);
  await pass("29d");
  assert.equal(shop.mails, 2);
  await pass("1d");
  assert.equal(shop.mails, 3);
});
