/**
 * Moves: how many shards move, and how long jobs pause, in the site of the drills while it is disturbed. The versions
 * run at the same time, so that they meet the same load.
 * @module
 */
import { checkEndings, evidenceOf } from "../../tests/drills/drill.ts";
import { longestGaps } from "../../tests/drills/judge.ts";
import { Load, startApplication } from "../../tests/drills/load.ts";
import { A, B, C, Site, STORE } from "../../tests/drills/site.ts";
import { pause } from "../../tests/support/eventually.ts";
import { folderOfRelease, RELEASES } from "../../tests/support/previous_release.ts";
import { NODE_NAMES } from "../../tests/support/test_length.ts";
import { short, table } from "../report.ts";
import type { Options } from "./options.ts";

/** Between two breaks of a link. */
const UP_MS = 4_000;
/** For the last moves of a new cluster. */
const SETTLE_MS = 10_000;

/** No fault, on overloaded cores. */
export function measureOverload(options: Options): Promise<string[]> {
  return measure(options, async ([site]) => {
    await site?.keepBusy(options.hogs);
    await pause(options.seconds * 1_000);
    await site?.keepBusy(0);
  });
}

/** All nodes lose the store, in turn for a moment and for longer than a worker's lease. */
export function measureOutage(options: Options): Promise<string[]> {
  return measure(options, async (sites) => {
    const untilMs = Date.now() + options.seconds * 1_000;
    for (let round = 0; Date.now() < untilMs; round++) {
      await pause(UP_MS);
      await Promise.all(
        sites.map(({ parts }) => parts.network.break([[A, B, C], [STORE]], { kind: "refusing" })),
      );
      await pause(round % 2 === 0 ? 20_000 : 4_000);
      await Promise.all(sites.map(({ parts }) => parts.network.mend()));
    }
    await pause(SETTLE_MS);
  });
}

/** The nodes begin with the last release, and restart with the version one by one. */
export async function measureUpgrade(options: Options): Promise<string[]> {
  const source = await folderOfRelease(RELEASES[0]!);
  const versions = options.versions.map(({ title }) => ({ title, source }));
  return measure({ ...options, versions }, async (sites) => {
    for (const [machine, name] of NODE_NAMES.entries()) {
      await Promise.all(sites.map(async (site, at) => {
        site.parts.source = options.versions[at]!.source;
        await site.stop(machine);
        await site.launch(machine, { name });
      }));
      await pause(2 * SETTLE_MS);
    }
  });
}

/** The link between two of the three nodes breaks every few seconds. */
export function measureFlapping(options: Options): Promise<string[]> {
  return measure(options, async (sites) => {
    const untilMs = Date.now() + options.seconds * 1_000;
    for (let round = 0; Date.now() < untilMs; round++) {
      await Promise.all(sites.map(({ parts }) => parts.network.cut([B], [C])));
      await pause(1_000 * (1 + round % options.down));
      await Promise.all(sites.map(({ parts }) => parts.network.heal([B], [C])));
      await pause(UP_MS);
    }
  });
}

async function measure(
  { versions, store }: Options,
  disturb: (sites: readonly Site[]) => Promise<void>,
): Promise<string[]> {
  await using cleanUp = new AsyncDisposableStack();
  const sites: Site[] = [];
  for (const { source } of versions) sites.push(cleanUp.use(await Site.start(store, source)));
  for (const site of sites) cleanUp.use(await startApplication(site));
  await pause(SETTLE_MS);
  const disturbed = disturb(sites);
  const rows = await Promise.all(sites.map(async (site, at) => {
    await using load = new Load(site, "job");
    const { moved, retaken } = await countMoves(site, disturbed);
    const span = { fromMs: load.beganMs, toMs: Date.now() };
    load.stop();
    const gap = longestGaps(await evidenceOf(site, load), span)[0]!;
    const failures = await checkEndings(site, load);
    const lost = (await site.client.list()).flatMap(({ attempts }) => attempts).filter((
      { outcome },
    ) => outcome === "lost");
    return [
      versions[at]!.title,
      ...[moved, retaken, lost.length, load.jobs.length].map(String),
      `${short(gap.ms / 1_000)} s (${gap.kind})`,
      failures.join("; ") || "none",
    ];
  }));
  const head = [
    "shards moved",
    "taken again by their owner",
    "lost attempts",
    "jobs",
    "longest gap",
    "failures",
  ];
  return table(["version", ...head], rows);
}

/** Looks at the shards twice a second until `disturbed` settles. */
async function countMoves(site: Site, disturbed: Promise<void>) {
  const known = new Map<number, { readonly owner: string; readonly epoch: number }>();
  const counts = { moved: 0, retaken: 0 };
  const ended = disturbed.then(() => true);
  do {
    const view = await site.view(A) ?? await site.view(B) ?? await site.view(C);
    for (const { shard, owner, epoch } of view?.shards ?? []) {
      const last = known.get(shard);
      if (owner === null || (last !== undefined && epoch <= last.epoch)) continue;
      if (last !== undefined) counts[owner === last.owner ? "retaken" : "moved"]++;
      known.set(shard, { owner, epoch });
    }
  } while (!await Promise.race([ended, pause(500)]));
  return counts;
}
