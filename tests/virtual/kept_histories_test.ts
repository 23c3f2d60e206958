/**
 * A worker that keeps histories gets only what it lacks, and makes of that what any other worker gets.
 * @module
 */
import assert from "node:assert/strict";
import { KEPT_MAX, KeptHistories } from "../../sdk/typescript/worker/kept_histories.ts";
import type { Attempt } from "../../sdk/typescript/worker/protocol.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const resultOf = (turn: number, mark = "x") => JSON.stringify(`${turn}${mark.repeat(4_000)}`);

/** One job, which stores a step and sleeps in each round, and its two workers. */
async function setup() {
  const node = await protocolNode();
  const { world, until, pass, submit, workerOf } = node;
  const [one, other] = ["one", "other"].map((id) => {
    const { worker, nextPoll, report } = workerOf(id);
    const kept = new KeptHistories(world.clock, 0);
    const poll = async ({ keeps = true } = {}) => {
      const header = keeps ? kept.beginPoll() : undefined;
      const request = new Request("http://localhost/work", {
        method: "POST",
        headers: { "content-type": "application/json", ...header && { "kept-histories": header } },
        body: JSON.stringify({ worker, poll: nextPoll() }),
      });
      const text = await until((async () => await (await world.gateway.fetch(request)).text())());
      const sent = only<Attempt>(JSON.parse(text).attempts);
      return { sent, chars: text.length, attempt: only(kept.complete([sent])) };
    };
    /** Checks the history of the rounds before `turn`. */
    const round = async (turn: number, { keeps = true, mark = "x", step = {} as Json } = {}) => {
      const polled = await poll({ keeps });
      const { attempt } = polled;
      const before = Array.from({ length: turn - 1 }, (_, at) => at + 1);
      assert.deepEqual(
        attempt.steps?.map(({ result }) => result) ?? [],
        before.map((turn) => resultOf(turn, mark)),
      );
      assert.deepEqual(
        attempt.waits?.ended.map(({ id, position }) => [id, position]) ?? [],
        before.map((turn) => [`sleep:${turn}:nap`, 2 * turn - 1]),
      );
      const result = resultOf(turn, mark);
      await report(attempt, { kind: "step", name: "load", turn, result, ...step }, {
        kind: "waiting",
        known: turn - 1,
        begin: [{ kind: "sleep", name: "nap", turn, delayMs: 500 }],
        awaited: [`sleep:${turn}:nap`],
      });
      await pass(500);
      return polled;
    };
    return { poll, round, report };
  });
  await submit({ id: "a", retry: { attempts: 3, backoff: "fixed", base: 100 } });
  return { ...node, one: one!, other: other! };
}

Deno.test("each of two workers gets the rounds that it has missed (worker.SH1)", async () => {
  const { one, other } = await setup();
  for (let turn = 1; turn <= 30; turn++) {
    const { chars } = await (turn % 3 === 0 ? other : one).round(turn);
    assert.ok(chars < 3 * 4_000 + 2_000, `${chars} characters in round ${turn}`);
  }
});

Deno.test("a worker that names no history gets everything", async () => {
  const { one } = await setup();
  for (let turn = 1; turn <= 4; turn++) {
    const { sent } = await one.round(turn, { keeps: false });
    assert.deepEqual([sent.kept, sent.steps?.length ?? 0], [undefined, turn - 1]);
  }
});

Deno.test("a kept step that has to run again is sent anew, also if another worker has had the job since (worker.SH1)", async () => {
  const { one, other, pass } = await setup();
  const error = { name: "Error", message: "no" };
  for (const turn of [1, 2, 3]) {
    await one.round(turn, { step: turn === 2 ? { error, retryable: true } : {} });
  }
  const { attempt } = await one.poll();
  await one.report(attempt, { kind: "failed", error, rerun: [["load", 2, 1]] });
  await pass(500);
  await other.report((await other.poll()).attempt, { kind: "postponed", delayMs: 500 });
  await pass(500);
  const again = await one.poll();
  assert.deepEqual(again.attempt.steps?.map(({ again }) => again), [undefined, true, undefined]);
  assert.deepEqual([again.sent.kept?.steps, again.sent.kept?.ended], [1, 3]);
});

Deno.test("a job with the id of a deleted one gets nothing of its history (worker.SH1)", async () => {
  const { one, other, ask, submit } = await setup();
  for (const turn of [1, 2, 3]) await one.round(turn);
  await ask("DELETE /job/a");
  await ask("POST /job/a/purge");
  await submit({ id: "a" });
  for (const turn of [1, 2, 3]) await other.round(turn, { mark: "y" });
  await one.round(4, { mark: "y" });
});

function attemptOf(jobId: string, step: Json = {}): Attempt {
  const steps = [{ name: "s", turn: 1, result: resultOf(1), ...step }];
  const waits = { ended: [], open: [], signals: 0 };
  return { jobId, keepAs: jobId, steps, waits } as unknown as Attempt;
}

Deno.test("a worker keeps its latest histories, within their number, size and age (worker.KH2)", () => {
  let nowMs = 0;
  const kept = new KeptHistories({ monotonicMs: () => nowMs }, 0);
  const ids = Array.from({ length: 2 * KEPT_MAX.histories }, (_, at) => `j${at}`);
  kept.complete(ids.map((id) => attemptOf(id)));
  assert.deepEqual(kept.beginPoll()?.split(" ").reverse(), ids.slice(KEPT_MAX.histories));
  nowMs += KEPT_MAX.ms;
  const result = "1".repeat(KEPT_MAX.chars * 0.4);
  kept.complete(["a", "b", "c"].map((id) => attemptOf(id, { result })));
  assert.equal(kept.beginPoll(), "c b");
  nowMs += KEPT_MAX.ms;
  assert.equal(kept.beginPoll(), undefined);
});
