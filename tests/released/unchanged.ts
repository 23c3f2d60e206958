/**
 * Unchanged: which tests of a release are the same as today's, so that today's suites already run them.
 *
 * A test is the same if its text is, and that of every helper that it loads. One that reads files or starts programs
 * may depend on anything, such as the manual, so it never counts as the same.
 * @module
 */
import { existsSync } from "node:fs";
import { posix } from "node:path";
import { matchesAny } from "../../tools/rules/layers.ts";
import { importsOf } from "./selection.ts";
import { type Stage, TEST_SIDE } from "./stage.ts";

const USES_FILES =
  /import\.meta|Deno\.(read|open|Command)|"node:(fs|child_process)|\(__file__|os\.(Open|Read)/;
const PYTHON_IMPORTS = /(?<=^ *(?:from|import) )\w+/gm;

/** These tests only start a node and run the tests in a folder of Go, so that folder's files decide. */
const GO_FOLDERS: Readonly<Record<string, string>> = {
  "tests/sdk/go_workflows_test.ts": "sdk/go/internal/workflows/",
};

type Files = Pick<Stage, "folder" | "files">;

/** Returns the check for a test file of the stage. `today` is the working tree, with a slash at its end. */
export function unchangedTests(stage: Files, today: string): (test: string) => boolean {
  const helpers = new Map<string, readonly string[]>();
  return (test) => {
    const reached = new Set([test]);
    for (const path of reached) {
      if (!existsSync(stage.folder + path) || !existsSync(today + path)) return false;
      const text = Deno.readTextFileSync(stage.folder + path);
      if (text !== Deno.readTextFileSync(today + path) || USES_FILES.test(text)) return false;
      if (!helpers.has(path)) helpers.set(path, helpersOf(path, text, stage));
      for (const helper of helpers.get(path)!) reached.add(helper);
    }
    return true;
  };
}

/** The release's files that this one loads. The product isn't among them, because it is today's anyway. */
function helpersOf(path: string, text: string, { folder, files }: Files): string[] {
  const goFolder = GO_FOLDERS[path];
  if (goFolder !== undefined) return files.filter((file) => file.startsWith(goFolder));
  if (path.endsWith(".go")) return [];
  if (path.endsWith(".py")) {
    const modules = ["conftest", ...text.match(PYTHON_IMPORTS) ?? []]
      .map((name) => posix.join(path, "..", name));
    return files.filter((file) =>
      modules.some((module) => file === `${module}.py` || file.startsWith(`${module}/`))
    );
  }
  return importsOf(path, folder).filter((file) => matchesAny(file, TEST_SIDE));
}
