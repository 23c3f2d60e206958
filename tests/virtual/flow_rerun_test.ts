/** Jobs of a flow that are run again together wait for each other, and get the new results. */
import assert from "node:assert/strict";
import type { FlowSummary } from "../../actors/flow/callback.ts";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Edge = string | { key: string; onFailure: "ignore" | "compensate" };

/** Dependents come first, both by their places and by their names. */
const CHAIN: Record<string, Edge[]> = { a: ["b"], b: ["source"], source: [] };

const KEEPS_STATE = /doesn't follow the rerun of a completed job.*doesn't change its state/;

/** `source` takes a minute, and returns its version. Each other job adds its key to what its parents have returned. */
function pipeline(config: Record<string, unknown> = {}) {
  const terms = { version: "old", fails: [] as string[] };
  const ran: string[] = [];
  const summaries: FlowSummary[] = [];
  const parentsOf = async (ctx: HandlerContext, upfront: boolean) =>
    upfront ? await node.client.flows.parents("f", ctx.jobId) : Object.values(ctx.parents);
  const node = rerunNode({ config }, () => ({
    async work(ctx, { key, upfront }: { key: string; upfront: boolean }) {
      const result = await ctx.step("work", async (): Promise<string> => {
        ran.push(key);
        if (terms.fails.includes(key)) throw Object.assign(new Error("down"), { retryable: false });
        if (key === "source") return terms.version;
        const parents = await parentsOf(ctx, upfront);
        return `${parents.map(({ result, state }) => result ?? state)} ${key}`;
      });
      if (key === "source") await ctx.sleep("1m");
      return result;
    },
    report(_, { flow }: { flow: FlowSummary }) {
      ran.push("callback");
      summaries.push(flow);
    },
  }));
  const jobsOf = (graph: typeof CHAIN, upfront: boolean, options: Record<string, object> = {}) =>
    Object.entries(graph).map(([key, dependsOn]) => ({
      ...{ key, dependsOn, ...(upfront && { jobId: key }) },
      job: { name: "work", payload: { key, upfront }, ...options["*"], ...options[key] },
    }));
  return {
    ...{ ...node, terms, ran, summaries, jobsOf },
    /** Afterwards `source` is mended. */
    async run(flow: { jobs: ReturnType<typeof jobsOf>; upfront?: boolean; callback?: object }) {
      await node.client.flows.submit({ id: "f", ...flow } as never);
      await node.pass("2m");
      Object.assign(terms, { version: "new", fails: [] });
      ran.length = 0;
    },
    async told(line: string) {
      const { code, out, err } = await node.orrery(line);
      assert.equal(code, 0, err);
      return out + err;
    },
    get: (id: string) => node.client.job(id).get(),
    log: async (id: string) => (await node.orrery(`logs ${id}`)).out,
  };
}

