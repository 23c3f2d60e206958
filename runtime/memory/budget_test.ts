import assert from "node:assert/strict";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { type Claim, type ClaimKind, MemoryBudget, WAITING_MAX } from "./budget.ts";

function setup() {
  const clock = new VirtualClock();
  const budget = new MemoryBudget(clock, 800);
  /** As many claims of this size as the owner gets. */
  const fill = (owner: string, bytes: number, kind: ClaimKind = "bodies") => {
    const claims: Claim[] = [];
    for (;;) {
      const claim = budget.claim(owner, kind);
      if (!claim.resize(bytes)) return claims;
      claims.push(claim);
    }
  };
  return { clock, budget, fill };
}

Deno.test("each owner leaves as much free as it holds (runtime.MB1)", () => {
  const { fill } = setup();
  assert.deepEqual(["a", "b", "c"].map((owner) => fill(owner, 10).length), [40, 20, 10]);
});

Deno.test("an owner that has its share still gets one claim of each other kind (runtime.MB2)", () => {
  const { fill } = setup();
  fill("a", 10);
  assert.deepEqual([fill("a", 50, "reports").length, fill("a", 50, "answers").length], [1, 1]);
});

Deno.test("a claim beyond the budget is granted alone, and leaves room for others (runtime.MB3)", () => {
  const { budget, fill } = setup();
  const huge = fill("a", 5_000);
  assert.deepEqual([huge.length, fill("a", 1).length, budget.heldFor("bodies")], [1, 0, 5_000]);
  const others = fill("b", 10);
  assert.equal(others.length, 20);
  for (const claim of [...huge, ...others]) claim.release();
  assert.equal(fill("a", 10).length, 40);
});

Deno.test("claims wait in turn and for a limited time, and only so many", async () => {
  const { clock, budget, fill } = setup();
  const [held] = fill("a", 100);
  const wait = (owner: string) => budget.claim(owner, "bodies").wait(100, 1_000);
  const [first, ...rest] = Array.from({ length: WAITING_MAX.owner }, () => wait("a"));
  assert.equal(wait("a"), false);
  held!.release();
  assert.equal(await first, true);
  assert.equal(wait("b"), true);
  clock.advance(1_000);
  assert.deepEqual(new Set(await Promise.all(rest)), new Set([false]));
  assert.equal(budget.waiting, 0);
});

Deno.test("histories of any number of owners leave room for the largest request (runtime.MB4)", () => {
  const budget = new MemoryBudget(new VirtualClock(), 6_400);
  for (const size of [5_000, 500, 50, 1]) {
    for (let owner = 0; owner < 100; owner++) {
      for (let job = 0; job < 10; job++) budget.claim(`jobs ${owner}`, "histories").resize(size);
    }
  }
  assert.ok(budget.heldFor("histories") > 3_200);
  assert.ok(budget.claim("operator", "answers").resize(6_400));
});

Deno.test("claims that grow don't wait for each other: one goes ahead at a time (runtime.MB6)", async () => {
  const { budget, fill } = setup();
  const [first, second, third] = fill("a", 40, "documents") as [Claim, Claim, Claim];
  const empty = budget.claim("a", "documents");
  assert.equal(empty.grow(60, 0), false);
  assert.deepEqual([first.grow(60, 1_000), first.grow(10, 1_000)], [true, true]);
  const waiting = [second, third].map((claim) => claim.grow(60, 1_000));
  assert.deepEqual([budget.waiting, second.bytes], [2, 40]);
  third.release();
  first.release();
  assert.deepEqual(await Promise.all(waiting), [true, false]);
  assert.deepEqual([second.bytes, third.bytes, budget.waiting], [100, 0, 0]);
});
