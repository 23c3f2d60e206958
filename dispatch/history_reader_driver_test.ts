import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeStep } from "../actors/job/attempt/step_journal.ts";
import { NO_WAITS, summaryOf } from "../actors/job/waits/state.ts";
import { Fault } from "../runtime/fault.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import { MemoryBudget } from "../runtime/memory/budget.ts";
import { IDLE_MS, SpareCache } from "../runtime/memory/spare_cache_driver.ts";
import type { JournalLine, JournalQuery } from "../runtime/store/port.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import type { DecodedLine } from "./history.ts";
import { historyCacheIn } from "./history_cache_driver.ts";
import { HistoryReader, type HistorySource } from "./history_reader_driver.ts";

const MIB = 2 ** 20;

/** A reader on a store in which all jobs have the same journal. */
function setup(budgetBytes = 64 * MIB) {
  const clock = new VirtualClock();
  const memory = new MemoryBudget(clock, budgetBytes);
  const store = { lines: [] as JournalLine[], linesRead: 0, duringRead: () => {} };
  const journal = async ({ after, limit, bytesMax = Infinity }: JournalQuery) => {
    await Promise.resolve();
    store.duringRead();
    let bytes = 0;
    const piece = store.lines.filter(({ n }) => n > after).slice(0, limit)
      .filter(({ text }) => (bytes += text.length) - text.length < bytesMax);
    store.linesRead += piece.length;
    return piece;
  };
  const reader = new HistoryReader({ journal }, historyCacheIn(new SpareCache(clock, memory)));
  let [atMs, attempts] = [0, 0];
  const append = (chars = 1) => {
    const text = encodeStep({ name: "s", result: `"${"x".repeat(chars)}"`, atMs: ++atMs });
    store.lines.push({ n: (store.lines.at(-1)?.n ?? 0) + 1, text });
    store.lines = store.lines.slice(-JOURNAL_LINES_MAX);
  };
  const attemptOf = (historyId?: string): HistorySource => ({
    key: { jobId: "job", token: `t${++attempts}` },
    waitSummary: { ...summaryOf(NO_WAITS), historyId },
  });
  const read = async (source = attemptOf("h")) => {
    const lines: DecodedLine[] = [];
    await reader.read(source, {
      isWanted: () => true,
      add: (piece) => void lines.push(...piece),
      unreadable: (error) => assert.ifError(error),
    });
    return lines;
  };
  const assertStored = (lines: readonly DecodedLine[]) =>
    assert.deepEqual(lines.map(({ n, text }) => ({ n, text })), store.lines);
  /** How many lines the store returns for a right history. */
  const costOf = async (reading: () => Promise<readonly DecodedLine[]>) => {
    const before = store.linesRead;
    assertStored(await reading());
    return store.linesRead - before;
  };
  return { clock, memory, store, reader, append, attemptOf, read, assertStored, costOf };
}

Deno.test("a line is decoded once, and only the last one is read again", async () => {
  const { reader, append, attemptOf, read, costOf } = setup();
  for (let at = 0; at < 400; at++) append(4_096);
  const first = await read();
  append();
  const attempt = attemptOf("h");
  assert.equal(await costOf(() => read(attempt)), 2);
  assert.equal(await costOf(() => reader.readWhole(attempt)), 0);
  assert.equal((await reader.readWhole(attempt))[0], first[0]);
  append();
  assert.equal(await costOf(() => reader.readWhole(attemptOf("h"))), 2, "started on another node");
});

Deno.test("a history without an id is shared by no two attempts (dispatch.HR3)", async () => {
  const { reader, append, attemptOf, read, costOf } = setup();
  for (let at = 0; at < 5; at++) append();
  const attempt = attemptOf();
  await read(attempt);
  assert.equal(await costOf(() => reader.readWhole(attempt)), 0);
  assert.equal(await costOf(() => read(attemptOf())), 5);
});

Deno.test("a journal that has lost its first line is read as it is (dispatch.HC1)", async () => {
  const { memory, append, read, assertStored } = setup();
  for (let at = 0; at < JOURNAL_LINES_MAX; at++) append();
  await read();
  append();
  assertStored(await read());
  assert.equal(memory.cachedBytes, 0);
});

Deno.test("the least recently used history makes room for others, and all do for claims (runtime.SP1, runtime.MB5)", async () => {
  const { memory, append, attemptOf, read, costOf } = setup(MIB);
  for (let at = 0; at < 10; at++) append(10_000);
  const costs = [];
  for (const id of "abacab") costs.push(await costOf(() => read(attemptOf(id))));
  assert.deepEqual(costs, [10, 10, 1, 10, 1, 10]);
  const claim = memory.claim("key", "bodies");
  assert.ok(claim.resize(MIB / 2));
  assert.ok(memory.cachedBytes > 0 && memory.cachedBytes <= MIB / 8);
  claim.force(MIB);
  assert.equal(memory.cachedBytes, 0);
});

Deno.test("a history that nobody reads leaves, and no timer stays (runtime.SP1)", async () => {
  const { clock, memory, append, attemptOf, read } = setup();
  append();
  await read(attemptOf("idle"));
  const bytes = memory.cachedBytes;
  for (let at = 0; at < 4; at++) {
    await read(attemptOf("busy"));
    await clock.pass(IDLE_MS / 2);
  }
  assert.equal(memory.cachedBytes, bytes);
  await clock.pass(2 * IDLE_MS);
  assert.deepEqual([memory.cachedBytes, clock.timers], [0, 0]);
});

Deno.test("whatever happens to the store and the budget, an attempt gets the stored lines (dispatch.HR3)", async () => {
  const event = fc.constantFrom(
    ...["small", "small", "large", "lost", "replaced", "read", "whole", "both"] as const,
    ...["fails", "squeezed"] as const,
  );
  const property = fc.asyncProperty(fc.array(event, { size: "medium" }), async (events) => {
    const { memory, store, reader, append, attemptOf, read, assertStored } = setup(4 * MIB);
    let id = "h";
    for (const event of events) {
      const attempt = attemptOf(id);
      store.duringRead = () => {};
      if (event === "small" || event === "large") append(event === "small" ? 1 : 150_000);
      else if (event === "lost") store.lines.splice(-2);
      else if (event === "replaced") {
        // Only the id tells: the last line is the same.
        id = attempt.key.token;
        store.lines = store.lines.map((line, at, { length }) =>
          at + 1 < length ? { ...line, text: line.text.replace('"s', '"ss') } : line
        );
      } else if (event === "whole") assertStored(await reader.readWhole(attempt));
      else if (event === "both") {
        const readings = [read(attempt), reader.readWhole(attemptOf(id)), read(attemptOf(id))];
        (await Promise.all(readings)).forEach(assertStored);
      } else if (event === "fails") {
        let reads = 0;
        store.duringRead = () => {
          if (++reads > 1) throw new Fault("store.journal", "timeout", { message: "injected" });
        };
        await read(attempt).then(assertStored, (error) => assert.ok(error instanceof Fault));
      } else {
        const claim = memory.claim("key", "bodies");
        if (event === "squeezed") store.duringRead = () => (claim.force(4 * MIB), claim.release());
        assertStored(await read(attempt));
        assertStored(await reader.readWhole(attempt));
      }
      assert.ok(memory.cachedBytes <= MIB);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
