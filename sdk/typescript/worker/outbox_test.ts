import assert from "node:assert/strict";
import { type LaneName, Outbox } from "./outbox.ts";

const OK = { verdict: "ok" } as const;

/** An outbox with a checkpoint of each of these lengths, and the verdicts that they get by their `seq`. */
function outboxWith(lengths: readonly number[]) {
  const outbox = new Outbox(() => {});
  const sender = { token: "t", forgotten: false };
  const verdicts: string[] = [];
  const add = (length: number, at: number) =>
    outbox.add(
      sender,
      { kind: "checkpoint", value: "é".repeat(length) },
      ({ verdict }) => verdicts.push(`${at + 1} ${verdict}`),
    );
  lengths.forEach(add);
  const take = (lane?: LaneName) =>
    (JSON.parse(outbox.take(lane) ?? "[]") as { seq: number }[]).map(({ seq }) => seq);
  return { outbox, sender, verdicts, add, take };
}

Deno.test("one batch is under way at a time, and a repeated report holds up only its own attempt", () => {
  const { outbox, verdicts, add, take } = outboxWith([1, 1]);
  assert.deepEqual(take(), [1, 2]);
  add(1, 2);
  assert.deepEqual(take(), []);
  assert.equal(outbox.settle([OK, { verdict: "retry" }]), true);
  outbox.add({ token: "other", forgotten: false }, { kind: "checkpoint", value: "1" }, () => {});
  assert.deepEqual([take("repeats"), take()], [[2], [4]]);
  assert.equal(outbox.settle([OK]), false);
  outbox.settle([], "repeats");
  assert.deepEqual([take(), take("repeats")], [[], [2]]);
  outbox.settle([OK], "repeats");
  assert.deepEqual(take(), [3]);
  outbox.settle([OK]);
  assert.deepEqual(verdicts, ["1 ok", "2 ok", "3 ok"]);
});

Deno.test("a batch has at most 1,000 reports, and stays under a mebibyte", () => {
  assert.equal(outboxWith(Array(1_500).fill(1)).take().length, 1_000);
  assert.deepEqual(outboxWith([190_000, 190_000, 190_000]).take(), [1, 2]);
});

Deno.test("a batch that is too large is split, and only the report that can't fit is refused", () => {
  const { outbox, verdicts, take } = outboxWith([10, 5_000, 10]);
  for (let batch = take(); batch.length > 0; batch = take()) {
    if (batch.includes(2)) outbox.settleTooLarge();
    else outbox.settle(batch.map(() => OK));
  }
  assert.deepEqual(verdicts, ["1 ok", "2 refused", "3 ok"]);
});

Deno.test("the reports of a forgotten attempt are not sent", () => {
  const { sender, verdicts, take } = outboxWith([1]);
  sender.forgotten = true;
  assert.deepEqual([take(), verdicts], [[], ["1 stale"]]);
});

Deno.test("a report that is larger than any request is refused without being sent", () => {
  const { verdicts, take } = outboxWith([10, 4_000_000, 10]);
  assert.deepEqual([take(), verdicts], [[1, 3], ["2 refused"]]);
});
