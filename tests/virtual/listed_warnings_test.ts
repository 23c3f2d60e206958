/** What a node does with the replay warnings that a worker sends. */
import assert from "node:assert/strict";
import { only, protocolNode } from "../support/protocol_node.ts";

const [FIRST, SECOND] = ["ReplayWarning: first", "ReplayWarning: second"];

Deno.test("a replay warning is in its job's log once, and listed for a day after it was last sent", async () => {
  const { world, ask, submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  const attempt = async (lines: string[], end: Record<string, unknown>) =>
    worker.report(only(await worker.poll(1, 5_000)), { kind: "log", lines }, end);
  const logOf = async (id: string) =>
    (await ask<{ lines: { text: string }[] }>(`GET /job/${id}/logs`)).lines
      .map(({ text }) => text.slice(text.indexOf(" ") + 1));
  const listed = async () =>
    (await ask<{ replayWarnings: Record<string, string>[] }>("GET /handlers")).replayWarnings
      .map(({ handler, queue, text, jobId }) => [handler, queue, text, jobId]);
  const passHours = (hours: number) => world.clock.skipTo(world.clock.wallMs() + hours * 3_600_000);
  const failed = { kind: "failed", error: { name: "Error", message: "-" }, retryable: true };
  const completed = { kind: "completed", result: "null" };

  await submit({
    id: "a",
    queue: "shop",
    concurrencyKey: "ann",
    retry: { attempts: 3, base: "1ms" },
  });
  await attempt(["begun", FIRST], failed);
  await attempt([FIRST], failed);
  await attempt(["begun", FIRST, SECOND, `no ${FIRST}`], completed);
  assert.deepEqual(await logOf("a"), ["begun", FIRST, "begun", SECOND, `no ${FIRST}`]);

  passHours(23);
  await submit({ id: "b", queue: "shop" });
  await attempt([FIRST], completed);
  assert.deepEqual(await logOf("b"), [FIRST]);
  const latest = ["greet", "shop", "first", "b"];
  assert.deepEqual(await listed(), [latest, ["greet", "shop", "second", "a"]]);
  passHours(2);
  assert.deepEqual(await listed(), [latest]);
  passHours(23);
  assert.deepEqual(await listed(), []);
});
