/** Commands that would have a second effect, repeated with their Idempotency-Key. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";

function setup() {
  const runs: string[] = [];
  const handlers = [defineJob({
    name: "work",
    retry: { attempts: 1 },
    async run(ctx, payload) {
      if (payload === "sleeps") {
        for (const name of ["first", "second"]) {
          await ctx.sleep("1d");
          await ctx.step(name, () => void runs.push(name));
        }
        return;
      }
      runs.push(ctx.jobId);
      if (payload === "fails") throw new Error("broken");
    },
  })];
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-01T00:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  /** Also lets the jobs run that it starts. */
  const post = async (path: string, body: unknown = {}, key?: string) => {
    const response = await time.fetch(
      new Request(`http://localhost${path}`, {
        method: "POST",
        headers: { "content-type": "application/json", ...(key && { "idempotency-key": key }) },
        body: JSON.stringify(body),
      }),
    );
    const json = await response.json();
    await time.pass("1s");
    return { status: response.status, json, headers: response.headers };
  };
  return { post, runs, time, world };
}

const NIGHTLY = { id: "nightly", cron: "0 2 1 6 *", job: { name: "work" } };

Deno.test("a trigger that is repeated with its key names the first run, for a day", async () => {
  const { post, runs, time, world } = setup();
  await post("/schedule", NIGHTLY);
  const trigger = (key?: string) => post("/schedule/nightly/trigger", {}, key);
  const [first, again] = [await trigger("a"), await trigger("a")];
  assert.deepEqual([again.status, again.json], [202, first.json]);
  assert.equal(again.headers.get("location"), first.headers.get("location"));
  assert.deepEqual([first, again].map(({ headers }) => headers.get("idempotency-replayed")), [
    null,
    "true",
  ]);
  assert.equal(runs.length, 1);
  for (const key of ["b", undefined, undefined]) await trigger(key);
  assert.equal(runs.length, 4);
  for (const [span, count] of [["23h", 4], ["2h", 5]] as const) {
    await time.pass(span);
    await world.store.sweep({ nowMs: time.nowMs, limit: 500 });
    await trigger("a");
    assert.equal(runs.length, count);
  }
});

Deno.test("a retry, a new run and the end of a sleep happen once for a key", async () => {
  const { post, runs } = setup();
  await post("/job", { id: "failed", name: "work", payload: "fails" });
  await post("/job", { id: "completed", name: "work" });
  await post("/job", { id: "asleep", name: "work", payload: "sleeps" });
  await post("/flow", { id: "flow", jobs: [{ job: { name: "work", payload: "fails" } }] });
  const commands = [
    ["/job/failed/retry", {}, "failed"],
    ["/job/completed/retry", { fromStart: true }, "completed"],
    ["/job/asleep/run", {}, "scheduled"],
    ["/flow/flow/retry", {}, "failed"],
  ] as const;
  for (const [path, body, state] of commands) {
    runs.length = 0;
    await post(path, body, "same for all");
    assert.deepEqual(runs, [], "a key has no spaces");
    await post(path, body, "same-for-all");
    const again = await post(path, body, "same-for-all");
    assert.deepEqual([again.status, again.json.state, runs.length], [200, state, 1], path);
  }
});

Deno.test("a key is used up by a command that was done, not by one that was refused", async () => {
  const { post, runs } = setup();
  await post("/job", { id: "done", name: "work" });
  const retry = async (body: object) => (await post("/job/done/retry", body, "a")).status;
  assert.equal(await retry({}), 409);
  assert.equal(await retry({ fromStart: true }), 200);
  assert.equal(await retry({ fromStart: true, payload: "other" }), 422);
  assert.equal(runs.length, 2);
});

Deno.test("a command is known for a day after its effect, also if it was refused before", async () => {
  const { post, runs, time, world } = setup();
  const trigger = async () => (await post("/schedule/nightly/trigger", {}, "a")).status;
  assert.equal(await trigger(), 404);
  await post("/schedule", NIGHTLY);
  await time.pass("23h");
  assert.equal(await trigger(), 202);
  await time.pass("2h");
  await world.store.sweep({ nowMs: time.nowMs, limit: 500 });
  assert.deepEqual([await trigger(), runs.length], [202, 1]);
});
