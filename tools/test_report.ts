/**
 * TestReport: the output about a run of tests.
 *
 * A passed file has one line, and one for each slow or skipped test. A failed one also shows what its tests printed
 * last, and its errors.
 * @module
 */
import { stripVTControlCharacters } from "node:util";
import type { TestTotals } from "./test_totals.ts";

/** Tests that take longer are listed with their times, s. */
const SLOW_SECONDS = 10;
const PRINTED_LINES_MAX = 60;

/** The result of a run. */
export interface RunReport extends TestTotals {
  readonly output: string;
  readonly tookMs: number;
  /** Absent: it wasn't measured. */
  readonly processorMs?: number | undefined;
}

/** The lines about one run. */
export function describeRun(name: string, run: RunReport): string {
  const { passed, failed, ignored, output, tookMs, processorMs } = run;
  const counts = [`${passed} passed`];
  if (failed > 0) counts.push(`${failed} failed`);
  if (ignored > 0) counts.push(`${ignored} skipped`);
  if (processorMs !== undefined) counts.push(`${seconds(processorMs)} of processor time`);
  const head = `${failed > 0 ? "FAIL" : "ok  "}  ${seconds(tookMs).padStart(6)}  ${name}: ${
    counts.join(", ")
  }`;
  const slow = slowTests(output).map(({ name, took }) => `${" ".repeat(14)}${took}  ${name}`);
  const skipped = Array.from(
    output.matchAll(/^(?:\S+_test\.ts => )? *(\S.*) \.\.\. ignored\b/gm),
    ([, name]) => `${" ".repeat(14)}skipped  ${name}`,
  );
  return [head, ...slow, ...skipped, ...(failed > 0 ? [errorsOf(output)] : [])].join("\n");
}

/** A line for each failed test of a run, or for the run itself if it names none. `.ci/run` repeats them at its end. */
export function describeFailures(name: string, { failed, output }: RunReport): string[] {
  if (failed === 0) return [];
  const [, list = ""] = stripVTControlCharacters(output).split(/^ FAILURES $/m);
  const tests = list.match(/^.+(?= => \S+$)/gm) ?? ["its process"];
  return tests.map((test) => `FAILED: ${name}: ${test}`);
}

/** The last line. */
export function describeTotals({ passed, failed, ignored }: TestTotals, tookMs: number): string {
  const skipped = ignored > 0 ? `, ${ignored} skipped` : "";
  return `${passed} passed, ${failed} failed${skipped} in ${seconds(tookMs)}`;
}

/** Tests of more than {@link SLOW_SECONDS}, from the output of Deno's runner. */
function slowTests(output: string): { name: string; took: string }[] {
  const found: { name: string; took: string }[] = [];
  for (const line of output.split("\n")) {
    const match = /^(?:\S+_test\.ts => )?(\S.*) \.\.\. .*\((?:(\d+)m)?(\d+)s\)$/.exec(line);
    if (match === null) continue;
    const [, name = "", minutes = "0", rest = "0"] = match;
    const took = 60 * Number(minutes) + Number(rest);
    if (took >= SLOW_SECONDS) found.push({ name, took: `${took} s` });
  }
  return found;
}

/** What the tests printed last, and the runner's output from its list of errors on; all output when there is none. */
function errorsOf(output: string): string {
  const at = output.indexOf(" ERRORS");
  if (at === -1) return output.trim();
  const blocks = output.slice(0, at).matchAll(/^-+ [\w -]*output -+\n(.*?)\n-+ [\w -]*end -+$/gms);
  const printed = Array.from(blocks, ([, text = ""]) => text.split("\n")).flat();
  return [...printed.slice(-PRINTED_LINES_MAX), output.slice(at).trim()].join("\n");
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
