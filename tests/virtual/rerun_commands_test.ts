/** Reruns from a step on the command line, in bulk and in the API, and the examples of docs/repairs.md. */
import assert from "node:assert/strict";
import { MANUAL_URL, ManualExamples, readTopic } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { rerunNode } from "../support/rerun_node.ts";

function requestOf(path: string, json: unknown): Request {
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify(json);
  return new Request(`http://localhost${path}`, { method: "POST", headers, body });
}

function shop() {
  const terms = { taxMs: 0 };
  const node = rerunNode({}, ({ step, after }) => ({
    async order(ctx, how: string | null) {
      await step(ctx, "charge", how === "plain" ? {} : { undo: "undo" });
      if (how === "early") await ctx.waitFor("never");
      await step(ctx, "tax", { work: () => terms.taxMs > 0 ? after(terms.taxMs) : null });
      await step(ctx, "invoice");
      await ctx.waitFor("approval");
      await step(ctx, "ship");
      if (how === "monthly") return ctx.continueAsNew(how);
    },
  }));
  const { client, pass, done, send } = node;
  return {
    ...node,
    terms,
    runs: (step: string) => done.filter((one) => one === step).length,
    async order(id: string, { how = null as string | null, isApproved = false } = {}) {
      const job = await client.submit("order", how, { id });
      if (isApproved) await job.signal("approval");
      await pass("1s");
      return job;
    },
    async post(path: string, json: unknown) {
      const response = await send(requestOf(path, json));
      return { status: response.status, text: await response.text() };
    },
  };
}

const ALL = "retry-all --name order --from-step tax";

Deno.test("the reruns of docs/repairs.md work, and print what it shows", async () => {
  const { order, client, send, pass, runs } = shop();
  const page = new ManualExamples("repairs.md");
  const warning = /if the rerun fails.*"charge"$/m;
  const run = async (part: string) => {
    const outputs = await runScript(page.block(part), { url: MANUAL_URL, fetch: send, warning });
    await pass("1s");
    return outputs;
  };
  await order("order-7", { isApproved: true });
  await order("order-8");
  const [dryRun] = await run("retry order-7");
  assert.ok(dryRun!.includes(/^COUNT[^`]*(?=\n```)/m.exec(readTopic("repairs.md"))![0]), dryRun);
  assert.match(dryRun!, warning);
  assert.equal(runs("tax"), 3);
  await pass("1d");
  await order("order-9");
  assert.match(
    (await run("--step-before"))[1]!,
    /^2 matched {2}2 done {2}0 refused\n1 left alone/m,
  );
  assert.match((await run("--step-before"))[1]!, /^0 matched.*\n2 left alone: already/);
  assert.deepEqual(["charge", "tax"].map(runs), [3, 6]);
  const payment = await client.submit("order", null, { id: "payment-7", delay: "1d" });
  await run("orrery complete");
  assert.deepEqual((await payment.get()).result, { receipt: "r-81" });
});

Deno.test("a repeated command takes the jobs that were running, and no others", async () => {
  const { order, orrery, pass, runs, terms } = shop();
  await order("waiting");
  await order("completed", { isApproved: true });
  await order("early", { how: "early" });
  await (await order("cancelled", { how: "plain" })).cancel();
  terms.taxMs = 60_000;
  await order("running");
  terms.taxMs = 0;
  const first = await orrery(ALL);
  assert.equal(first.code, 1);
  assert.match(first.out, /^3 matched {2}2 done {2}1 refused\n.*the job is running/);
  assert.match(first.out, /1 left alone: they have not run that step/);
  await pass("2m");
  const second = await orrery(ALL);
  assert.match(second.out, /^1 matched {2}1 done {2}0 refused\n2 left alone: already rerun/);
  assert.equal(second.code, 0);
  await pass("1s");
  assert.equal((await orrery(ALL)).code, 0);
  assert.equal((await orrery("retry-all --ids waiting,completed --from-step tax")).code, 0);
  await pass("1s");
  assert.deepEqual(["charge", "tax"].map(runs), [5, 4 + 3]);
  assert.match((await orrery(`${ALL} --state cancelled`)).out, /^1 matched {2}1 done/);
});

Deno.test("a command with a new id reruns the jobs once more", async () => {
  const { order, orrery, pass } = shop();
  await order("one");
  await orrery(ALL);
  for (const expected of [/^1 matched {2}1 done/, /^0 matched.*\n1 left alone: already/]) {
    await pass("1s");
    assert.match((await orrery(`${ALL} --rerun-id second-fix`)).out, expected);
  }
});

Deno.test("a job remembers its rerun when it continues as new", async () => {
  const { order, orrery, pass } = shop();
  const job = await order("monthly", { how: "monthly" });
  await orrery(ALL);
  await job.signal("approval");
  await pass("1s");
  assert.equal((await job.get()).run, 3);
  assert.match((await orrery(ALL)).out, /^0 matched.*\n1 left alone: already rerun/);
});

