/** The option `keylessSignals`: a wait with a key that also takes signals without one (waits.SK2). */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { only } from "../support/protocol_node.ts";
import type { Run } from "../support/workflow_node.ts";

const ANY = { keylessSignals: true };

async function start(run: Run) {
  const node = commandNode({ agent: run }, {}, { holdsJobs: true });
  const job = await node.client.submit("agent", null, { id: "j", delay: "1s" });
  const signal = async (body: number, key?: string) => {
    const said = await node.orrery(`signal j ok ${body}${key ? ` --for-key ${key}` : ""}`);
    await node.pass("100ms");
    return said;
  };
  // `job.result()` would wait for ever for a job that gets no signal.
  const result = async () => {
    await node.pass("2h");
    const { state, result } = await job.get();
    assert.equal(state, "completed");
    return result;
  };
  return { ...node, job, signal, result };
}

/** A loop that collects so many signals, and resumes at its checkpoint. */
function loop(count: number, optionsOf: (at: number) => object) {
  return async (ctx: HandlerContext) => {
    const got = [...ctx.lastCheckpoint as unknown[] | null ?? []];
    while (got.length < count) {
      got.push(await ctx.waitFor("ok", optionsOf(got.length)));
      await ctx.checkpoint(got);
    }
    return got;
  };
}

Deno.test("a loop with checkpoints takes signals without keys in their order, early or not", async () => {
  const { result, signal, pass, log } = await start(loop(5, (key) => ({ key, ...ANY })));
  const said = [await signal(1), await signal(2)];
  await pass("1m");
  said.push(await signal(5, "4"), await signal(3), await signal(4));
  assert.deepEqual(await result(), [1, 2, 3, 4, 5]);
  assert.doesNotMatch(said.join(), /wait/);
  assert.deepEqual(await log("j"), []);
});

Deno.test("such a loop takes the signals of its unique key, also in its successor", async () => {
  const { client, pass } = commandNode({ cart: loop(2, (key) => ({ key, ...ANY })) });
  for (const body of [1, 2, 3, 4]) {
    await client.submit("cart", null, { unique: { key: "ann" }, signal: { name: "ok", body } });
  }
  await pass("1m");
  const { jobs } = await client.jobs({ name: "cart" });
  const results = await Promise.all(
    jobs.map(async ({ id }) => (await client.job(id).get()).result),
  );
  assert.deepEqual(results.sort(), [[1, 2], [3, 4]]);
});

Deno.test("the hold of a loop without keys, and the warning of one with keys, name the option", async () => {
  const keyless = await start(loop(2, () => ({})));
  await keyless.pass("1m");
  assert.match((await keyless.job.get()).error!.message, /`key`.*keylessSignals: true/);
  const keyed = await start(loop(2, (key) => ({ key })));
  await keyed.pass("1m");
  assert.match(await keyed.signal(1), /no wait takes.*keylessSignals: true/);
  assert.match(only(await keyed.log("j")), /no wait takes.*keylessSignals: true/);
  assert.equal((await keyed.job.get()).state, "scheduled");
});

