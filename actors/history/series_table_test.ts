import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { Histogram } from "./histogram.ts";
import { RANGES, RECORD_CHARS_MAX } from "./ranges.ts";
import { OTHER, readSeries, SeriesTable } from "./series_table.ts";
import { encodeVarints, VarintReader } from "./varints.ts";

const SEEDED = { seed: 19, numRuns: 200 };
const durations = fc.array(fc.oneof(fc.nat(10), fc.nat(5_000), fc.nat()), { minLength: 1 });

function copied(from: Histogram, { into, width }: { into: Histogram; width: number }): Histogram {
  const out: number[] = [];
  from.write(out, width);
  const reader = new VarintReader(encodeVarints(out));
  into.read(reader, width);
  assert.ok(reader.done);
  return into;
}

Deno.test("varints are read as they were written, and need no escapes", async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.nat(2_000), fc.maxSafeNat())), (values) => {
      const text = encodeVarints(values);
      assert.equal(JSON.stringify(text), `"${text}"`);
      const reader = new VarintReader(text);
      assert.deepEqual(values.map(() => reader.next()), values);
      assert.throws(() => reader.next(), RangeError);
    }),
    SEEDED,
  );
});

Deno.test("histograms that are stored and added keep count, sum and ends, and quantiles within a bucket", async () => {
  const lists = fc.array(durations, { minLength: 1 });
  await fc.assert(
    fc.property(lists, fc.constantFrom(1, 2, 4, 8), (lists, width) => {
      const sum = new Histogram();
      for (const [at, list] of lists.entries()) {
        const one = new Histogram();
        for (const ms of list) one.observe(ms);
        sum.add(copied(one, { into: new Histogram(), width: at % 2 === 0 ? width : 1 }));
      }
      const read = copied(sum, { into: new Histogram(), width });
      const all = lists.flat().sort((a, b) => a - b);
      assert.deepEqual(
        [read.count, read.sumMs, read.minMs, read.maxMs],
        [all.length, all.reduce((a, b) => a + b), all[0], all.at(-1)],
      );
      for (const share of [0.5, 0.95, 0.99]) {
        const exact = all[Math.ceil(share * all.length) - 1]!;
        const doublings = Math.abs(Math.log2((read.quantile(share) + 1) / (exact + 1)));
        assert.ok(doublings <= width / 4, `${read.quantile(share)} for ${exact}`);
      }
    }),
    SEEDED,
  );
});

Deno.test("a table of any number of names fits in a record and loses no count (history.H1)", () => {
  const records = Object.values(RANGES).reduce((sum, { steps }) => sum + steps + 1, 0);
  assert.ok(records * RECORD_CHARS_MAX < 18_400_000);
  for (const queues of [3, 11_000]) {
    const table = new SeriesTable();
    table.of("q0", "busy").completed = 1_000;
    for (let n = 0; n < 11_000; n++) table.of(`q${n % queues}`, `${n}`.padEnd(99, "x")).completed++;
    const text = table.encode();
    assert.ok(text.length <= RECORD_CHARS_MAX);
    const seen = { all: 0, busy: 0, keepsQueues: true };
    readSeries(text, ({ queue, name, stats }) => {
      seen.all += stats.completed;
      if (name === "busy") seen.busy += stats.completed;
      if (queue === OTHER) seen.keepsQueues = false;
    });
    assert.deepEqual(seen, { all: 12_000, busy: 1_000, keepsQueues: queues === 3 });
  }
});

Deno.test("readSeries() reads any text, or says that it is corrupt", async () => {
  const read = (numbers: string) =>
    readSeries(JSON.stringify({ width: 1, names: Array(64).fill("a"), numbers }), () => {});
  assert.throws(() => read("###"), { code: "corrupt" });
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(..."##$%Az~"), size: "medium" }), (numbers) => {
      try {
        read(numbers);
      } catch (error) {
        assert.equal((error as { code: string }).code, "corrupt");
      }
    }),
    SEEDED,
  );
});
