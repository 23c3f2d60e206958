import assert from "node:assert/strict";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { isPostponed } from "../../actors/job/attempt/postponement.ts";
import { createPostpone } from "./postpone.ts";

function call(
  when: unknown,
  fallback?: string,
): { readonly noted: AttemptOutcome; readonly thrown: Error } {
  const notes: AttemptOutcome[] = [];
  const postpone = createPostpone({
    endWith: (outcome) => notes.push(outcome),
    warnOfUnit() {},
    coolDown: () => true,
  });
  try {
    postpone(when as never, { fallback });
  } catch (error) {
    return { noted: notes[0] ?? assert.fail("nothing was noted"), thrown: error as Error };
  }
  return assert.fail("it returned");
}

function momentOf(when: unknown, fallback?: string): number {
  const { noted, thrown } = call(when, fallback);
  assert.ok(isPostponed(noted), thrown.message);
  assert.equal(thrown.name, "Postponed");
  return noted.kind === "interrupted" ? noted.postponedToMs ?? NaN : NaN;
}

Deno.test("ctx.postpone() takes spans, Retry-After headers, dates and moments, and throws", () => {
  const spans = [
    [4_999.5, 5_000],
    [-5_000, 0],
    ["2h", 7_200_000],
    ["PT30S", 30_000],
    ["5", 5_000],
    [new Date(0), 0],
    [" 2.5", 2_500],
    ["Sun, 06 Nov 1994 08:49:37 GMT", 0],
  ] as const;
  for (const [when, ms] of spans) {
    const beforeMs = Date.now();
    const atMs = momentOf(when);
    assert.ok(atMs >= beforeMs + ms && atMs <= Date.now() + ms, String(when));
  }
  const date = new Date(Date.now() + 86_400_000).toUTCString();
  assert.equal(momentOf(date), Date.parse(date));
  const at = "2027-01-01T02:00:00+01:00";
  assert.equal(momentOf(at), Date.parse(at));
  assert.equal(momentOf(new Date(at)), Date.parse(at));
});

Deno.test("ctx.postpone() fails the attempt for an invalid time, including a time in ms", () => {
  const wrong = [
    "tomorrow",
    "-5",
    "",
    "999999999",
    -Infinity,
    NaN,
    null,
    undefined,
    new Date(NaN),
    {},
    Date.now(),
  ];
  for (const when of wrong) {
    const { noted, thrown } = call(when);
    assert.ok(noted.kind === "error" && !noted.retryable, String(when));
    assert.match(thrown.message, /^ctx.postpone takes a duration/);
    assert.equal(noted.error.message, thrown.message);
  }
});

Deno.test("ctx.postpone() uses its fallback for a time that is missing, invalid or not in the future", () => {
  const invalid = [null, "", "soon", "-1", "5, 5", "999999999", "Fri, 31 Dec 9999 23:59:59 GMT"];
  for (
    const when of [...invalid, "0", "Sun, 06 Nov 1994 08:49:37 GMT", "2001-01-01T00:00:00Z", "5"]
  ) {
    const [beforeMs, ms] = [Date.now(), when === "5" ? 5_000 : 3_600_000];
    const atMs = momentOf(when, "1h");
    assert.ok(atMs >= beforeMs + ms && atMs <= Date.now() + ms, String(when));
  }
  assert.equal(call("soon", "later").noted.kind, "error");
});

Deno.test("ctx.postpone() takes the fallback for a time that has passed", () => {
  for (const when of [0, "0", new Date(Date.now() - 5), "Sun, 06 Nov 1994 08:49:37 GMT"]) {
    assert.ok(momentOf(when, "1h") > Date.now(), String(when));
  }
});
