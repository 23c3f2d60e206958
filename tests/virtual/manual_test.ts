/**
 * Runs the examples of the manual's everyday pages as they are printed there, and checks what the pages say of them.
 * Those that need a real node are in tests/node/manual_test.ts.
 */
import assert from "node:assert/strict";
import { backoffMs } from "../../actors/job/backoff.ts";
import { handlerPolicy } from "../../actors/job/retry_policy.ts";
import { RETRY_DEFAULT } from "../../actors/job/spec.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { MANUAL_URL, ManualExamples } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { Receiver } from "../support/receiver.ts";
import { linesOfJobs } from "../support/warnings.ts";

type Handler = JobDefinition<never>;
type HandlerFile = Readonly<Record<string, Handler>> & { readonly default: Handler };

/** A Thursday, before a Friday that is a holiday. */
const START = "2026-12-31T12:00:00Z";

/** What the examples log themselves, and the records of an undo and of `onFailure`. */
const OWN_LINE = /^\S+ (imported |the step "\w+" (is being|was) undone|onFailure: created)/;

function startNode(handlers: readonly Handler[] = [], config: Record<string, unknown> = {}) {
  const logged: string[] = [];
  const world = makeWorld({
    handlers,
    config,
    startMs: Date.parse(START),
    log: (level, message) => void (["warn", "error"].includes(level) && logged.push(message)),
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const url = MANUAL_URL;
  const fetch: typeof globalThis.fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url, fetch, wait: (ms) => time.pause(Math.ceil(ms)) });
  return {
    client,
    warnings: async () => [...logged, ...await linesOfJobs(client, OWN_LINE)],
    pass: (span: string) => time.pass(span),
    sh: (script: string) => runScript(script, { url, fetch }),
    /** Runs a job to its end. */
    ended: async (name: string, payload?: unknown) => (await client.submit(name, payload)).ended(),
    jobs: async (filter: Parameters<typeof client.jobs>[0] = {}) =>
      (await client.jobs(filter)).jobs,
  };
}

/** Registers tests that must take every example of the page, and get no warning on the nodes that they set up. */
function testPage(
  name: string,
  test: (page: ManualExamples, setup: typeof startNode) => Promise<void>,
): void {
  Deno.test(`the examples of docs/${name} work`, async () => {
    const page = new ManualExamples(name);
    const nodes: ReturnType<typeof startNode>[] = [];
    await test(page, (handlers, config) => {
      nodes.push(startNode(handlers, config));
      return nodes.at(-1)!;
    });
    page.assertAllUsed();
    for (const node of nodes) assert.deepEqual(await node.warnings(), []);
  });
}

/** A function that throws at its first `times` calls, and keeps the arguments of all. */
function failing<Result>(times: number, result?: Result) {
  const calls: unknown[][] = [];
  return Object.assign((...args: unknown[]) => {
    if (calls.push(args) <= times) throw new Error("not now");
    return result;
  }, { calls });
}

/** The seconds between a job's attempts. */
function delaysOf(
  { attempts = [] }: { attempts?: readonly { startedAt: string; finishedAt: string | null }[] },
): number[] {
  return attempts.slice(1).map(({ startedAt }, at) =>
    (Date.parse(startedAt) - Date.parse(attempts[at]!.finishedAt!)) / 1_000
  );
}

/** Allows for the default jitter. */
function assertAbout(seconds: readonly number[], expected: readonly number[]): void {
  const isNear = (one: number, at: number) => Math.abs(one / expected[at]! - 1) < 0.25;
  assert.ok(seconds.length === expected.length && seconds.every(isNear), `${seconds}`);
}