for (const upfront of [false, true]) {
  const kind = upfront ? "an upfront flow" : "a flow";
  const idOf = (key: string) => upfront ? key : `f/${key}`;

  for (const option of ["--from-start", "--from-step work"]) {
    Deno.test(`${kind} that is run again with ${option} keeps its order`, async () => {
      const { run, jobsOf, told, pass, get, ran } = pipeline();
      await run({ upfront, jobs: jobsOf(CHAIN, upfront) });
      for (const mode of ["--dry-run", "--yes"]) {
        const text = await told(`retry-all --flow f ${option} ${mode}`);
        assert.equal(text.match(/warning/gi)?.length, upfront ? undefined : 1, text);
        assert.equal(KEEPS_STATE.test(text), !upfront);
        assert.doesNotMatch(text, /callback/);
      }
      await pass("30s");
      assert.deepEqual([ran, (await get(idOf("a"))).waiting?.reason], [["source"], "flow-parents"]);
      await pass("1m");
      assert.deepEqual([ran, (await get(idOf("a"))).result], [["source", "b", "a"], "new b a"]);
    });
  }

  Deno.test(`${kind} keeps its order across batches, in an ordered queue too`, async () => {
    const { run, jobsOf, client, pass, get, ran } = pipeline({
      queues: { default: { perKey: { ordered: true } } },
    });
    await run({ upfront, jobs: jobsOf(CHAIN, upfront, { "*": { concurrencyKey: "k" } }) });
    const filter = { flowId: "f", state: "completed", fromStart: true, limit: 1 } as const;
    let done = 0;
    for await ({ done } of client.matching(filter).progress("retry")) await pass("2m");
    assert.deepEqual([done, ran], [3, ["source", "b", "a"]]);
    assert.equal((await get(idOf("a"))).result, "new b a");
  });

  for (const option of [{ fromStart: true }, { fromStep: "work" }]) {
    const name = `with ${
      Object.keys(option)
    }, parents in ${kind} that were taken ahead of their batch`;
    Deno.test(`${name} count once, as in the dry run`, async () => {
      for (const pause of ["1s", "2m"]) {
        const { run, jobsOf, client, pass, ran } = pipeline();
        await run({ upfront, jobs: jobsOf(CHAIN, upfront) });
        const request = { flowId: "f", limit: 1, ...option };
        let counts = {};
        for await (const one of client.matching(request).progress("retry")) {
          counts = { matched: one.matched, refused: one.refused, spared: one.spared ?? 0 };
          await pass(pause);
        }
        await pass("2m");
        assert.deepEqual(counts, { matched: 3, refused: 0, spared: 0 }, pause);
        assert.deepEqual(ran, ["source", "b", "a"], pause);
      }
    });
  }

  Deno.test(`the jobs of ${kind} go on waiting for a parent that fails in its rerun`, async () => {
    const { run, jobsOf, told, pass, get, ran, terms } = pipeline();
    const graph = { ...CHAIN, note: [{ key: "source", onFailure: "ignore" } as const] };
    await run({ upfront, jobs: jobsOf(graph, upfront) });
    terms.fails = ["source"];
    await told("retry-all --flow f --from-start --yes");
    await pass("1h");
    assert.deepEqual([ran, (await get(idOf("note"))).result], [["source", "note"], "failed note"]);
    terms.fails = [];
    await told(`retry ${idOf("source")}`);
    await pass("2m");
    assert.equal((await get(idOf("a"))).result, "new b a");
  });

  for (const option of ["--from-start", "--from-step work"]) {
    Deno.test(`a job of ${kind} has its delay after a parent's rerun with ${option}`, async () => {
      const { run, jobsOf, told, pass, ran } = pipeline();
      await run({ upfront, jobs: jobsOf(CHAIN, upfront, { b: { delay: "40s" } }) });
      await told(`retry-all --flow f ${option} --yes`);
      await pass("95s");
      assert.deepEqual(ran, ["source"]);
      await pass("10s");
      assert.deepEqual(ran, ["source", "b", "a"]);
    });
  }

  Deno.test(`the deadlines of a job of ${kind} count from the end of its parent's rerun`, async () => {
    const sla = { startWithin: "10s", finishWithin: "10s" };
    for (const isPaused of [false, true]) {
      const { run, jobsOf, told, pass, get, client } = pipeline();
      const breached = async () => (await get(idOf("b"))).sla?.breached ?? [];
      await run({ upfront, jobs: jobsOf(CHAIN, upfront, { b: { sla, queue: "own" } }) });
      await client.queues.put("own", { paused: isPaused });
      await told("retry-all --flow f --from-start --yes");
      await pass("65s");
      assert.deepEqual(await breached(), []);
      await pass("1m");
      assert.deepEqual(await breached(), isPaused ? ["finish"] : []);
    }
  });

  for (const [state, fails] of [["completed", []], ["failed", ["other"]]] as const) {
    Deno.test(`${kind} that has ${state} tells of a job for as long as its rerun has failed`, async () => {
      const { run, jobsOf, told, pass, terms } = pipeline();
      const shown = async () => {
        const text = await told("flow get f");
        return [/^ +b +(\w+)/m.exec(text)?.[1], /in a rerun since: (.*?)\./.exec(text)?.[1]];
      };
      terms.fails = [...fails];
      await run({ upfront, jobs: jobsOf({ ...CHAIN, other: ["source"] }, upfront) });
      assert.deepEqual(await shown(), ["completed", undefined]);
      terms.fails = ["b"];
      await told("retry-all --flow f --state completed --from-start --yes");
      await pass("2m");
      assert.deepEqual(await shown(), upfront ? ["failed", undefined] : ["completed", "b"]);
      terms.fails = [];
      await told(`retry ${idOf("b")}`);
      await pass("2m");
      assert.deepEqual(await shown(), ["completed", undefined]);
    });
  }

  Deno.test(`a job of ${kind} that waits for a rerun can be cancelled, or run with a warning`, async () => {
    const { run, jobsOf, told, pass, get, ran } = pipeline();
    await run({ upfront, jobs: jobsOf({ ...CHAIN, c: ["source"] }, upfront) });
    await told("retry-all --flow f --from-start --yes");
    await told(`cancel ${idOf("c")}`);
    assert.match(await told(`run ${idOf("a")}`), /without waiting for its parents/);
    await pass("2m");
    assert.deepEqual([ran.toSorted(), (await get(idOf("c"))).state], [
      ["a", "b", "source"],
      "cancelled",
    ]);
  });
}

