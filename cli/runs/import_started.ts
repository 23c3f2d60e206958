/**
 * ImportStarted: the jobs of a file, none of which is given out before it is known that no started one follows.
 *
 * Intuition: a file may be larger than memory, but can be read twice. A pipe can't, and may never end, so it is held
 * back only from its first exported job on.
 * @module
 */
import type { TextInput } from "../../services/import/file_input.ts";
import { type FileJob, type FileOptions, jobsOf } from "../../services/import/job_file.ts";
import { asChosen, type StartedChoice } from "../../services/import/started_jobs.ts";
import type { Values } from "../command.ts";
import type { World } from "../world.ts";

const STARTED_FIELD = "startedAt";

export function startedChoiceOf(values: Values): StartedChoice | undefined {
  const { "skip-started": skips, "restart-started": restarts } = values;
  if (skips && restarts) throw new Error("use either --skip-started or --restart-started");
  return skips ? "skip" : restarts ? "restart" : undefined;
}

/** Rejects with a `FileError` (cli.I3). `bytes` as in the file's input. */
export async function openJobs(
  open: () => ReturnType<World["openFile"]>,
  { choice, options }: { choice: StartedChoice | undefined; options: FileOptions },
): Promise<{ readonly jobs: AsyncIterable<FileJob>; readonly bytes: number | null }> {
  let input = await open();
  const { bytes } = input;
  if (choice === undefined && bytes !== null && "pieces" in input) {
    // Far cheaper than parsing every file twice.
    if (await mentions(input, STARTED_FIELD)) {
      const quiet = { ...options, table: () => {} };
      for await (const found of jobsOf(await open(), quiet)) asChosen(found, choice);
    }
    input = await open();
  }
  const holdsExports = choice === undefined && bytes === null;
  async function* jobs(): AsyncGenerator<FileJob> {
    const held: FileJob[] = [];
    for await (const found of jobsOf(input, options)) {
      const chosen = asChosen(found, choice);
      if (held.length > 0 || holdsExports && found.losses?.isExported) held.push(chosen);
      else yield chosen;
    }
    yield* held;
  }
  return { jobs: jobs(), bytes };
}

async function mentions({ pieces }: TextInput, word: string): Promise<boolean> {
  let tail = "";
  for await (const { text } of pieces) {
    if ((tail + text).includes(word)) return true;
    tail = (tail + text).slice(-word.length);
  }
  return false;
}