testPage("retries.md", async (page, setup) => {
  const send = failing(Infinity);
  const mail = await page.import<HandlerFile>("send-mail", { scope: { mailer: { send } } });
  const cards = { charge: () => false };
  const charge = await page.import<HandlerFile>("CardDeclined", { scope: { cards } });
  const answers = [new Response(null, { status: 429, headers: { "retry-after": "7200" } })];
  const mailed: string[] = [];
  const fetch = (
    _: string,
    { body }: { body: string },
  ) => (mailed.push(body), answers.shift() ?? new Response());
  const newsletter = await page.import<HandlerFile>("=== 429", { scope: { fetch, url: "" } });
  const crm = { sync: failing(Infinity) };
  const sync = await page.import<HandlerFile>("retryAfter", { scope: { crm } });
  const told: string[] = [];
  const renewal = await page.import<Record<string, HandlerFile["default"]>>("onFailure", {
    scope: { pay: failing(Infinity), tellSupport: (text: string) => void told.push(text) },
  });
  const { client, sh, pass, ended, jobs } = setup([
    ...Object.values(renewal),
    mail.default,
    charge.default,
    { name: "gone", run: await page.run("retryable: false") },
    newsletter.default,
    sync.default,
  ]);
  assertAbout(delaysOf(await ended("send-mail")), [10, 20, 40, 80]);
  assertAbout(delaysOf(await ended("newsletter", ["ann", "bob"])), [7_200]);
  assert.deepEqual(mailed, ["ann", "bob", "ann"]);
  assertAbout(delaysOf(await ended("sync")), [60, 600, 7_200]);
  const renewed = await ended("renew", "ann");
  await pass("1s");
  assert.deepEqual(told, [`${renewed.id} of ann: ${renewed.error?.message}`]);
  for (
    const [name, message] of [["charge", "the card was declined"], ["gone", "no such customer"]]
  ) {
    const { error, attempts } = await ended(name!);
    assert.deepEqual([error?.message, attempts?.length], [message, 1]);
  }

  await sh(page.block("orrery submit fail"));
  await page.import("client.submit", { scope: { client } });
  await pass("5m");
  const completed = await jobs({ name: "fail", state: "completed" });
  assert.equal(completed.length, 3);
  for (const { id } of completed) assertAbout(delaysOf(await client.job(id).get()), [10, 20, 40]);
});

Deno.test("docs/retries.md has the real defaults and delays", () => {
  const page = new ManualExamples("retries.md");
  const defaults = page.table("field").map(([field, , value]) => [field, JSON.parse(value!)]);
  const { asked: _, ...policy } = handlerPolicy(Object.fromEntries(defaults));
  assert.deepEqual(policy, RETRY_DEFAULT);
  assert.deepEqual(defaults.slice(Object.keys(RETRY_DEFAULT).length), [["exhausted", "fail"]]);

  for (const [rules = "", delays = "", range = ""] of page.table("retry")) {
    const policy = handlerPolicy(JSON.parse(rules));
    const failures = policy.attempts - 1;
    assert.deepEqual(
      delays.split(", ").map((delay) => parseDuration(delay)),
      Array.from(
        { length: failures },
        (_, at) => backoffMs({ ...policy, jitter: 0 }, { failures: at + 1, chance: 0 }),
      ),
    );
    assert.deepEqual(
      range.split(" to ").map((delay) => parseDuration(delay)),
      [0, 1].map((chance) => backoffMs(policy, { failures, chance })),
    );
  }
});

