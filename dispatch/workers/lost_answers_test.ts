import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { LostAnswers } from "./lost_answers.ts";

const LARGE = 5_000;

/**
 * One event a second. `wa-` is a large answer of the node a that the worker w has lost, `wa=` one that it has lost
 * together with the one before, and `wa.` a small one. `wa+` is a large one that it has got, and `wa*` a padded one.
 */
function after(events: string) {
  const answers = new LostAnswers();
  let nowMs = 0;
  events.split(" ").forEach(([workerId = "", node, sign = ""], poll) => {
    const fate = {
      workerId,
      poll,
      via: node as InstanceId,
      chars: sign === "." ? 30 : LARGE,
      isPadded: sign === "*",
      ageMs: sign === "=" ? 6_000 : 500,
      hasArrived: "+*".includes(sign),
    };
    if (answers.isNews(fate, nowMs += 1_000)) answers.note(fate, nowMs);
  });
  const isPadded = ([workerId = "", via]: string, laterMs = 0) =>
    answers.takeTest({ workerId, via: via as InstanceId }, nowMs + laterMs) === LARGE;
  return { countAtA: answers.countOf("a" as InstanceId), isPadded };
}

const countAtA = (events: string) => after(events).countAtA;

Deno.test("lost answers count against a node once the same worker has got a large one elsewhere", () => {
  assert.equal(countAtA("wa- wa-"), 0);
  assert.equal(countAtA("wa- wa- vb+"), 0);
  assert.equal(countAtA("wa- wb+ wa-"), 1);
  assert.equal(countAtA("wa- wb+ wa- wb*"), 2);
  assert.equal(countAtA("wa- va- wb+ vc+"), 2);
  assert.equal(countAtA("wa. wb+ wa. wb+"), 0);
});

Deno.test("a worker has a say only while most of its losses are large answers of one node (worker.LA1)", () => {
  assert.equal(countAtA("wa- wb- wc+"), 0);
  assert.equal(countAtA("wb. wa- wc+ wb- wa- wc+"), 0);
  assert.equal(countAtA("wb. wa- wc+ wa- wc+"), 2);
});

Deno.test("a large answer that arrives clears its node (worker.LA2)", () => {
  assert.equal(countAtA("wa- wb+ va* ua- ub+"), 1);
});

Deno.test("answers that were lost together count once (worker.LA4)", () => {
  assert.equal(countAtA("wa- va= ua= wb+ vb+ ub+"), 1);
});

Deno.test("only large jobs lead to padding, and only while it can show something (worker.LA5)", () => {
  const cases = [
    ["wb+", "wa", true],
    ["wb+", "wb", false],
    ["wb+", "va", false],
    ["wb*", "wa", false],
    ["wb.", "wa", false],
    ["wa-", "wb", true],
    ["wa-", "wa", false],
    ["wa-", "va", false],
    ["wa- wb-", "wc", false],
    ["wa- wb*", "va", true],
    ["wa- wb* va- vb*", "ua", false],
  ] as const;
  for (const [events, answer, expected] of cases) {
    assert.equal(after(events).isPadded(answer), expected, `${answer} after ${events}`);
  }
  const { isPadded } = after("wb+");
  assert.deepEqual([0, 1_000, 2_000, 10_000].map((ms) => isPadded("wa", ms)), [
    true,
    false,
    true,
    false,
  ]);
});
