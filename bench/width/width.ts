/**
 * Width: what each feature costs through each interface, at a usual size and at ten times that.
 *
 * @module
 */
import { buildsOf, CHECKOUT } from "../application/project.ts";
import type { BenchOptions } from "../options.ts";
import { type GroupName, GROUPS } from "./groups.ts";
import { PLAIN } from "./groups/jobs.ts";
import { INSTALLERS } from "./languages.ts";
import type { Row } from "./program/row.ts";
import { Results, widthTables } from "./results.ts";
import { Site, type SiteOptions } from "./site.ts";

/** One program, with what has been measured of it. */
interface Contestant extends Pick<SiteOptions, "side" | "store" | "build"> {
  readonly results: Results;
}

const WARM_UP_JOBS = 2_000;
const PLAIN_JOBS = 10_000;

/** Returns Markdown tables for each store. Rows that fail are named below them, and those of this checkout fail the command. */
export async function measureWidth(options: BenchOptions): Promise<string[]> {
  const groups = (Object.keys(GROUPS) as GroupName[]).map((group) => (
    { group, rows: GROUPS[group].rows.filter(({ name }) => options.rows.test(`${group}: ${name}`)) }
  )).filter(({ rows }) => rows.length > 0);
  if (groups.length === 0) throw new Error(`no row matches --rows ${options.rows.source}`);
  const stores = options.stores.map((store) =>
    buildsOf(options).map((build): Contestant => ({
      side: "orrery",
      store,
      build,
      results: new Results(),
    }))
  );
  const peer: Contestant = {
    side: "bullmq",
    store: "redis",
    build: CHECKOUT,
    results: new Results(),
  };
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const one of stores.flat()) await measurePlainJob(one);
    for (const { group, rows } of groups) {
      for (const one of stores.flat()) await measureGroup(one, group, rows, options.profile);
      const shared = rows.filter(({ bullmq }) => bullmq !== undefined && options.runs("bullmq"));
      if (shared.length > 0) await measureGroup(peer, group, shared);
    }
  }
  const failures = [...stores.flat(), peer].flatMap(({ results }) => results.failures);
  if (stores.some(([now]) => now!.results.failures.length > 0)) Deno.exitCode = 1;
  return stores.flatMap(([now, old]) => [
    `Processor time of all processes for one unit, with Orrery on ${now!.store}:\n`,
    ...widthTables(groups, {
      now: now!.results,
      peer: peer.results,
      ...old && { old: { title: options.against!, results: old.results } },
    }),
  ]).concat(failures);
}

/** The reference has a node of its own, which has compiled its code by the second round. */
async function measurePlainJob(one: Contestant): Promise<void> {
  await using site = await Site.start({ ...one, language: undefined, profile: undefined });
  const round = { group: "jobs", name: PLAIN.name, size: PLAIN_JOBS } as const;
  await site.measure(round);
  one.results.plainUs.push((await site.measure(round)).us);
}

async function measureGroup(
  one: Contestant,
  group: GroupName,
  rows: readonly Row[],
  profile?: string,
): Promise<void> {
  const installer = GROUPS[group].language && INSTALLERS[GROUPS[group].language];
  await using site = await Site.start({ ...one, language: await installer?.(one.build), profile });
  await site.measure({ group: "jobs", name: PLAIN.name, size: WARM_UP_JOBS });
  // The size that runs later gains from the compiler's work, which must not hide a growth.
  const stages = GROUPS[group].accumulates
    ? ["warm-up", "usual", "large"]
    : ["warm-up", "large", "usual"];
  for (const stage of stages) {
    for (const row of rows) {
      const size = row.sizes[stage === "large" ? 1 : 0];
      if (size === undefined) continue;
      const round = { group, name: row.name, size };
      const title =
        `${one.side}${one.build.suffix} on ${one.store}, ${group}: ${row.name}, N = ${size}`;
      try {
        const cost = await site.measure(round);
        if (stage === "warm-up") continue;
        one.results.add(row, size, cost);
        console.error(
          `${title}: ${
            JSON.stringify(
              cost,
              (_, value) => typeof value === "number" ? Math.round(value) : value,
            )
          }`,
        );
      } catch (error) {
        console.error(`${title}: ${error}`);
        one.results.failures.push(`Failed: ${title}: ${(error as Error).message.split("\n")[0]}`);
      }
    }
  }
}
