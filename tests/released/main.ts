/**
 * `deno task test:released`: runs those tests of the last release that use only public interfaces, unchanged, against
 * the working tree. Only the failures in differences.ts are allowed.
 *
 *     deno task test:released [WORD…]       only the files with such a word in their path
 *     deno task test:released --short       the part that .ci/run all runs, without the files that equal today's
 *     deno task test:released --list        names the runs, and the files that are left out
 *     deno task test:released --release 0.4.0 --against COMMIT
 *
 * Exit code 1 for any other failure, or for a listed one that didn't occur; 2 when the command line is wrong.
 * @module
 */
import { parseArgs } from "node:util";
import { bundleNode } from "../../tools/bundle/node_bundle.ts";
import { isInstalled, skippedParts, UPGRADE_PROGRAMS } from "../../tools/programs.ts";
import { provideRedis } from "../../tools/redis.ts";
import { describeRun, describeTotals } from "../../tools/test_report.ts";
import { addTotals, type TestTotals } from "../../tools/test_totals.ts";
import { ALONE_FILES } from "../../tools/test_weight.ts";
import { hasRelease, type Release, RELEASES } from "../support/previous_release.ts";
import { DIFFERENCES } from "./differences.ts";
import { duplicatesOf, perform, type Run, runsOf } from "./runs.ts";
import { privateTests } from "./selection.ts";
import { linkReleasesBefore, stageOf } from "./stage.ts";

const RUNS_PER_CORE = 2;

function refuse(message: string): never {
  console.error(message);
  Deno.exit(2);
}

function parseArguments() {
  try {
    return parseArgs({
      args: Deno.args,
      allowPositionals: true,
      options: {
        release: { type: "string", default: RELEASES[0]! },
        against: { type: "string" },
        short: { type: "boolean", default: false },
        list: { type: "boolean" },
      },
    });
  } catch (error) {
    refuse((error as Error).message);
  }
}

const startedMs = performance.now();
const { values: { against, short: isShort, list, ...values }, positionals: words } =
  parseArguments();
const release = values.release as Release;
if (!RELEASES.includes(release)) {
  refuse(`--release must be one of ${RELEASES.join(", ")}, but is "${release}"`);
}
if (!await hasRelease(release)) refuse(`this clone lacks ${release}: run git fetch --unshallow`);

using stage = await stageOf(release, against).catch(({ message }) => refuse(message));
const duplicates = isShort && words.length === 0 && against === undefined
  ? duplicatesOf(stage)
  : [];
const runs = await runsOf(stage, { words, isShort, without: duplicates });
if (runs.length === 0) refuse(`no public test of ${release} has ${words.join(" or ")} in its path`);
const leftOut = privateTests(stage);
if (list) {
  for (const { name } of runs) console.log(name);
  for (const path of leftOut) console.log(`skipped: ${path}`);
  for (const path of duplicates) console.log(`the same as today's: ${path}`);
  Deno.exit(0);
}
console.log(`skipped: ${leftOut.length} files that import private modules (--list names them)`);
if (duplicates.length > 0) {
  console.log(`skipped: ${duplicates.length} files that are the same in today's suites`);
}

const allowed = DIFFERENCES.filter(({ releases }) => releases.includes(release));
const unseen = new Set(allowed.filter(({ isOccasional }) => !isOccasional));

async function judge(run: Run): Promise<TestTotals> {
  const beganMs = performance.now();
  const totals = { passed: 0, failed: 0, ignored: 0 };
  const lines: string[] = [];
  for (const { name, failure, isSkipped } of await perform(run, stage)) {
    if (failure === undefined) {
      totals[isSkipped ? "ignored" : "passed"]++;
      if (isSkipped) lines.push(`  skipped: ${name}`);
      continue;
    }
    const known = allowed.find((one) => name.includes(one.test) && one.failure.test(failure));
    if (known === undefined) totals.failed++;
    else unseen.delete(known);
    lines.push(known ? `  differs: ${name} (${known.reason})` : `  BROKEN: ${name}\n${failure}\n`);
  }
  const tookMs = performance.now() - beganMs;
  console.log([describeRun(run.name, { ...totals, output: "", tookMs }), ...lines].join("\n"));
  return totals;
}

if (!isShort) await linkReleasesBefore(release, stage);
await provideRedis();
for (const line of skippedParts(isInstalled, UPGRADE_PROGRAMS)) console.log(line);
Deno.env.set("TEST_NODE_BUNDLE", await bundleNode(`${stage.folder}.cache/node`, stage.folder));
const totals: TestTotals[] = [];
for (const run of runs) if (ALONE_FILES.includes(run.name)) totals.push(await judge(run));
const left = runs.filter(({ name }) => !ALONE_FILES.includes(name)).values();
await Promise.all(
  Array.from({ length: RUNS_PER_CORE * navigator.hardwareConcurrency }, async () => {
    for (const run of left) totals.push(await judge(run));
  }),
);
if (words.length === 0 && !isShort && against === undefined) {
  for (const { test } of unseen) console.log(`differences.ts lists what didn't occur: ${test}`);
  totals.push({ passed: 0, failed: unseen.size, ignored: 0 });
}
const sum = addTotals(totals);
console.log(describeTotals(sum, performance.now() - startedMs));
Deno.exit(sum.failed > 0 ? 1 : 0);
