import assert from "node:assert/strict";
import { MUTATIONS } from "../../sim/mutations/all.ts";
import { hunt } from "../../sim/mutations/hunt.ts";
import { runSeeds } from "../../sim/pool.ts";
import { run } from "../../sim/run.ts";
import { textOfFailure, type Verdict, verdictOf } from "../../sim/verdict.ts";

Deno.test("runSeeds() runs each seed once, and run() does exactly the same on another thread (sim.U1)", async () => {
  const verdicts: Verdict[] = [];
  await runSeeds({ from: 2, count: 3 }, {
    threads: 2,
    ticksMax: Infinity,
    cluster: false,
    fleet: false,
    told: (verdict) => verdicts.push(verdict),
  });
  assert.deepEqual(verdicts.map(({ seed }) => seed).sort(), [2, 3, 4]);
  assert.equal(new Set(verdicts.map(({ hash }) => hash)).size, 3, "each seed has a run of its own");
  for (const verdict of verdicts) {
    assert.equal(verdict.failure, null);
    const { hash, stats } = await run(verdict.seed);
    assert.deepEqual([hash, stats], [verdict.hash, verdict.stats], `seed ${verdict.seed}`);
  }
});

Deno.test("run() of several nodes does exactly the same again for the same seed (sim.U1)", async () => {
  for (const seed of [1, 2, 3]) {
    const [first, again] = [await run(seed, { cluster: true }), await run(seed, { cluster: true })];
    assert.equal(first.hash, again.hash, `seed ${seed} of several nodes`);
  }
});

Deno.test("run() reports the seed, the checker, the job's last events and the command to repeat it", async () => {
  const mutation = MUTATIONS.find(({ name }) => name === "cancel-ignored-while-waiting")!;
  const { caught } = await hunt(mutation, { seed: 1, seedsMax: 20 });
  const report = await run(caught!.seed, { mutation });
  const text = textOfFailure(verdictOf(report, 3));
  assert.match(text, /^seed \d+ \(\w+\): commands broken for \S+\n {2}cancel was answered/);
  assert.match(text, /commanded \S+ cancel done/);
  assert.match(text, new RegExp(`again: deno task sim --seed ${caught!.seed} --trace 200$`));
});

Deno.test("run() calls a run that takes too many ticks a livelock", async () => {
  const { failure } = await run(1, { ticksMax: 50 });
  assert.equal(failure?.checker, "no-crash");
  assert.match(failure?.message ?? "", /Livelock/);
});
