/**
 * TestFiles: finds the repository's test files.
 * @module
 */

/** The files of tests with real processes: all in `tests/`, except those of whole nodes on a virtual clock. */
const REAL_TESTS = /^tests\/(?!virtual\/)/;
const PASSED_OVER = /^(\..*|node_modules|data|artefacts|dist)$/;

/** Every test file, sorted. */
export function testFiles(): string[] {
  const files: string[] = [];
  const walk = (folder: string) => {
    for (const { name, isDirectory } of Deno.readDirSync(folder === "" ? "." : folder)) {
      if (isDirectory && !PASSED_OVER.test(name)) walk(`${folder}${name}/`);
      else if (name.endsWith("_test.ts")) files.push(folder + name);
    }
  };
  walk("");
  return files.sort();
}

/** Those without real processes. */
export function unitTestFiles(): string[] {
  return testFiles().filter((file) => !REAL_TESTS.test(file));
}
