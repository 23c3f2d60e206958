/**
 * `deno task test [WORD…] [--filter TEXT]`: all tests but the heavy suites; or those whose file, or else whose name,
 * has a word in it. `deno task test:NAME`, which passes `--suite=NAME` first, does the same within a heavy suite.
 * With `--suite=NAME,NAME`, each suite begins on the cores that the last files of the one before leave free.
 * `deno task test:core`, which passes `--core`, runs a fixed part of the suites (`core_tests.ts`).
 *
 * Prints what is skipped and why, one line for each finished file, failures in full, and the totals last. Exits 1 when
 * a test failed, or when there was none to run; 2 when a word matches nothing.
 * @module
 */
import { bundleNode } from "./bundle/node_bundle.ts";
import { CORE_PROGRAMS, planCore } from "./core_tests.ts";
import { takeChildrenMs } from "./processor_time.ts";
import { provideRedis } from "./redis.ts";
import { IS_LINUX, isInstalled, PROGRAMS, skippedParts } from "./programs.ts";
import {
  HEAVY_SUITES,
  type HeavySuite,
  parseAsked,
  planAsked,
  planQuick,
  planSuite,
  QUICK_FILES,
  suiteOf,
  type TestRun,
} from "./test_plan.ts";
import { testFiles } from "./test_files.ts";
import { runInPool } from "./test_pool.ts";
import { describeFailures, describeRun, describeTotals, type RunReport } from "./test_report.ts";
import { writeSuites } from "./test_suites.ts";
import { addTotals, judgeRun, type TestTotals } from "./test_totals.ts";

const BUNDLE_FROM_RUNS = 10;
/** Ends tests that hang: many times what the longest takes on a busy machine, ms. */
const RUN_MS_MAX = (Deno.env.get("ORRERY_TESTS") === "long" ? 8 : 1) * 1_800_000;
/** After this time without output, the running files are printed, ms. */
const SILENCE_MS_MAX = 20_000;

/** Runs one process of Deno's runner; `live`: shows its output as it comes. */
async function run({ args, env }: TestRun, live: boolean): Promise<RunReport> {
  const beganMs = performance.now();
  const child = new Deno.Command(Deno.execPath(), {
    args: [...args],
    env: { ...env, ...!live && { NO_COLOR: "1" } },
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
  const [processorMs] = await Promise.all([
    child.status.then(takeChildrenMs),
    listen(child.stdout, Deno.stdout),
    listen(child.stderr, Deno.stderr),
  ]);
  const { success, signal } = await child.status;
  clearTimeout(timer);
  if (signal === "SIGKILL") output += `\nended after ${RUN_MS_MAX / 1_000} s: it hangs\n`;
  return {
    ...judgeRun({ success, output }),
    output,
    processorMs,
    tookMs: performance.now() - beganMs,
  };
}

/** Runs all of `plan`, several at once, in order. A single run shows its own output. */
async function runAll(
  plan: readonly TestRun[],
): Promise<TestTotals[]> {
  const totals: TestTotals[] = [];
  const running = new Set<string>();
  let saidMs = performance.now();
  const say = (text: string) => {
    saidMs = performance.now();
    console.log(text);
  };
  const perform = async (next: TestRun) => {
    running.add(next.name);
    const result = await run(next, plan.length === 1);
    running.delete(next.name);
    totals.push(result);
    if (plan.length > 1) say(describeRun(next.name, result));
    for (const line of describeFailures(next.name, result)) say(line);
  };
  const reminder = setInterval(() => {
    if (plan.length > 1 && performance.now() - saidMs >= SILENCE_MS_MAX) {
      say(`running: ${[...running].join(", ")}`);
    }
  }, 1_000);
  takeChildrenMs(); // The preparations count for no file.
  await runInPool(plan, navigator.hardwareConcurrency, perform);
  clearInterval(reminder);
  return totals;
}

function suiteNamed(name: string): HeavySuite {
  const suite = HEAVY_SUITES.find((one) => one.name === name);
  if (suite !== undefined) return suite;
  console.error(
    `there is no suite "${name}": use ${HEAVY_SUITES.map((one) => one.name).join(", ")}`,
  );
  Deno.exit(2);
}

const suites = /^--suite=(.*)/.exec(Deno.args[0] ?? "")?.[1]?.split(",").map(suiteNamed) ?? [];
const isCore = Deno.args[0] === "--core";
const asked = parseAsked(Deno.args.slice(suites.length > 0 || isCore ? 1 : 0));
const isInSuites = (file: string) => suites.some((suite) => suite === suiteOf(file));

/** The tests to run; ends the program when a word matches nothing. */
function plan(): readonly TestRun[] {
  const files = testFiles().filter((file) => suites.length === 0 || isInSuites(file));
  if (asked.words.length === 0) {
    if (isCore) return planCore(asked.flags);
    const planned = { files, flags: asked.flags, join: writeSuites };
    return suites.length === 0
      ? planQuick(planned)
      : suites.flatMap((suite) => planSuite(suite, planned));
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
  const ofSuites = suites.length === 0 ? PROGRAMS : suites.flatMap(({ programs }) => programs);
  const lines = skippedParts(isInstalled, isCore ? CORE_PROGRAMS : ofSuites);
  if (!IS_LINUX) {
    lines.push("skipped without Linux: terminals, full disks, --processes and others, named below");
  }
  for (const { asRoot } of suites) {
    if (asRoot && Deno.uid() !== 0) lines.push(`skipped without root: ${asRoot}`);
  }
  if (asked.words.length > 0) return lines;
  if (isCore) return [...lines, "skipped: the rest of each suite (.ci/run all runs it)"];
  if (suites.length > 0) {
    const quick = QUICK_FILES.filter(isInSuites);
    return [...lines, ...quick.map((file) => `skipped: ${file} (deno task test runs it)`)];
  }
  return [
    ...lines,
    ...HEAVY_SUITES.map(({ name, tests }) =>
      `skipped: ${tests} (deno task test:${name} runs them)`
    ),
  ];
}

const runs = plan();
await provideRedis();
for (const line of skipped()) console.log(line);
const startedMs = performance.now();
// A few chosen files gain nothing by a bundle, and their stack traces should name the source.
if (asked.words.length === 0 || runs.length >= BUNDLE_FROM_RUNS) {
  const name = isCore ? "core" : suites[0]?.name ?? "test";
  Deno.env.set("TEST_NODE_BUNDLE", await bundleNode(`.cache/node-${name}`));
}
const shared = await Deno.makeTempDir({ prefix: "orrery-run-" });
Deno.env.set("TEST_RUN_FOLDER", shared);
const sum = addTotals(await runAll(runs).finally(() => Deno.remove(shared, { recursive: true })));
console.log(describeTotals(sum, performance.now() - startedMs));
Deno.exit(sum.failed > 0 || sum.passed === 0 ? 1 : 0);
