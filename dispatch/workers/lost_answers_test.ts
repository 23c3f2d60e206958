import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { LostAnswers } from "./lost_answers.ts";

/** `wa-` is an answer of the node a that the worker w has lost, and `wa+` a large one that it has got. */
function countAtA(events: string): number {
  const answers = new LostAnswers();
  events.split(" ").forEach(([workerId = "", node, sign], poll) => {
    const fate = { workerId, poll, via: node as InstanceId, hasArrived: sign === "+" };
    if (answers.isNews(fate)) answers.note(fate, poll);
  });
  return answers.countOf("a" as InstanceId);
}

Deno.test("lost answers count against a node once the same worker has got a large one elsewhere", () => {
  assert.equal(countAtA("wa- wa-"), 0);
  assert.equal(countAtA("wa- wa- vb+"), 0);
  assert.equal(countAtA("wa- wb+ wa-"), 2);
  assert.equal(countAtA("wa- va- wb+ vc+"), 2);
});

Deno.test("a worker that loses the answers of several nodes has no say (worker.LA1)", () => {
  assert.equal(countAtA("wb- wa- wc+ wa- wa-"), 0);
  assert.equal(countAtA("wa- wc+ wb- wa-"), 0);
});

Deno.test("a large answer that arrives clears its node (worker.LA2)", () => {
  assert.equal(countAtA("wa- wb+ va+ wa- wb+"), 1);
});