testPage("queues.md", async (page, setup) => {
  type Node = ReturnType<typeof setup>;
  const queueAfter = async (name: string, change: (node: Node) => Promise<unknown>) => {
    const node = setup();
    await change(node);
    const { inUse: _, ...settings } = await node.client.queues.get(name);
    return settings;
  };
  const mail = await queueAfter("mail", ({ sh }) => sh(page.block("8080/queue/mail")));
  assert.deepEqual([mail.concurrency, mail.rate], [50, { limit: 600, per: "minute" }]);
  assert.deepEqual(await queueAfter("mail", ({ sh }) => sh(page.block("600/minute"))), mail);
  assert.deepEqual(
    await queueAfter("mail", ({ client }) => page.import("queues.put", { scope: { client } })),
    mail,
  );

  const limited = setup();
  await limited.sh(page.block("orrery tenant default"));
  const { concurrency, tenants: [acme] } = await limited.client.tenants.list();
  assert.deepEqual([concurrency, acme?.concurrency, acme?.rate?.limit], [2, 10, 100]);

  const reports = await queueAfter("reports", ({ sh }) => sh(page.block("8080/queue/reports")));
  assert.deepEqual([reports.perKey.concurrency, reports.keys?.acme?.concurrency], [2, 10]);
  assert.deepEqual(await queueAfter("reports", ({ sh }) => sh(page.block("--for-key"))), reports);

  const { client, sh, jobs } = setup([], JSON.parse(page.block('"queues"')));
  assert.equal((await client.queues.get("mail")).perKey.concurrency, 2);
  const [paused = "", resumed = ""] = await sh(page.block("--pause"));
  assert.match(paused, /^mail +paused/);
  assert.match(resumed, /^mail +open/);
  await sh("orrery submit send-invoice --queue reports --concurrency-key acme --delay 1h");
  const [, , listed = "", , none = ""] = await sh(page.block("orrery pauses"));
  assert.match(listed, /handler +send-invoice +- .*\ntenant +acme +reports /);
  assert.match(none, /^No queue, handler, tenant or worker is paused/);
  await sh(page.block("--priority"));
  assert.deepEqual((await jobs({ queue: "mail" })).map(({ priority }) => priority), [9]);

  await sh(page.block("orrery queue sms"));
  assert.deepEqual((await client.queues.get("sms")).rate, { limit: 5, per: "second" });

  await sh(page.block("--weight"));
  assert.equal((await client.queues.get("critical")).weight, 4);

  await sh(page.block("--key-concurrency 1"));
  assert.equal((await client.queues.get("sync")).perKey.concurrency, 1);
  assert.deepEqual((await jobs({ queue: "sync" })).map((job) => job.concurrencyKey), ["user-7"]);

  const full = setup();
  await full.client.submit("echo", "finished", { queue: "mail" });
  await full.pass("1s");
  const fill = async () => {
    await full.client.queues.put("mail", { paused: true });
    for (const delay of [0, 0, "9d"]) {
      await full.client.submit("echo", null, { queue: "mail", delay });
    }
  };
  await fill();
  await full.pass("1s");
  await full.sh(page.block("/jobs/purge"));
  assert.deepEqual((await full.jobs()).map(({ payload }) => payload), ["finished"]);
  await fill();
  await full.client.matching({ queue: "mail", queued: true }).apply("purge");
  assert.equal((await full.jobs()).length, 1);
  await fill();
  await full.sh(page.block("purge-all"));
  assert.deepEqual(await full.jobs(), []);
});

