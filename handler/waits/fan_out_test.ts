import assert from "node:assert/strict";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { fanOutOf } from "./fan_out.ts";

/** What is read and given to the handler, when children with results of this size have ended in this order. */
async function eventsOf(order: readonly number[], chars: number): Promise<string> {
  const events: string[] = [];
  const children = fanOutOf({ batch: "b", total: order.length, failed: 0 }, {
    parse: Number,
    ask(request) {
      assert.ok(request.kind === "outcomes");
      const index = order[request.after]!;
      events.push(`read ${index}`);
      const result = String(index).padEnd(chars);
      return Promise.resolve({ outcomes: [{ index, jobId: "j", state: "completed", result }] });
    },
  });
  for await (const one of children) events.push(`got ${one.state === "completed" && one.result}`);
  return events.join(", ");
}

Deno.test("a page of small outcomes is read whole, and sorted", async () => {
  assert.equal(await eventsOf([0, 2, 1], 10), "read 0, read 2, read 1, got 0, got 1, got 2");
});

Deno.test("large outcomes are read when their turn comes, and early ones are read again", async () => {
  assert.equal(await eventsOf([0, 1], VALUE_BYTES_MAX), "read 0, got 0, read 1, got 1");
  assert.equal(
    await eventsOf([3, 2, 1, 0], VALUE_BYTES_MAX),
    "read 3, read 2, read 1, read 0, got 0, read 1, got 1, read 2, got 2, got 3",
  );
});
