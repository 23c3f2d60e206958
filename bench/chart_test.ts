import assert from "node:assert/strict";
import { drawChart } from "./chart.ts";

Deno.test("all bars of a chart have one scale from zero, and a program that didn't run has none", () => {
  const svg = drawChart({
    title: "Jobs a second",
    programs: ["worker", "peer"],
    cases: [{ name: "bulk", rates: [2_000, 4_000] }, { name: "due", rates: [undefined, 1_000] }],
  });
  const bars = svg.matchAll(/>(\w+)<\/text>\n<rect x.* width="(\d+)".*\n.*>(.+)<\/text>/g);
  assert.deepEqual(Array.from(bars, (bar) => bar.slice(1).join(" ")), [
    "worker 210 2,000",
    "peer 420 4,000",
    "peer 105 1,000",
  ]);
});