Deno.test("a job whose parent was deleted after a failed rerun says how to end its wait", async () => {
  const { run, jobsOf, told, pass, get, terms } = pipeline();
  await run({ jobs: jobsOf(CHAIN, false) });
  terms.fails = ["source"];
  await told("retry-all --flow f --from-start --yes");
  await pass("1m");
  await told("purge f/source --yes");
  await pass("1h");
  assert.match((await get("f/b")).waiting?.detail ?? "", /is deleted, run or cancel this job/);
  await told("run f/b");
  await pass("1m");
  assert.equal((await get("f/a")).state, "completed");
});

Deno.test("the past runs of a schedule each keep their order", async () => {
  const { client, jobsOf, told, pass, terms } = pipeline();
  await client.schedules.put("etl", { every: "1h", flow: { jobs: jobsOf(CHAIN, false) } });
  await pass("150m");
  terms.version = "new";
  await told("retry-all --schedule etl --from-start --yes");
  await pass("3m");
  const { jobs } = await client.jobs({ scheduleId: "etl" });
  const results = jobs.filter(({ id }) => id.endsWith("/a")).map(({ result }) => result);
  assert.deepEqual([results.length > 1, new Set(results)], [true, new Set(["new b a"])]);
});

Deno.test("a selected callback comes last, and a compensation doesn't run once its parent has completed", async () => {
  const { run, jobsOf, told, pass, get, ran, terms } = pipeline();
  terms.fails = ["source"];
  const jobs = jobsOf({ refund: [{ key: "source", onFailure: "compensate" }], source: [] }, false);
  await run({ jobs, callback: { name: "report" } });
  await told("retry-all --flow f --from-start --resume-flow --yes");
  await pass("2m");
  assert.deepEqual([ran, (await get("f/refund")).state], [["source", "callback"], "cancelled"]);
});

Deno.test("a rerun warns that a skipped compensation won't run if its parent fails now", async () => {
  const { run, jobsOf, told, pass, ran, terms } = pipeline();
  const wontRun = /skipped a compensation.*even if that job fails now.*yourself.*\bwork\b/;
  const refund = ["charge", { key: "ship", onFailure: "compensate" } as const];
  await run({ jobs: jobsOf({ charge: [], ship: ["charge"], refund }, false) });
  assert.doesNotMatch(await told("retry f/charge --from-start --dry-run"), wontRun);
  assert.match(await told("retry f/ship --from-step work --dry-run"), wontRun);
  terms.fails = ["ship"];
  for (const mode of ["--dry-run", "--yes"]) {
    assert.match(await told(`retry-all --flow f --from-start ${mode}`), wontRun);
  }
  await pass("2m");
  assert.deepEqual(ran, ["charge", "ship"]);
  const text = await told("retry f/ship --resume-flow");
  assert.match(text, wontRun);
  assert.match(text, KEEPS_STATE);
  assert.doesNotMatch(text, /from the job that has failed/);
});

