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
import { type Cost, Site, type SiteOptions } from "./site.ts";

/** One program, with what has been measured of it. */
interface Contestant extends Pick<SiteOptions, "side" | "store" | "build"> {
  readonly results: Results;
}

const WARM_UP_JOBS = 2_000;
const PLAIN_JOBS = 10_000;
/** Above it, the large size runs again, and that run counts: the first may have paid for compiling. */
const SUSPECT_GROWTH = 1.2;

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
  const costs = new Map<Row, (Cost | undefined)[]>(rows.map((row) => [row, []]));
  const measure = async (row: Row, at: 0 | 1) => {
    const size = row.sizes[at];
    if (size !== undefined) {
      costs.get(row)![at] = await tryRound(site, one, { group, name: row.name, size });
    }
  };
  // The first pass warms up. The size that runs later gains from the compiler's work, which must not hide a growth.
  for (const at of GROUPS[group].accumulates ? [0, 0, 1] as const : [0, 1, 0] as const) {
    for (const row of rows) await measure(row, at);
  }
  for (const [row, both] of costs) {
    if (both[0] && both[1] && both[1].us > SUSPECT_GROWTH * both[0].us) await measure(row, 1);
    both.forEach((cost, at) => cost && one.results.add(row, row.sizes[at]!, cost));
  }
}

/** Prints the round's cost, or notes its failure. */
async function tryRound(
  site: Site,
  one: Contestant,
  round: Parameters<Site["measure"]>[0],
): Promise<Cost | undefined> {
  const { group, name, size } = round;
  const title = `${one.side}${one.build.suffix} on ${one.store}, ${group}: ${name}, N = ${size}`;
  try {
    const cost = await site.measure(round);
    console.error(
      `${title}: ${
        JSON.stringify(cost, (_, value) => typeof value === "number" ? Math.round(value) : value)
      }`,
    );
    return cost;
  } catch (error) {
    console.error(`${title}: ${error}`);
    one.results.failures.push(`Failed: ${title}: ${(error as Error).message.split("\n")[0]}`);
  }
}
