import assert from "node:assert/strict";
import { type ContestRuns, rowsOf } from "./report.ts";

const targets = { orrery: { most: 50_000 }, bullmq: { least: 1.5 } };
const rows = (runs: ContestRuns) =>
  rowsOf({ figures: [{ key: "rate", title: "bulk", targets }] }, runs);
/** Five runs, the fewest for a decision: missing values repeat the last one. */
const runs = (...values: number[]) =>
  Array.from({ length: 5 }, (_, at) => ({ rate: values[at] ?? values.at(-1) ?? NaN, cpuUs: at }));
const orrery = runs(40_000, 30_000, 36_000);

Deno.test("rowsOf() shows every side with its processor time, the pairwise ratios and the verdict", () => {
  assert.deepEqual(rows({ "bee-queue": orrery, bullmq: runs(20_000, 15_000, 20_000), orrery }), [
    "| bulk | Orrery | 36.0k (30.0k–40.0k) | 2 |  | ≤ 50000: reached |",
    "|  | BullMQ | 20.0k (15.0k–20.0k) | 2 | 1.80 (1.80–2) | ≥ 1.5: reached |",
    "|  | bee-queue | 36.0k (30.0k–40.0k) | 2 | 1 (1–1) |  |",
  ]);
  assert.match(rows({ orrery, bullmq: runs(20_000, 15_000, 30_000) })[1]!, /undecided \|$/);
  assert.match(rows({ orrery, bullmq: runs(40_000, 30_000, 30_000) })[1]!, /missed \|$/);
});

Deno.test("rowsOf() is undecided with fewer than five pairs", () => {
  assert.match(rows({ orrery: orrery.slice(1), bullmq: runs(10).slice(1) })[1]!, /undecided \|$/);
});

Deno.test("rowsOf() is undecided when Orrery did not run", () => {
  assert.deepEqual(rows({ bullmq: runs(123) }), [
    "| bulk | BullMQ | 123 (123–123) | 2 | – | ≥ 1.5: undecided |",
  ]);
});