testPage("questions.md", async (page, setup) => {
  const { client, sh, pass } = setup();
  await client.submit("echo", "finished", { queue: "mail" });
  await pass("1s");
  await client.queues.put("mail", { paused: true });
  for (const delay of [0, 0, "9d"]) await client.submit("echo", null, { queue: "mail", delay });
  await pass("1s");
  const last = await client.submit("echo", null, { queue: "mail" });
  await pass("1s");
  const position = page.block("/jobs/matches").replace(
    /to=[^']+/,
    `to=${(await last.get()).createdAt}`,
  );
  assert.equal(JSON.parse((await sh(position))[0]!).total, 2);
});

testPage("context.md", async (page, setup) => {
  const [charge, notify, mail] = [failing(0, "receipt-1"), failing(1), failing(0)];
  const imported: number[] = [];
  let interrupt = failing(1);
  const importPage = (page: number) => (page === 2 && interrupt(), imported.push(page));
  const open = [false, true];
  const order = { id: 7, shop: "north" };
  const { client, ended, jobs } = setup([
    { name: "steps", run: await page.run('"notify"', { charge, notify, order }) },
    { name: "loop", run: await page.run("users.map", { users: [{ id: 1 }, { id: 2 }], mail }) },
    { name: "cursor", run: await page.run("step.cursor", { pages: 4, importPage }) },
    { name: "pages", run: await page.run("lastCheckpoint", { pages: 4, importPage }) },
    { name: "submits", run: await page.run("ask-for-review", { charge: () => "receipt-2" }) },
    { name: "later", run: await page.run("ctx.postpone", { order, isOpen: () => open.shift() }) },
    { name: "logs", run: await page.run("ctx.progress") },
    { name: "status", run: await page.run("ctx.status", { charge() {}, order }) },
  ]);
  await ended("steps");
  assert.deepEqual([charge.calls.length, notify.calls], [1, [["receipt-1"], ["receipt-1"]]]);
  await ended("loop");
  assert.deepEqual(mail.calls, [[{ id: 1 }], [{ id: 2 }]]);
  await ended("pages");
  interrupt = failing(1);
  await ended("cursor");
  assert.deepEqual(imported, [0, 1, 2, 3, 0, 1, 2, 3]);
  await ended("submits", order);
  assert.equal((await jobs({ name: "send-receipt" })).length, 1);
  assert.equal((await jobs({ queue: "mail", state: "scheduled" })).length, 1);
  assertAbout(delaysOf(await ended("later")), [1_800]);
  const { id, state } = await ended("logs");
  assert.equal(state, "completed");
  assert.match((await client.job(id).logs()).lines[0]!.text, / imported {"rows":120}$/);
  assert.deepEqual((await ended("status")).status, { stage: "paid" });
  const download = failing(0, "saved");
  const limited = await page.import<HandlerFile>('name: "download"', { scope: { download } });
  const downloaded = await setup([limited.default]).ended("download", { url: "report.pdf" });
  assert.deepEqual([downloaded.result, download.calls[0]?.[0]], ["saved", "report.pdf"]);
  // This one is for the compiler only.
  page.block("interface Register");
});

Deno.test("docs/context.md lists every member of ctx", async () => {
  const listed = new ManualExamples("context.md").table("ctx.")
    .flatMap(([cell = ""]) => cell.replaceAll(/\(.*?\)/g, "").match(/\w+/g) ?? []);
  const run = (ctx: HandlerContext) => Object.keys(ctx);
  const { result } = await startNode([{ name: "members", run }]).ended("members");
  assert.deepEqual(listed.sort(), (result as string[]).sort());
});

Deno.test("the handlers of docs/handlers.md work", async () => {
  const page = new ManualExamples("handlers.md");
  const fetch = failing(0, Response.json({ id: "receipt-1" }));
  const mail = () => "sent";
  const charge = await page.import<HandlerFile>('name: "charge"', { scope: { fetch } });
  const validating = await page.import<HandlerFile>("z.object");
  const several = await page.import<HandlerFile>("sendReminder", { scope: { mail } });
  const { ended } = startNode([charge.default, validating.sendInvoice!, several.sendReminder!]);
  assert.deepEqual((await ended("charge", { cents: 1 })).result, { receipt: "receipt-1" });
  assert.equal((await ended("send-reminder")).result, "sent");
  const invoice = { customer: "c-17", cents: 4200, due: "2027-02-01" };
  const valid = await ended("send-invoice", invoice);
  assert.deepEqual([valid.state, valid.queue], ["completed", "billing"]);
  const invalid = await ended("send-invoice", { ...invoice, cents: "4200" });
  assert.equal(invalid.error?.name, "InvalidPayloadError");
});

testPage("repairs.md", async (page, setup) => {
  const { client, sh, pass, jobs } = setup([{ name: "bill", run: () => assert.fail() }]);
  const bill = await client.submit("bill", { customer: { id: 17 } }, { retry: { attempts: 1 } });
  await pass("1s");
  assert.match((await sh(page.block("--spread"))).join(), /failed[^]*would retry 1 job[^]*1 done/);
  await pass("11m");
  const printed: unknown[] = [];
  await page.import("dryRun", {
    scope: { client, console: { log: (line: string) => printed.push(line) } },
  });
  assert.deepEqual(printed, ["would retry 1 jobs, and refuse 0"]);
  await pass("1s");
  assert.equal((await client.job(bill.id).get()).attempts?.length, 3);
  // rerun_commands_test.ts and fan_out_repair_test.ts run these.
  for (const part of ["orrery complete", "retry order-7", "--step-before", "--only-failed"]) {
    page.block(part);
  }
  for (const [at, [where, ...payloads]] of page.table("--where").entries()) {
    const queue = `q${at}`;
    for (const payload of payloads) await client.submit("noop", JSON.parse(payload), { queue });
    const found = await jobs({ queue, where });
    assert.deepEqual(found.map(({ payload }) => JSON.stringify(payload)), [payloads[0]]);
  }
});

testPage("api.md", async (page, setup) => {
  const { client, sh, jobs } = setup();
  await sh(page.block('"id": "greeting"'));
  const [read = ""] = await sh(page.block(`curl ${MANUAL_URL}/job/greeting`));
  assert.equal(JSON.parse(read).state, "scheduled");
  const [listed = "", counted = ""] = await sh(page.block("/jobs/counts"));
  assert.equal(JSON.parse(listed).jobs[0].id, "greeting");
  assert.match(counted, /"scheduled":1/);
  await sh(page.block("-X PATCH"));
  assert.equal((await client.job("greeting").get()).priority, 9);
  await sh(page.block("-X DELETE"));
  assert.equal((await client.job("greeting").get()).state, "cancelled");

  await client.submit("echo", null, { queue: "mail", delay: "1h" });
  await sh(page.block("cancel-all"));
  assert.deepEqual((await jobs({ queue: "mail" })).map(({ state }) => state), ["cancelled"]);

  const [later = ""] = await sh(page.block('"runAt"'));
  assert.equal(JSON.parse(later).runAt, "2027-03-01T08:00:00.000Z");
  const [first, second] = (await sh(page.block("idempotency-key").repeat(2)))
    .map((text) => JSON.parse(text).id);
  assert.ok(first !== undefined && second === first);
});

testPage("unique-jobs.md", async (page, setup) => {
  const { sh, pass, jobs } = setup();
  const unique = page.block('"unique"');
  const [first, second] = (await sh(unique + unique)).map((text) => JSON.parse(text).id);
  assert.equal(second, first);

  const completedAfter = async (
    span: string,
  ) => (await pass(span), (await jobs({ state: "completed" })).length);
  await sh(page.block('"debounce"').repeat(3));
  assert.deepEqual([await completedAfter("4s"), await completedAfter("2s")], [0, 1]);
  await pass("5m");
  const before = await completedAfter("1s");
  await sh(page.block('"throttle"'));
  assert.equal(await completedAfter("1s"), before + 1);
  await sh(page.block('"throttle"').repeat(3));
  assert.deepEqual([await completedAfter("50s"), await completedAfter("5m")], [
    before + 1,
    before + 2,
  ]);
});

testPage("schedules.md", async (page, setup) => {
  const { report } = await page.import<HandlerFile>("defineJob");
  const { client, sh, pass } = setup([report!]);
  const timesOf = (text = "") => JSON.parse(text).next.map(({ local }: { local: string }) => local);
  const [, nightly] = await sh(page.block("/schedule/nightly"));
  assert.equal(timesOf(nightly)[0], "2027-01-01T02:00:00");
  await sh(page.block("orrery schedule create"));
  assert.equal((await client.schedules.get("workdays")).nextAt, "2027-01-01T08:00:00.000Z");
  assert.equal((await client.schedules.get("report")).nextAt, "2027-01-01T01:00:00.000Z");
  await sh(page.block("/calendar/"));
  await page.import("digest-7", { scope: { client } });
  assert.equal((await client.schedules.get("digest-7")).nextAt, "2027-01-04T00:00:00.000Z");

  const fires = [];
  for (const [, fields] of page.table("to run")) {
    const body = `{${fields}, "job": {"name": "echo"}}`;
    const [preview = ""] = await sh(
      `curl ${MANUAL_URL}/schedule/preview -H 'content-type: application/json' -d '${body}'`,
    );
    const { next } = JSON.parse(preview) as { next: { local: string; fires: boolean }[] };
    fires.push(next.filter((one) => one.fires).slice(0, 2).map(({ local }) => local.slice(5, 19)));
  }
  assert.deepEqual(fires, [
    ["12-31T12:15:00", "12-31T12:30:00"],
    ["12-31T12:00:10", "12-31T12:00:20"],
    ["12-31T12:01:30", "12-31T12:03:00"],
    ["01-01T09:00:00", "01-04T09:00:00"],
    ["01-04T09:00:00", "01-05T09:00:00"],
    ["12-31T18:00:00", "01-31T18:00:00"],
    ["01-29T17:00:00", "02-26T17:00:00"],
    ["01-30T08:00:00", "02-02T08:00:00"],
  ]);

  await pass("14h");
  const [ledger = ""] = await sh(page.block("--problems"));
  assert.match(ledger, /fired +nightly@2027-01-01T01:00:00Z/);
});

testPage("steps.md", async (page, setup) => {
  const charge = failing(4, { id: "charge-1" });
  const undone: unknown[] = [];
  const scope = { trip: {}, hotels: { book: () => "booking-1" }, cards: { charge } };
  const { client, pass } = setup([
    { name: "trip", retry: { attempts: 1 }, run: await page.run("undo", scope) },
    ...["cancel-booking", "refund"].map((name) => ({
      name,
      run: (_ctx: HandlerContext, payload: unknown) => void undone.push([name, payload]),
    })),
  ]);
  const job = await client.submit("trip", null);
  await pass("1h");
  await job.cancel();
  await pass("1m");
  assert.deepEqual(undone, [["refund", { id: "charge-1" }], ["cancel-booking", "booking-1"]]);
  const files = {
    path: "rows.csv",
    open: () => ({
      rows: 5,
      close() {
        this.rows = 0;
      },
    }),
    check: failing(1, "checked"),
    async importRows(file: { rows: number }) {
      for (let turn = 0; turn < 20; turn++) await new Promise((next) => setTimeout(next));
      return file.rows;
    },
  };
  const other = setup([{ name: "import", run: await page.run("allSettled", files) }]);
  const importing = await other.client.submit("import", null);
  await other.pass("1m");
  assert.deepEqual(await importing.result(), ["checked", 5]);
  // manual_failures_test.ts runs these.
  page.block("limit(");
  page.block("throw failure");
});

testPage("flows.md", async (page, setup) => {
  const { client, sh, pass } = setup();
  await sh(page.block("/flow"));
  await pass("1m");
  const { state, jobs } = await client.flows.get("order-7");
  assert.equal(state, "completed");
  assert.equal(jobs.find(({ key }) => key === "refund")?.state, "skipped");

  await page.import("upfront: true", { scope: { client } });
  await pass("1s");
  assert.equal((await client.job("ship-8").get()).state, "scheduled");
  await pass("1m");
  assert.equal((await client.job("ship-8").get()).state, "completed");
  const printed: unknown[] = [];
  const console = { log: (...values: unknown[]) => printed.push(...values) };
  await page.import("flows.parents", { scope: { client, console } });
  assert.deepEqual(printed, ["completed", { eur: 20 }]);
});

testPage("tour.md", async (page, setup) => {
  const { sh, pass, jobs } = setup();
  for (const part of ["hello", "idempotency-key", "/schedule/nightly", "/flow"]) {
    await sh(page.block(part));
  }
  await pass("1m");
  assert.equal((await jobs({ name: "echo", state: "completed" })).length, 3);
  assert.equal((await jobs({ name: "http", state: "scheduled" })).length, 1);
});

Deno.test("the first example of docs/alerts.md reports a failed job", async () => {
  await using slack = Receiver.start();
  const { client, sh, pass } = startNode([], { webhooks: { allowPrivate: true } });
  const script = new ManualExamples("alerts.md").block("orrery rule put");
  await sh(script.replaceAll(/https?:[^"]+/g, slack.url));
  await client.submit("fail", { message: "no such card" });
  await pass("1m");
  assert.match(slack.requests.at(-1)!.text, /no such card/);
});