const outcomeOf = ({ state, failed }: FlowSummary) => [state, ...failed].join(" ");

Deno.test("a callback that is run again with its flow reports the new outcome", async () => {
  const { run, jobsOf, told, pass, terms, summaries } = pipeline();
  await run({ jobs: jobsOf(CHAIN, false), callback: { name: "report" } });
  for (const fails of [["a"], []]) {
    terms.fails = fails;
    for (const mode of ["--dry-run", "--yes"]) {
      const text = await told(`retry-all --flow f --from-start ${mode}`);
      assert.doesNotMatch(text, /old summary|made with the old|go on without/);
    }
    await pass("2m");
  }
  assert.deepEqual(summaries.map(outcomeOf), ["completed", "failed a", "completed"]);
  assert.deepEqual(summaries.map(({ counts }) => counts.completed), [3, 2, 3]);
  assert.equal(new Set(summaries.map(({ endedAt }) => endedAt)).size, 3);
});

Deno.test("an http callback gets the new outcome as its body, unless it has its own", async () => {
  for (const own of [{}, { body: { id: "f" } }]) {
    const { run, jobsOf, told, pass, terms, get, client } = pipeline();
    await client.queues.put("hooks", { paused: true });
    const payload = { url: "http://127.0.0.1/", ...own };
    await run({ jobs: jobsOf(CHAIN, false), callback: { name: "http", queue: "hooks", payload } });
    await told("cancel f/~callback");
    terms.fails = ["a"];
    await told("retry-all --flow f --from-start --yes");
    await pass("2m");
    const { body } = (await get("f/~callback")).payload as { body: Partial<FlowSummary> };
    assert.deepEqual([body.id, body.state], ["f", own.body ? undefined : "failed"]);
  }
});

Deno.test("a callback comes once if the flow is resumed", async () => {
  const { run, jobsOf, told, pass, terms, summaries } = pipeline();
  terms.fails = ["b"];
  await run({ jobs: jobsOf(CHAIN, false), callback: { name: "report" } });
  await told("retry-all --flow f --from-start --yes");
  await pass("5m");
  assert.deepEqual(summaries.map(outcomeOf), ["failed b", "completed"]);
});

Deno.test("a compensation that has become needless doesn't fail the callback's new outcome", async () => {
  const { run, jobsOf, told, pass, terms, summaries } = pipeline();
  terms.fails = ["source"];
  const jobs = jobsOf({ refund: [{ key: "source", onFailure: "compensate" }], source: [] }, false);
  await run({ jobs, callback: { name: "report" } });
  await told("retry-all --flow f --from-start --resume-flow --yes");
  await pass("2m");
  assert.deepEqual(summaries.map(outcomeOf), ["failed source", "completed"]);
});

Deno.test("a rerun without the callback says that neither the flow nor the callback hears of it", async () => {
  const { run, jobsOf, told, pass, summaries } = pipeline();
  await run({ jobs: jobsOf(CHAIN, false), callback: { name: "report" } });
  const lines = [
    "retry f/a --from-start",
    "retry f/a --from-step work",
    "retry f/a --from-start --resume-flow",
    "retry-all --name work --from-start --yes",
    "retry-all --flow f --from-step work --yes",
  ];
  for (const line of lines) {
    for (const text of [await told(`${line} --dry-run`), await told(line)]) {
      assert.match(text, KEEPS_STATE, line);
      assert.match(text, /Only a callback that is retried with the job/, line);
    }
    await pass("2m");
  }
  assert.equal(summaries.length, 1);
});

