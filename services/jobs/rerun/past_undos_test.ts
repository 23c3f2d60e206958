import assert from "node:assert/strict";
import type { Submission } from "../../../actors/job/submitting/submission.ts";
import { jobIn, NOW_MS } from "../../../actors/job/testing/samples.ts";
import type { EndedWait } from "../../../actors/job/waits/state.ts";
import { actorId } from "../../../runtime/ids.ts";
import { readPastUndos } from "./past_undos.ts";

Deno.test("a completed job gets back the undos of its calls, except of those that failed", async () => {
  const undo = { job: { name: "cancel-booking" } } as Submission;
  const call = { kind: "call", turn: 1, sinceMs: NOW_MS, endedAtMs: NOW_MS, undo } as const;
  const calls: EndedWait[] = [
    { ...call, number: 1, name: "flight", result: "1" },
    { ...call, number: 2, name: "hotel", error: { name: "Error", message: "no rooms" } },
    { ...call, number: 3, name: "hostel", result: "2" },
  ];
  const undos = await readPastUndos({ journal: () => Promise.resolve([]) }, {
    id: actorId("trip"),
    job: jobIn("completed"),
    lines: calls.map((wait) => ({ wait })),
  });
  assert.deepEqual(undos.map(({ name }) => name), ["flight", "hostel"]);
});
