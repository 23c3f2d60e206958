import assert from "node:assert/strict";
import type { Clock } from "../clock.ts";
import { bytesOf, bytesOfDraft } from "../store/batch.ts";
import { linkCheckOf } from "../store/link_check.ts";
import type { Snapshot } from "../snapshot.ts";
import { settle } from "../testing/virtual_clock.ts";
import { RESEND_MS } from "./packet_loss.ts";
import { SizedCalls } from "./sized_calls_driver.ts";

Deno.test("each late call tells its own sizes, also when calls overlap and end out of order", async () => {
  let nowMs = 0;
  const heard: unknown[] = [];
  const calls = new SizedCalls({
    clock: { monotonicMs: () => nowMs } as Clock,
    late: (sizes) => heard.push(sizes),
    failed: (error) => heard.push(error),
  });
  const write = linkCheckOf(4).find((one) => one.kind === "append")!;
  const actor = { head: "head", body: "a body" } as Snapshot;
  const commit = Promise.withResolvers(), load = Promise.withResolvers();
  await calls.watch(Promise.resolve([]), [write]);
  calls.watch(load.promise);
  calls.watch(commit.promise, [write, write]);
  nowMs = RESEND_MS;
  await calls.watch(Promise.resolve([actor]));
  assert.deepEqual(heard, []);
  commit.reject("no answer");
  load.resolve([undefined, actor]);
  await settle();
  assert.deepEqual(heard, [[bytesOf(write), bytesOf(write)], "no answer", [
    0,
    bytesOfDraft(actor),
  ]]);
});
