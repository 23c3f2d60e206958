/** Jobs that keep postponing themselves: their limit, the warnings, and what the backlog says. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Backlog, Job } from "../../sdk/typescript/client/api_types.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";
const alwaysRefused: JobDefinition["run"] = (ctx) => ctx.postpone("5s", { pause: "queue" });

/** A node with the job `a`, whose handler is `run`. */
async function nodeWith(run: JobDefinition["run"], options: object = {}) {
  const seen = { calls: 0, warnedOf: [] as unknown[] };
  const handler: JobDefinition = {
    name: "call",
    run(ctx, payload) {
      seen.calls++;
      return run(ctx, payload);
    },
  };
  const node = virtualNode(NOW, {}, {
    handlers: [handler],
    log(_level, _message, fields) {
      if (fields?.event === "job.cooldown-renewed") seen.warnedOf.push(fields.job);
    },
  });
  await node.ask("POST /job", { id: "a", name: "call", ...options });
  return { ...node, seen, job: () => node.ask<Job>("GET /job/a") };
}

Deno.test("a job fails past maxPostponements, and a retry gives it a new budget", async () => {
  const handlers: JobDefinition["run"][] = [
    alwaysRefused,
    (ctx) => ctx.postpone("0s"),
    (ctx) => ctx.step("ask", () => ctx.postpone("1s")),
  ];
  for (const run of handlers) {
    const { ask, pass, seen, job } = await nodeWith(run, { maxPostponements: 2 });
    for (const round of [1, 2]) {
      if (round === 2) await ask("POST /job/a/retry");
      await pass("30s");
      const { state, attempt, error } = await job();
      assert.deepEqual([state, attempt, seen.calls], ["failed", round, 3 * round]);
      assert.match(error!.message, /more often than maxPostponements \(2\) allows/);
    }
  }
});

Deno.test("an automatic retry keeps the count, and continuing as new resets it", async () => {
  for (const [continues, state] of [[false, "failed"], [true, "completed"]]) {
    let calls = 0;
    const { pass, job } = await nodeWith((ctx) => {
      if (++calls % 2 === 1) ctx.postpone("1s");
      if (calls > 2) return null;
      return continues ? ctx.continueAsNew(null) : Promise.reject(new Error("broken"));
    }, { maxPostponements: 1 });
    await pass("1m");
    assert.equal((await job()).state, state);
  }
});

Deno.test("waits and the replay after a step's failed try are no postponements (job.PP1)", async () => {
  let tries = 0;
  const gate = Promise.withResolvers<null>();
  const run: JobDefinition["run"] = async (ctx) => {
    await ctx.sleep("1s");
    const outer = async () => {
      await ctx.step("inner", () => null);
      if (++tries === 1) throw new Error("not yet");
    };
    await Promise.all([
      // This step keeps the attempt running through the backoff of the other one.
      ctx.step("slow", () => gate.promise),
      ctx.step("outer", outer, { retry: { attempts: 2, base: 0 } }),
    ]);
  };
  const { ask, pass, submit } = await protocolNode({}, [{ name: "greet", run }]);
  await submit({ id: "a", maxPostponements: 0 });
  await pass(5_000);
  gate.resolve(null);
  await pass(5_000);
  const { state, attempts } = await ask<Job>("GET /job/a");
  assert.deepEqual([state, attempts?.[0]?.error?.name], ["completed", "Postponed"]);
});

Deno.test("a worker's limit also ends a job that was accepted before it was declared", async () => {
  const { workerOf, submit, job, pass } = await protocolNode();
  const { id } = await submit();
  const worker = workerOf("w", { handlers: [{ name: "greet", maxPostponements: 1 }] });
  const states: string[] = [];
  for (const when of [{ delayMs: 0 }, { untilMs: 0 }, { untilMs: 0, pause: "queue" }]) {
    await pass(1_500);
    await worker.report(only(await worker.poll()), { kind: "postponed", ...when });
    states.push((await job(id)).state);
  }
  assert.deepEqual(states, ["scheduled", "scheduled", "failed"]);
});

Deno.test("a job without a limit goes on, and is warned of only if it pauses others", async () => {
  const alone: JobDefinition["run"] = (ctx) => ctx.postpone("5s");
  const cases = [[alwaysRefused, ["4", "8", "16"], ["a", "a"]], [alone, null, []]] as const;
  for (const [run, logged, warnedOf] of cases) {
    const { ask, pass, seen, job } = await nodeWith(run);
    await pass("102s");
    const log = JSON.stringify(await ask("GET /job/a/logs"));
    assert.deepEqual(log.match(/\d+(?= cooldowns in the queue default)/g), logged);
    assert.deepEqual([(await job()).state, seen.warnedOf], ["scheduled", warnedOf]);
  }
});

Deno.test("the backlog tells a cooldown from a pause", async () => {
  const { ask, pass } = await nodeWith((ctx) => ctx.postpone("1h", { pause: "queue" }));
  const backlog = async () => only((await ask<{ queues: Backlog[] }>("GET /backlogs")).queues);
  await pass("1s");
  await ask("POST /job", { name: "work" });
  await pass("1m");
  const cooling = await backlog();
  assert.deepEqual([cooling.trend, cooling.cooldownUntil?.slice(11, 16)], ["paused", "01:00"]);
  assert.match(
    cooling.outlook,
    /cooldown ends in 59 min. The job a asked .* cooldown default --for 0s/,
  );
  await ask("PUT /queue/default", { paused: true });
  const { cooldownUntil, outlook } = await backlog();
  assert.deepEqual([cooldownUntil, outlook], [undefined, "No job starts until it is resumed."]);
});
