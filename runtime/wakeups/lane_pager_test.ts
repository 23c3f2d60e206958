import assert from "node:assert/strict";
import { LanePager } from "./lane_pager.ts";

/** The pages that are read until nothing more is wanted; lanes with keys have `pages` of them. */
function readAll(rounds: LanePager, pages: number): (string | null)[] {
  const read: (string | null)[] = [];
  for (let page = rounds.next(); page; page = rounds.next()) {
    assert.equal(rounds.next(), undefined, "one at a time (wakeups.LR1)");
    read.push(page.after);
    const number = page.after === null ? 0 : Number(page.after);
    rounds.read({ after: page.after, next: number < pages ? String(number + 1) : null });
  }
  return read;
}

Deno.test("next() goes through all pages at the start, and when all are wanted", () => {
  const rounds = new LanePager();
  assert.deepEqual(readAll(rounds, 3), [null, "1", "2", "3"]);
  rounds.wantAll();
  assert.deepEqual(readAll(rounds, 3), [null, "1", "2", "3"]);
});

Deno.test("next() reads the lanes without keys and one page of the others, in turn", () => {
  const rounds = new LanePager();
  readAll(rounds, 2);
  const read: (string | null)[][] = [];
  for (let rescan = 0; rescan < 3; rescan++) {
    rounds.wantSome();
    read.push(readAll(rounds, 2));
  }
  assert.deepEqual(read, [[null, "1"], [null, "2"], [null, "1"]]);
  assert.ok(rounds.hasKeys);
});

Deno.test("next() reads no pages when no lane has a key", () => {
  const rounds = new LanePager();
  assert.deepEqual(readAll(rounds, 0), [null]);
  assert.ok(!rounds.hasKeys);
  assert.equal(rounds.next(), undefined);
});

Deno.test("a round requested during another starts from the beginning (wakeups.LR2)", () => {
  const rounds = new LanePager();
  rounds.next();
  rounds.read({ after: null, next: "1" });
  assert.equal(rounds.next()?.after, "1");
  rounds.wantAll();
  rounds.read({ after: "1", next: "2" });
  assert.deepEqual(readAll(rounds, 2), [null, "1", "2"]);
});

Deno.test("a page that could not be read is read again", () => {
  const rounds = new LanePager();
  const first = rounds.next()!;
  rounds.failed(first);
  assert.deepEqual(rounds.next(), first);
  rounds.read({ after: null, next: "1" });
  const page = rounds.next()!;
  rounds.failed(page);
  assert.deepEqual(rounds.next(), page);
});

Deno.test("an answer without keys doesn't end a round that was requested after its read (wakeups.LR2)", () => {
  const rounds = new LanePager();
  rounds.next();
  rounds.wantAll();
  rounds.read({ after: null, next: null });
  assert.deepEqual(readAll(rounds, 2), [null, "1", "2"]);
});
