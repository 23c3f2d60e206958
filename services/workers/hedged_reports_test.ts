import assert from "node:assert/strict";
import type { LocalVerdict } from "../../dispatch/workers/lease_driver.ts";
import type { Report } from "../../dispatch/workers/protocol.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { HedgedReports } from "./hedged_reports.ts";

const LOG: Report = { kind: "log", token: "t", lines: ["a"] };
const END: Report = { kind: "end", token: "t", outcome: { kind: "ok", result: "null" } };

function setup() {
  const clock = new VirtualClock();
  const hedged = new HedgedReports(clock);
  const calls: PromiseWithResolvers<LocalVerdict[]>[] = [];
  const ask = () => calls[calls.push(Promise.withResolvers()) - 1]!.promise;
  return { clock, calls, send: (...reports: Report[]) => hedged.send(reports, ask) };
}

Deno.test("reports are copied every second until one call is answered", async () => {
  const { clock, calls, send } = setup();
  const verdicts = send({ ...LOG, seq: 1 }, END);
  await clock.pass(2_500);
  calls[1]!.reject(new Error("lost"));
  calls[2]!.resolve([null, null]);
  assert.deepEqual(await verdicts, [null, null]);
  await clock.pass(5_000);
  assert.equal(calls.length, 3);
});

Deno.test("reports that could be applied twice are sent once, however long the store takes (workers.HR1)", async () => {
  const { clock, calls, send } = setup();
  void send(LOG, END);
  await clock.pass(4_000);
  assert.equal(calls.length, 1);
});

Deno.test("large reports that wait for the store are copied one at a time (workers.HR2)", async () => {
  const { clock, calls, send } = setup();
  for (let seq = 0; seq < 5; seq++) void send({ ...LOG, seq, lines: ["x".repeat(700_000)] });
  await clock.pass(3_500);
  assert.equal(calls.length, 5 + 1);
  calls[5]!.reject(new Error("lost"));
  await clock.pass(1_000);
  assert.equal(calls.length, 5 + 2);
});
