/**
 * `deno task bullmq`: judges many seeds. tests/README.md has the options.
 * @module
 */
import process from "node:process";
import { parseArgs } from "node:util";
import { judgeSeeds } from "./seeds.ts";

const { values } = parseArgs({
  options: {
    "seed": { type: "string", default: "1" },
    "seeds": { type: "string", default: "1" },
    "at-once": { type: "string", default: "25" },
    "patience": { type: "string", default: "60" },
    "steps": { type: "boolean" },
  },
});
process.emitWarning = () => {};
const seeds = Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.seed) + at);
const findings = await judgeSeeds({
  seeds,
  atOnce: Number(values["at-once"]),
  patienceMs: Number(values.patience) * 1_000,
  onJudged(seed, findings) {
    if (seed % 100 === 0) console.log(`at seed ${seed} after ${Math.round(process.uptime())} s`);
    for (const { part, message, steps } of findings) {
      console.log(`seed ${seed}, ${part}: ${message}`);
      for (const step of values.steps ? steps : steps.slice(-1)) console.log(`    ${step}`);
    }
  },
});
for (const [what, some] of Map.groupBy(findings, ({ part, kind }) => `${part}: ${kind}`)) {
  console.log(`${some.length} × ${what}`);
}
const kept = seeds.length - new Set(findings.map(({ seed }) => seed)).size;
console.log(`${kept} of ${seeds.length} seeds keep the rule (${Math.round(process.uptime())} s)`);
Deno.exit(findings.length > 0 ? 1 : 0);
