/** A rerun of a random workflow ends as a fresh run of the mended code would. ../main.ts runs more of them. */
import assert from "node:assert/strict";
import { LANGUAGES } from "../../conformance/languages.ts";
import { DIALECTS } from "../dialects.ts";
import { reportOf, runRerunTrial } from "./trial.ts";

const SEED = Number(Deno.env.get("ORRERY_SEED") ?? 1);

Deno.test("reruns of random workflows end as fresh runs would", async (test) => {
  const trials = LANGUAGES.map(({ name }) => ({
    name,
    trial: runRerunTrial({
      dialect: DIALECTS[name]!,
      seed: SEED,
      programs: name === "node" ? 150 : 50,
    }),
  }));
  await Promise.allSettled(trials.map(({ trial }) => trial));
  for (const { name, trial } of trials) {
    await test.step(name, async () => {
      const repairs = await trial;
      assert.ok(repairs.every(({ violations }) => violations.length === 0), reportOf(repairs));
    });
  }
});
