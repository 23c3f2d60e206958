/**
 * The gate: `deno task ok`. Checks everything that must hold before a change is committed, without
 * network, Redis or browser. Exits 1 when anything fails.
 *
 * `--without NAME,…` leaves steps out (CI runs the tests by themselves).
 * @module
 */
import { checkCircles } from "./rules/circles.ts";
import { describeFinding, type Finding } from "./rules/findings.ts";
import { checkImports } from "./rules/imports.ts";
import { checkInvariants } from "./rules/invariants.ts";
import { readFacts, readSourceFiles } from "./rules/source_files.ts";
import { runDeno, runSteps, type Step, type StepResult } from "./steps.ts";
import { unitTestArguments } from "./test_plan.ts";
import { unitTestFiles } from "./test_files.ts";
import { SHORT_RUN_FLAGS, writeSuites } from "./test_suites.ts";
import { readTotals } from "./test_totals.ts";
import { checkDashboard } from "./compiler/dashboard_check.ts";
import { checkForNode } from "./compiler/node_check.ts";
import { checkTypes } from "./compiler/type_check.ts";
import { checkExports, checkPackages, checkPatterns } from "./rules/unused.ts";
import { checkWords } from "./rules/words.ts";

const SIMULATION = "sim/main.ts";
const SIMULATION_SEEDS = 100;
/** Runs of several nodes, each as long as four of one. */
const CLUSTER_SEEDS = 25;

async function quiet(args: readonly string[]): Promise<StepResult> {
  const result = await runDeno(args);
  return result.passed ? { passed: true, detail: "" } : result;
}

function judged(findings: readonly Finding[], summary: string): StepResult {
  return findings.length === 0
    ? { passed: true, detail: summary }
    : { passed: false, detail: findings.map(describeFinding).join("\n") };
}

/** Without type checks, which are a step of their own. */
async function unitTests(): Promise<StepResult> {
  const result = await runDeno(unitTestArguments(writeSuites(unitTestFiles())));
  const totals = readTotals(result.detail);
  if (!result.passed || totals === undefined) {
    return { passed: false, detail: failuresOf(result.detail) };
  }
  return { passed: true, detail: `${totals.passed} tests` };
}

/** The runner's output from its list of errors on; all of it when there is none. */
function failuresOf(output: string): string {
  const at = output.indexOf(" ERRORS ");
  return at === -1 ? output : output.slice(at);
}

/** On one thread: each further one would compile the whole program again. */
async function simulation(...args: readonly string[]): Promise<StepResult> {
  const result = await runDeno([
    "run",
    "--allow-all",
    SHORT_RUN_FLAGS,
    SIMULATION,
    "--threads=1",
    ...args,
  ]);
  return result.passed
    ? { passed: true, detail: result.detail.trim().split("\n").at(-1) ?? "" }
    : result;
}

/** This repository's own, by one reading of its files. */
function rules(): Step[] {
  const sources = readSourceFiles(".");
  const facts = readFacts(sources, ".cache/facts.json");
  return [
    {
      name: "imports",
      remedy: "move the code, or pass it in through a port; the table is tools/rules/layers.ts",
      run: () =>
        judged([...facts.flatMap(checkImports), ...checkCircles(facts)], `${facts.length} files`),
    },
    {
      name: "unused",
      remedy: "delete it",
      run: () => {
        const packages = checkPackages(facts, Deno.readTextFileSync("deno.json"));
        return judged([...checkExports(facts), ...packages, ...checkPatterns(facts)], "");
      },
    },
    {
      name: "invariants",
      remedy: "give it a name of its own where it is declared, and cite that",
      run: () =>
        judged(checkInvariants([...sources, ...readSourceFiles(".", [".lua", ".md"])]), ""),
    },
    {
      name: "words",
      remedy: "finish it, name it, or type it",
      run: () => judged(facts.flatMap(checkWords), ""),
    },
  ];
}

/** The longest is first; the others follow one another beside it. */
function steps(): Step[] {
  return [
    { name: "unit", remedy: "deno task test <file> --filter <name>", run: unitTests },
    { name: "types", remedy: "repair it; deno check FILE checks one file", run: checkTypes },
    { name: "dashboard", remedy: "repair the module or its JSDoc", run: checkDashboard },
    {
      name: "nodejs",
      remedy: "use what Node.js has too, such as a module node:…",
      run: checkForNode,
    },
    { name: "format", remedy: "deno fmt", run: () => quiet(["fmt", "--check", "--quiet"]) },
    {
      name: "lint",
      remedy: "deno lint, and repair the cause; rules are not switched off in place",
      run: () => quiet(["lint", "--quiet"]),
    },
    ...rules(),
    {
      name: "simulation",
      remedy: "run the command that it prints: it repeats the failing seed",
      run: () => simulation("--seeds", `${SIMULATION_SEEDS}`),
    },
    {
      name: "cluster",
      remedy: "run the command that it prints: it repeats the failing seed",
      run: () => simulation("--cluster", "--seeds", `${CLUSTER_SEEDS}`),
    },
  ];
}

const without = Deno.args[0] === "--without" ? (Deno.args[1] ?? "").split(",") : [];
const startedMs = performance.now();
const failed = await runSteps(steps().filter((step) => !without.includes(step.name)), {
  nowMs: () => performance.now(),
  print: (line) => console.log(line),
  lanes: 2,
});
const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
console.log(
  failed.length === 0 ? `ok in ${seconds} s` : `FAILED in ${seconds} s: ${failed.join(", ")}`,
);
Deno.exit(failed.length === 0 ? 0 : 1);