for (const by of ["its next signal", "being run", "itself"]) {
  Deno.test(`a suspended job whose code gets the option goes on by ${by}, and loses nothing`, async () => {
    let options = {};
    const { job, result, signal, pass, orrery } = await start(
      loop(3, (key) => ({ key, ...options })),
    );
    await pass("1m");
    assert.match(await orrery("run j"), /can't be run now/);
    await signal(1);
    await signal(2);
    await pass("20m");
    options = ANY;
    if (by !== "its next signal") {
      if (by === "being run") await orrery("run j");
      await pass(by === "itself" ? "5m" : "1s");
      const { checkpoint, heldSince, error } = await job.get();
      assert.deepEqual([checkpoint, heldSince, error], [[1, 2], null, null]);
    }
    await signal(3);
    assert.deepEqual([await result(), (await job.get()).attempt], [[1, 2, 3], 1]);
  });
}

Deno.test("a job whose wait passes over a signal without a key is held, also if that came early", async () => {
  for (const isEarly of [false, true]) {
    const { job, signal, pass, orrery } = await start(loop(2, (key) => ({ key })));
    if (!isEarly) await pass("1m");
    await signal(1);
    await pass("2s");
    const { heldSince, error } = await job.get();
    assert.match(error!.message, /no wait takes the signal "ok" without a key.*keylessSignals/);
    assert.match(await orrery("failures"), /held/i);
    await pass("20m");
    assert.deepEqual([(await job.get()).heldSince, heldSince === null], [heldSince, false]);
  }
});

Deno.test("that hold delays no wait, and ends when the change is accepted or the signal dropped", async () => {
  for (const way of ["retry j --accept-change", "drop-signals j ok"]) {
    const { job, signal, pass, orrery } = await start(
      loop(3, (key) => ({ key, timeout: key === 1 ? "613s" : "1d" })),
    );
    await signal(1);
    await pass("10m");
    await signal(2, "0");
    assert.deepEqual((await job.get()).checkpoint, [2]);
    await pass("613s");
    const { checkpoint, heldSince } = await job.get();
    assert.deepEqual([checkpoint, heldSince === null], [[2, null], false]);
    assert.match(await orrery(way), /^0/);
    await pass("5m");
    const after = await job.get();
    assert.deepEqual([after.state, after.heldSince, after.error], ["scheduled", null, null]);
  }
});

Deno.test("the wait takes the oldest signal of either kind, none of another key, and times out", async () => {
  const { result, signal } = await start(async (ctx) => {
    const got = [];
    for (const key of "abcd") {
      got.push(await ctx.waitFor("ok", { key, name: "answer", timeout: "1h", ...ANY }));
    }
    return got;
  });
  for (const [body, key] of [[0, "z"], [1], [2, "b"], [3], [4, "a"]] as const) {
    await signal(body, key);
  }
  assert.deepEqual(await result(), [1, 2, 3, null]);
});

Deno.test("of several such waits, each takes one signal, and other waits with keys take none", async () => {
  const { result, signal, pass } = await start((ctx) =>
    Promise.all([
      ctx.waitFor("ok", { key: "a" }),
      ctx.waitFor("ok", { key: "b", ...ANY }),
      ctx.waitFor("ok", { key: "c", ...ANY }),
    ])
  );
  await pass("1m");
  for (const body of [1, 2, 3]) await signal(body);
  await signal(4, "a");
  assert.deepEqual(await result(), [4, 1, 2]);
});

Deno.test("a wait that has lost its race takes no signal from the next one", async () => {
  const { result, signal, pass } = await start(async (ctx) => {
    await Promise.race([ctx.waitFor("ok", { key: "a", ...ANY }), ctx.sleep("10s")]);
    await ctx.sleep("1h");
    return await ctx.waitFor("ok", { key: "b", ...ANY });
  });
  await pass("1m");
  await signal(1);
  assert.equal(await result(), 1);
});

Deno.test("a signal that the handler never got has no key in the next round either", async () => {
  const { job, result, signal, pass } = await start(async (ctx, isNext) => {
    if (isNext) return await ctx.waitFor("ok", { key: "b", ...ANY });
    void ctx.waitFor("ok", { key: "a", ...ANY });
    await ctx.sleep("1h");
    return ctx.continueAsNew(true);
  });
  await pass("1m");
  await signal(1);
  assert.deepEqual((await job.timeline()).signals, []);
  assert.equal(await result(), 1);
});

Deno.test("a rerun gets the signals again, also if its waits have other keys", async () => {
  let drafts = 0;
  const { result, signal, orrery } = await start(async (ctx) => {
    const draft = await ctx.step("draft", () => ++drafts);
    return [draft, await ctx.waitFor("ok", { key: draft, ...ANY })];
  });
  await signal(7);
  assert.deepEqual(await result(), [1, 7]);
  assert.match(await orrery("retry j --from-step draft"), /^0/);
  assert.deepEqual(await result(), [2, 7]);
});

Deno.test("the option needs a key, and must be a boolean", async () => {
  const refusals = [
    [ANY, /keylessSignals needs the option `key`/],
    [{ key: 1, keylessSignals: "yes" }, /keylessSignals must be true or false/],
  ] as const;
  for (const [options, message] of refusals) {
    const { job, pass } = await start((ctx) => ctx.waitFor("ok", options as object));
    await pass("2s");
    assert.match((await job.get()).error!.message, message);
  }
});