for (const how of ["fails", "fails between two batches", "is cancelled"]) {
  Deno.test(`if a parent ${how} in a rerun, the logs of the callback and of its dependents say so`, async () => {
    const { run, jobsOf, told, pass, terms, log, client, summaries } = pipeline();
    await run({ jobs: jobsOf({ ...CHAIN, c: ["b"] }, false), callback: { name: "report" } });
    terms.fails = how === "is cancelled" ? [] : ["b"];
    const filter = { flowId: "f", fromStart: true, limit: how.includes("batches") ? 4 : 100 };
    for await (const _ of client.matching(filter).progress("retry")) {
      if (how === "is cancelled") await client.job("f/b").cancel();
      await pass("2m");
    }
    for (const id of ["f/a", "f/c", "f/~callback"]) {
      const lines = (await log(id)).match(/goes on waiting.*f\/b (has failed|was cancelled)/g);
      assert.equal(lines?.length, 1, `${id}: ${await log(id)}`);
    }
    terms.fails = [];
    await told("retry f/b");
    await pass("2m");
    assert.deepEqual(summaries.map(outcomeOf), ["completed", "completed"]);
  });
}

Deno.test("a rerun that goes well writes nothing into the logs of waiting jobs", async () => {
  const { run, jobsOf, told, pass, log, terms } = pipeline();
  const graph = { ...CHAIN, lone: [], note: [{ key: "lone", onFailure: "ignore" } as const] };
  await run({ jobs: jobsOf(graph, false), callback: { name: "report" } });
  terms.fails = ["lone"];
  await told("retry-all --flow f --from-start --yes");
  await pass("2m");
  for (const id of ["f/a", "f/b", "f/note", "f/~callback"]) {
    assert.doesNotMatch(await log(id), /waiting/);
  }
});

Deno.test("the refusal to cancel an ended flow names the command that stops its rerun", async () => {
  const { run, jobsOf, told, pass, orrery, ran } = pipeline();
  await run({ jobs: jobsOf(CHAIN, false), callback: { name: "report" } });
  assert.match((await orrery("flow cancel f")).err, /already ended: it is completed$/m);
  await told("retry-all --flow f --from-start --yes");
  await pass("10s");
  const { err } = await orrery("flow cancel f");
  await told(`${/orrery (cancel-all --flow f)/.exec(err)![1]} --yes`);
  await pass("5m");
  assert.deepEqual(ran, ["source"]);
});

Deno.test("a plain retry says which jobs keep steps that were made with old outcomes", async () => {
  for (const hasSteps of [true, false]) {
    const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
    const { client, orrery, pass } = rerunNode({}, ({ step }) => ({
      first: fail,
      second: (ctx) => hasSteps ? step(ctx, "render").then(fail) : fail(),
    }));
    const dependsOn = [{ key: "first", onFailure: "ignore" } as const];
    const jobs = [{ job: { name: "first" } }, { job: { name: "second" }, dependsOn }];
    await client.flows.submit({ id: "f", jobs, callback: { name: "second" } });
    await pass("1m");
    for (const option of [" --from-start --dry-run", " --dry-run", ""]) {
      const { err } = await orrery(`retry-all --flow f --yes${option}`);
      const isStale = hasSteps && !option.includes("start");
      const found = [/new result.*made with the old one/, /new summary.*made with the old one/];
      // The flow is resumed, and so gets another callback.
      assert.deepEqual(found.map((one) => one.test(err)), [isStale, false], err);
    }
  }
});

Deno.test("the retry of a flow with a skipped job makes no dead letter", async () => {
  const { run, jobsOf, told, pass, terms, client, world } = pipeline();
  terms.fails = ["b"];
  await run({ jobs: jobsOf(CHAIN, false) });
  await told("flow retry f");
  await pass("2m");
  assert.equal((await client.flows.get("f")).state, "completed");
  assert.equal(world.system.deadLetters.total, 0);
});

Deno.test("a callback that is retried alone warns if its summary is outdated", async () => {
  const { run, jobsOf, told, pass, terms } = pipeline();
  await run({ jobs: jobsOf(CHAIN, false), callback: { name: "report" } });
  assert.doesNotMatch(await told("retry f/~callback --from-start"), /warning/i);
  terms.fails = ["a"];
  await told("retry f/a --from-start");
  await pass("1m");
  for (const mode of [" --dry-run", ""]) {
    assert.match(await told(`retry f/~callback --from-start${mode}`), /repeats its old summary/);
  }
});

