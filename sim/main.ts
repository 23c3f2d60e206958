/**
 * `deno task sim`: runs seeds, or proves that broken builds are caught.
 *
 *     deno task sim [--seeds 1000] [--seed 1] [--threads N] [--ticks N]    seeds from --seed on
 *     deno task sim --seed 42 [--trace 40]                                 one seed, and the end of its trace
 *     deno task sim --cluster …                                            the same with several nodes on one store
 *     deno task sim --fleet [--cluster] …                                  fleets of workers: fairness and progress
 *     deno task sim --partial …                                            broken links, stray nodes, wrong clocks, a slow store
 *     deno task sim --sick …                                               a sick node, compared with a killed one
 *     deno task sim --probation …                                          failing workers, with probation and without
 *     deno task sim --backlog …                                            more keys than a node holds: progress and cost
 *     deno task sim --collect …                                            items for lists, on single nodes and clusters
 *     deno task sim --signals …                                            signals for unique keys, whose jobs end at any moment
 *     deno task sim --repairs …                                            an operator retries what has failed: no effect is repeated
 *     deno task sim --repeats …                                            repeated submissions, whose jobs end or are purged
 *     deno task sim --streams …                                            what steps emit, and what its readers end with
 *     deno task sim --tenants …                                            tenants keep and reach their limits over all queues
 *     deno task sim --places …                                             started work goes first, within its bound
 *     deno task sim --mutations [--seeds 100] [--mutation NAME]            each must be caught within so many seeds
 *
 * A hunt of all mutations records their seeds in `mutations/seeds.json`, where the tests begin theirs.
 * The simulated program is imported where it runs: with many seeds, only the threads need it.
 * Exit code 1 when a promise was broken or a mutation survived, 2 when the command line is wrong.
 * @module
 */
import { parseArguments, type SimArguments } from "./arguments.ts";
import { runSeeds } from "./pool.ts";
import { SCENARIOS } from "./scenarios.ts";
import { textOfFailure, type Verdict, verdictOf } from "./verdict.ts";

/** Failures that are printed in full. */
const FAILURES_SHOWN_MAX = 5;

/** Runs seeds on all threads; true when no promise was broken. */
async function runMany(
  { seeds, seed, ticksMax, threads, cluster, fleet, scenario }: SimArguments,
): Promise<boolean> {
  const beganMs = performance.now();
  const failed: Verdict[] = [];
  let virtualMs = 0;
  let commits = 0;
  await runSeeds({ from: seed, count: seeds }, {
    threads: Math.max(1, Math.min(threads, seeds)),
    ticksMax,
    cluster,
    fleet,
    scenario,
    told: (verdict) => {
      virtualMs += verdict.stats.virtualMs;
      commits += verdict.stats.commits;
      if (verdict.failure && failed.push(verdict) <= FAILURES_SHOWN_MAX) {
        console.error(textOfFailure(verdict));
      }
    },
  });
  const seconds = (performance.now() - beganMs) / 1_000;
  console.log(
    `${seeds} seeds in ${seconds.toFixed(1)} s (${Math.round(seeds / seconds)}/s), ` +
      `${Math.round(virtualMs / 60_000)} virtual minutes, ${commits} commits: ` +
      (failed.length === 0 ? "no promise broken" : `${failed.length} FAILED`),
  );
  if (failed.length > 0) console.log(`failed: ${failed.map(({ seed }) => seed).join(" ")}`);
  return failed.length === 0;
}

/** Runs one seed and prints the end of its trace. */
async function runOne(
  { seed, ticksMax, trace, cluster, fleet, scenario }: SimArguments,
): Promise<boolean> {
  const { run } = await import("./run.ts");
  const { runFleet } = await import("./fleet/run.ts");
  const verdict = scenario
    ? await SCENARIOS[scenario].run(seed, trace)
    : fleet
    ? await runFleet(seed, { cluster, lines: trace })
    : verdictOf(await run(seed, { ticksMax, cluster }), trace);
  if (verdict.failure) console.error(textOfFailure(verdict));
  else console.log([...verdict.lines, `seed ${seed}: trace ${verdict.hash}, ok`].join("\n"));
  return verdict.failure === null;
}

/** Runs the mutations; true when each was caught. */
async function huntAll({ seeds, seed, mutation: only }: SimArguments): Promise<boolean> {
  const { MUTATIONS } = await import("./mutations/all.ts");
  const { hunt } = await import("./mutations/hunt.ts");
  let survivors = 0;
  const caughtAt: Record<string, number> = {};
  for (const mutation of MUTATIONS.filter(({ name }) => only === null || name === only)) {
    const { caught } = await hunt(mutation, { seed, seedsMax: seeds });
    if (caught) {
      const { seeds, failure } = caught;
      if (caught.seed > 1) caughtAt[mutation.name] = caught.seed;
      console.log(`${mutation.name.padEnd(30)} caught by ${failure.checker}, seed ${seeds}`);
    } else {
      survivors++;
      console.error(`${mutation.name.padEnd(30)} SURVIVED ${seeds} seeds: ${mutation.breaks}`);
    }
  }
  if (only === null) {
    const file = new URL("./mutations/seeds.json", import.meta.url);
    await Deno.writeTextFile(file, `${JSON.stringify(caughtAt, null, 2)}\n`);
  }
  console.log(survivors === 0 ? "every mutation was caught" : `${survivors} mutations survived`);
  return survivors === 0;
}

/** The whole program: its exit code. */
async function main(args: readonly string[]): Promise<number> {
  let asked: SimArguments;
  try {
    asked = parseArguments(args, navigator.hardwareConcurrency);
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    return 2;
  }
  if (asked.mutations) return await huntAll(asked) ? 0 : 1;
  return await (asked.seeds === 1 ? runOne(asked) : runMany(asked)) ? 0 : 1;
}

Deno.exit(await main(Deno.args));
