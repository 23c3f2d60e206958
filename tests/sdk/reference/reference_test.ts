/**
 * Random workflows have the same effects and results as the same functions run once, straight through. main.ts runs
 * more of them.
 * @module
 */
import assert from "node:assert/strict";
import { LANGUAGES } from "../conformance/languages.ts";
import { DIALECTS } from "./dialects.ts";
import { examplesOf, summaryOf, textOf } from "./report.ts";
import { drawPrograms, runTrial } from "./trial.ts";

const SEED = Number(Deno.env.get("ORRERY_SEED") ?? 1);
const PROGRAMS = 100;

Deno.test("random workflows do what their code says", async (test) => {
  // The languages run side by side, because each mostly waits for the leases of killed workers.
  const trials = LANGUAGES.map(({ name }) => {
    const dialect = DIALECTS[name]!;
    const programs = drawPrograms({ dialect, seed: SEED, programs: PROGRAMS });
    return { name, dialect, trial: runTrial(programs, { dialect, seed: SEED }) };
  });
  await Promise.allSettled(trials.map(({ trial }) => trial));
  for (const { name, dialect, trial } of trials) {
    await test.step(name, async () => {
      const all = await trial;
      const examples = examplesOf(all).map((one) => textOf(one, dialect));
      const summary = `${name}, seed ${SEED}: ${summaryOf(all)}`;
      assert.ok(examples.length === 0, [...examples, summary].join("\n\n"));
    });
  }
});