Deno.test("two commands at once rerun each job once, over several pages", async () => {
  const { client, orrery, pass, runs } = shop();
  await client.submitMany(Array.from({ length: 12 }, () => ({ name: "order" })));
  await pass("1s");
  const paged = client.matching({ name: "order", fromStep: "tax", limit: 5 });
  const { preview } = await client.matching({
    name: "order",
    fromStep: "tax",
    limit: 5,
    dryRun: true,
  })
    .apply("retry");
  assert.deepEqual(preview?.rerun?.map(({ count }) => count), [12, 12, 12]);
  const [counts, { out }] = await Promise.all([paged.apply("retry"), orrery(`${ALL} --json`)]);
  await pass("1s");
  assert.equal(counts.done + JSON.parse(out).done, 12);
  assert.equal(runs("tax"), 24);
  assert.equal((await paged.apply("retry")).alreadyRerun, 12);
});

Deno.test("a job that completes after the dry run is still rerun, and --spread delays it", async () => {
  const { order, orrery, pass, runs, world } = shop();
  const job = await order("late");
  const asOf = new Date(world.clock.wallMs()).toISOString();
  await job.signal("approval");
  await pass("1s");
  assert.match((await orrery(`${ALL} --as-of ${asOf} --spread 1h`)).out, /1 done/);
  assert.deepEqual([(await job.get()).state, runs("tax")], ["scheduled", 1]);
  await pass("1h");
  assert.deepEqual([(await job.get()).state, runs("tax")], ["completed", 2]);
});

Deno.test("a terminal asks first, and a misspelt step is a failure", async () => {
  const { order, orrery, runs } = shop();
  await order("one");
  const questions: string[] = [];
  const declined = await orrery(ALL, { confirm: (question) => (questions.push(question), false) });
  assert.deepEqual([declined.code, questions], [1, ["Rerun 1 job from that step?"]]);
  assert.match(declined.err, /invoice +runs again/);
  assert.equal((await orrery("retry-all --name order --from-step taxx")).code, 1);
  const { out } = await orrery("retry one --from-step taxx --dry-run");
  assert.match(out.replace(/\s+/g, " "), /Its steps are "charge", "tax", "invoice"/);
  assert.equal(runs("tax"), 1);
});

Deno.test("one job is rerun as often as asked, but once for each id", async () => {
  const { order, orrery, pass, runs } = shop();
  await order("one");
  const retry = async (more = "") => {
    const outcome = await orrery(`retry one --from-step tax${more}`);
    await pass("1s");
    return outcome;
  };
  await retry();
  assert.match((await retry(" --dry-run")).out, /This would retry 1 job/);
  await retry(" --rerun-id fix");
  assert.match((await retry(" --rerun-id fix")).err, /already rerun from the step "tax" at 2027/);
  assert.equal(runs("tax"), 3);
  assert.match((await orrery("timeline one")).out, /^run 3: rerun from the step "tax" at 2027/);
});

Deno.test("the API names the fields that don't go with a step, and GraphQL has the others", async () => {
  const { order, post, pass, runs, world } = shop();
  await order("one");
  const wrong = [
    [{ fromStep: "" }, "must be a string of 1 to 200 characters"],
    [{ fromTurn: 2 }, "needs fromStep"],
    [{ rerunId: "fix" }, "needs fromStep"],
    [{ fromStep: "tax", fromStart: true }, "fromStep and fromStart can't be used together"],
    [{ fromStep: "tax", acceptChange: true }, "fromStep and acceptChange can't be used together"],
  ] as const;
  for (const [body, message] of wrong) {
    for (const [path, more] of [["/job/one/retry", {}], ["/jobs/retry", { all: true }]] as const) {
      const { status, text } = await post(path, { ...body, ...more });
      assert.ok(status === 400 && text.includes(message), text);
    }
  }
  assert.equal((await post("/job/one/retry", { fromStep: "tax", payload: null })).status, 400);
  assert.equal((await post("/job/none/retry", { fromStep: "tax" })).status, 404);
  // GraphQL is loaded in real time.
  await world.gateway.fetch(requestOf("/graphql", { query: "{ __typename }" }));
  const query = `mutation {
    retryJobs(all: true, fromStep: "invoice", dryRun: true) { preview }
    retryJob(id: "one", fromStep: "tax", fromTurn: 1, rerunId: "fix") { run }
  }`;
  const { data } = JSON.parse((await post("/graphql", { query })).text);
  assert.deepEqual([data.retryJobs.preview.rerun[0].name, data.retryJob.run], ["invoice", 2]);
  await pass("1s");
  assert.equal(runs("tax"), 2);
});
