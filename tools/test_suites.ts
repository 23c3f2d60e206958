/**
 * TestSuites: unit tests that share a module graph.
 *
 * Intuition: the runner gives each file an isolate of its own, which loads, compiles and optimises all that the file
 * imports; that costs more than most tests do. So four files import all unit tests, and are run in their place: the
 * scheduler's core, the rest, and two halves of the test nodes on virtual time, which would outlast all others on one core.
 * @module
 */

/** The folder of the generated files. */
const SUITES = ".cache/tests";
const CORE = /^(actors|runtime)\//;

/**
 * For programs that run much code for a few seconds: the last tier of the optimiser would cost more than it saves, and
 * so would the collections of a heap that starts small.
 */
export const SHORT_RUN_FLAGS =
  "--v8-flags=--no-turbofan,--single-threaded-gc,--min-semi-space-size=32,--initial-old-space-size=512";

/** The files to run in place of `files`: suites by path, with their texts. */
export function suitesOf(files: readonly string[]): ReadonlyMap<string, string> {
  let virtual = 0;
  const suites = Map.groupBy(files, (file) => {
    if (file.startsWith("tests/virtual/")) return `virtual${virtual++ % 2 + 1}`;
    return CORE.test(file) ? "core" : "rest";
  });
  return new Map([...suites].map(([name, files]) => [
    `${SUITES}/${name}_test.ts`,
    files.map((file) => `import "../../${file}";\n`).join(""),
  ]));
}

/** Writes the suites of `files`, and leaves the others, which may be running; returns the paths to run. */
export function writeSuites(files: readonly string[]): string[] {
  const suites = suitesOf(files);
  Deno.mkdirSync(SUITES, { recursive: true });
  for (const [path, text] of suites) Deno.writeTextFileSync(path, text);
  return [...suites.keys()];
}