Deno.test("a rerun says what it can't know once the flow is deleted", async () => {
  const { run, jobsOf, told, pass, world } = pipeline({ retention: { completed: "1h" } });
  await run({ jobs: jobsOf(CHAIN, false, { b: { delay: "1s" } }), callback: { name: "report" } });
  await pass("3h");
  await world.store.sweep({ nowMs: world.clock.wallMs(), limit: 100 });
  const text = await told("retry-all --flow f --from-start --dry-run");
  assert.match(text, /callback doesn't wait/);
  assert.match(text, /without its delay/);
});

Deno.test("a failed flow is resumed with the new result of a parent that is run again with it", async () => {
  const { run, jobsOf, told, pass, get, terms, client } = pipeline();
  terms.fails = ["b"];
  await run({ jobs: jobsOf(CHAIN, false) });
  await told("retry-all --flow f --from-start --resume-flow --yes");
  await pass("2m");
  assert.deepEqual([(await client.flows.get("f")).state, (await get("f/a")).result], [
    "completed",
    "new b a",
  ]);
});

Deno.test("a released job of an upfront flow waits again while its parent is rerun", async () => {
  for (const [delay, early] of [["90s", "0s"], ["1h", "30m"]] as const) {
    const { run, jobsOf, told, pass, get, ran } = pipeline();
    await run({
      upfront: true,
      jobs: jobsOf({ b: ["source"], source: [] }, true, { b: { delay } }),
    });
    await told("retry source --from-start");
    await pass(early);
    assert.deepEqual(ran.filter((key) => key === "b"), []);
    await pass("1h");
    assert.equal((await get("b")).result, "new b");
  }
});

Deno.test("a single retry in an upfront flow waits for a parent that runs again", async () => {
  const { run, jobsOf, told, pass, get } = pipeline();
  await run({ upfront: true, jobs: jobsOf(CHAIN, true) });
  for (const id of ["source", "b"]) await told(`retry ${id} --from-start`);
  await pass("2m");
  assert.equal((await get("b")).result, "new b");
});

Deno.test("a rerun warns of a job that keeps its turn, and so can't wait for its parent", async () => {
  const config = { queues: { default: { perKey: { ordered: true } } } };
  for (const keys of [{ concurrencyKey: "k" }, {}]) {
    const { client, orrery, pass, done } = rerunNode({ config }, ({ step, after }) => ({
      first: (ctx) => ctx.step("work", () => after(10_000)),
      second: (ctx) => step(ctx, "work").then(() => ctx.waitFor("ok")),
    }));
    const jobs = [
      { job: { name: "first" } },
      { job: { name: "second", ...keys }, dependsOn: ["first"] },
    ];
    await client.flows.submit({ id: "f", jobs });
    await pass("1m");
    const { out, err } = await orrery("retry-all --flow f --from-step work --yes");
    await pass("2s");
    assert.deepEqual(
      [/without waiting for its parents/.test(out + err), done.length],
      "concurrencyKey" in keys ? [true, 2] : [false, 1],
    );
  }
});

for (const state of ["held", "cancelled"]) {
  Deno.test(`a job that was ${state} in its sleep waits for the parent that is retried with it`, async () => {
    const terms = { name: "old", isDown: true };
    const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
    const { client, orrery, pass, done } = rerunNode({}, ({ step, after }) => ({
      first: () => terms.isDown ? fail() : after(600_000),
      async second(ctx) {
        await step(ctx, terms.name);
        await ctx.sleep("1m");
        await step(ctx, "last");
      },
    }));
    const dependsOn = [{ key: "first", onFailure: "ignore" } as const];
    const jobs = [{ job: { name: "first" } }, { job: { name: "second" }, dependsOn }];
    await client.flows.submit({ id: "f", jobs });
    await pass("1s");
    if (state === "held") terms.name = "new";
    else await client.job("f/second").cancel();
    await pass("1m");
    // A held job is tried again now and then.
    while ((await client.job("f/second").get()).state === "running") await pass("1s");
    Object.assign(terms, { name: "old", isDown: false });
    await orrery("retry-all --flow f --yes");
    await pass("5m");
    assert.deepEqual(done, ["old"]);
    await pass("10m");
    assert.deepEqual(done, ["old", "last"]);
  });
}
