/**
 * Languages: installs the programs for Python and Go, with the library of a build.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { resolve } from "node:path";
import type { Build } from "../application/project.ts";
import { run } from "../harness/command.ts";
import { installPython } from "../workers/install.ts";

type Command = [string, ...string[]];

/** Each returns the command of its program. */
export const INSTALLERS = {
  async python({ commit }: Build): Promise<Command> {
    return [(await installPython(commit)).python, resolve("bench/width/python/width.py")];
  },
  async go({ project, commit }: Build): Promise<Command> {
    const [source, program] = ["bench/width/go", `${project}/width-go`];
    await using folders = new AsyncDisposableStack();
    let root = ".";
    if (commit !== undefined) {
      root = folders.adopt(
        await Deno.makeTempDir(),
        (dir) => Deno.remove(dir, { recursive: true }),
      );
      await run(["git", "archive", `--output=${root}/library.tar`, commit, "sdk/go"]);
      await run(["tar", "-xf", "library.tar"], root);
      await cp(source, `${root}/${source}`, { recursive: true });
    }
    await run(["go", "build", "-o", program, "."], `${root}/${source}`);
    return [program];
  },
};
