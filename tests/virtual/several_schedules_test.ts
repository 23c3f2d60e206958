/** A worker's handler declares a list of schedules. */
import assert from "node:assert/strict";
import { type Json, protocolNode } from "../support/protocol_node.ts";

const declaring = (...schedule: unknown[]) => ({ handlers: [{ name: "greet", schedule }] });

Deno.test("each schedule of a list is applied, changed and dropped by itself", async () => {
  const { ask, pass, workerOf } = await protocolNode();
  const shown = async () =>
    (await ask<{ schedules: (Json & { job: Json })[] }>("GET /schedules")).schedules
      .map(({ id, job, orphaned }) => `${id} ${job.payload} ${orphaned}`).sort();
  const hourly = (id: string, payload: number) => ({ id, every: "1h", payload });
  const waiting = { ...hourly("c", 0), exclude: { calendars: ["missing"] } };
  await workerOf("old", declaring(waiting, hourly("a", 1), hourly("b", 2))).poll();
  assert.deepEqual(await shown(), ["a 1 false", "b 2 false"]);
  await workerOf("new", { ...declaring(hourly("b", 3)), leaseMs: 3_600_000 }).poll();
  await pass(30_000);
  assert.deepEqual(await shown(), ["a 1 true", "b 3 false"]);
});

Deno.test("a wrong schedule in a list is refused with its place", async () => {
  const { send, until } = await protocolNode();
  for (const wrong of [{ every: "2h" }, { id: "b", cron: "never" }, null, []]) {
    const worker = { id: "one", ...declaring({ every: "1h" }, wrong) };
    const { status, body } = await until(send("POST /work", { worker }));
    assert.equal(status, 400);
    assert.match(JSON.stringify(body), /schedule\[1\]/);
  }
});
