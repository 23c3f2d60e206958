/**
 * `deno task test [WORD…] [--filter TEXT]`: all tests but the heavy suites; or those whose file, or else whose name,
 * has a word in it. `deno task test:NAME`, which passes `--suite=NAME` first, does the same within a heavy suite.
 *
 * Prints what is skipped and why, one line for each finished file, failures in full, and the totals last. Exits 1 when
 * a test failed, or when there was none to run; 2 when a word matches nothing.
 * @module
 */
import { bundleNode } from "./bundle/node_bundle.ts";
import { provideRedis } from "./redis.ts";
import { IS_LINUX, isInstalled, skippedParts } from "./programs.ts";
import {
  HEAVY_SUITES,
  isInSuite,
  parseAsked,
  planAll,
  planAsked,
  planFiles,
  type TestRun,
} from "./test_plan.ts";
import { testFiles, unitTestFiles } from "./test_files.ts";
import { describeRun, describeTotals } from "./test_report.ts";
import { writeSuites } from "./test_suites.ts";
import { addTotals, judgeRun, type TestTotals } from "./test_totals.ts";

/** Tests with real processes mostly wait. */
const RUNS_PER_CORE = 3;
const BUNDLE_FROM_RUNS = 10;
/** Ends tests that hang: many times what the longest takes on a busy machine, ms. */
const RUN_MS_MAX = (Deno.env.get("ORRERY_TESTS") === "long" ? 8 : 1) * 1_800_000;
/** After this time without output, the running files are printed, ms. */
const SILENCE_MS_MAX = 20_000;

/** Runs one process of Deno's runner; `live`: shows its output as it comes. */
async function run({ args }: TestRun, live: boolean): Promise<TestTotals & { output: string }> {
  const child = new Deno.Command(Deno.execPath(), {
    args: [...args],
    env: live ? {} : { NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let output = "";
  const listen = async (stream: ReadableStream<Uint8Array>, out: typeof Deno.stdout) => {
    const decoder = new TextDecoder();
    for await (const chunk of stream) {
      if (live) await out.write(chunk);
      output += decoder.decode(chunk, { stream: true });
    }
  };
  const timer = setTimeout(() => child.kill("SIGKILL"), RUN_MS_MAX);
  await Promise.all([listen(child.stdout, Deno.stdout), listen(child.stderr, Deno.stderr)]);
  const { success, signal } = await child.status;
  clearTimeout(timer);
  if (signal === "SIGKILL") output += `\nended after ${RUN_MS_MAX / 1_000} s: it hangs\n`;
  return { ...judgeRun({ success, output }), output };
}

/** Runs all of `plan`, several at once, in order. */
async function runAll(
  plan: readonly TestRun[],
  runsPerCore = RUNS_PER_CORE,
): Promise<TestTotals[]> {
  const totals: TestTotals[] = [];
  const running = new Set<string>();
  const queue = [...plan];
  let saidMs = performance.now();
  const say = (text: string) => {
    saidMs = performance.now();
    console.log(text);
  };
  const lane = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      running.add(next.name);
      const beganMs = performance.now();
      const result = await run(next, false);
      running.delete(next.name);
      totals.push(result);
      say(describeRun(next.name, { ...result, tookMs: performance.now() - beganMs }));
    }
  };
  const reminder = setInterval(() => {
    if (performance.now() - saidMs >= SILENCE_MS_MAX) say(`running: ${[...running].join(", ")}`);
  }, 1_000);
  const length = Math.ceil(runsPerCore * navigator.hardwareConcurrency);
  await Promise.all(Array.from({ length }, lane));
  clearInterval(reminder);
  return totals;
}

const suite = HEAVY_SUITES.find(({ name }) => Deno.args[0] === `--suite=${name}`);
const asked = parseAsked(Deno.args.slice(suite === undefined ? 0 : 1));

/** The tests to run; ends the program when a word matches nothing. */
function plan(): readonly TestRun[] {
  const files = testFiles().filter((file) => suite === undefined || isInSuite(file, suite));
  if (asked.words.length === 0) {
    if (suite !== undefined) return planFiles(files, asked.flags);
    const unit = writeSuites(unitTestFiles());
    // All begin at once, also on fewer cores, so that none runs alone at the end.
    Deno.env.set("DENO_JOBS", `${unit.length}`);
    return planAll(files, { unit, flags: asked.flags });
  }
  const { runs, unknown } = planAsked(asked, { files, textOf: Deno.readTextFileSync });
  if (unknown.length === 0) return runs;
  console.error(
    `no test file and no test has ${unknown.map((one) => `"${one}"`).join(", ")} in its name`,
  );
  Deno.exit(2);
}

/** A line for each part that doesn't run, with the reason. CI fails on "skipped without". */
function skipped(): string[] {
  const lines = skippedParts(isInstalled, suite?.programs);
  if (!IS_LINUX) {
    lines.push("skipped without Linux: terminals, full disks, --processes and others, named below");
  }
  if (suite?.asRoot && Deno.uid() !== 0) lines.push(`skipped without root: ${suite.asRoot}`);
  if (suite !== undefined || asked.words.length > 0) return lines;
  return [
    ...lines,
    ...HEAVY_SUITES.map(({ name, tests }) =>
      `skipped: ${tests} (deno task test:${name} runs them)`
    ),
    "skipped: the last release's own tests (deno task test:released runs them)",
  ];
}

const runs = plan();
await provideRedis();
for (const line of skipped()) console.log(line);
const startedMs = performance.now();
// A few chosen files gain nothing by a bundle, and their stack traces should name the source.
if (asked.words.length === 0 || runs.length >= BUNDLE_FROM_RUNS) {
  Deno.env.set("TEST_NODE_BUNDLE", await bundleNode(`.cache/node-${suite?.name ?? "test"}`));
}
const [only, ...others] = runs;
const totals = only !== undefined && others.length === 0
  ? [await run(only, true)]
  : await runAll(runs, suite?.runsPerCore);
const sum = addTotals(totals);
console.log(describeTotals(sum, performance.now() - startedMs));
Deno.exit(sum.failed > 0 || sum.passed === 0 ? 1 : 0);
