/**
 * The guarantee of streams: a reader that obeys `discard` has the chunks of the stored tries, once and in order.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { expectedOf } from "../../../sim/workflows/expected.ts";
import { entriesOf } from "./attempts.ts";
import { describe, type Evidence, isFinished, type Report } from "./evidence.ts";
import type { Chunk } from "./interpreter.ts";

export async function checkStreams(
  { jobs, application, attemptsOf }: Evidence,
  report: Report,
): Promise<void> {
  for (const job of jobs.filter(isFinished)) {
    const attempts = attemptsOf(job.id);
    const emitted = entriesOf(attempts, "emitted");
    if (emitted.length === 0) continue;
    const got = await application.streamOf(job.id) as Chunk[];
    const { workflow } = job.payload;
    const resolved = entriesOf(attempts, "step-resolved");
    const paths = new Set(got.map(({ path }) => path));
    const awaited = (workflow && job.state === "completed" ? expectedOf(workflow).steps : [])
      .filter((path) => emitted.some(({ chunk }) => chunk.path === path));
    // A try may be stored although its handler never learnt of that.
    const isStored = ({ path, fence }: Chunk) =>
      fence === (resolved.find((one) => one.path === path)?.ranBy ??
        got.find((one) => one.path === path)?.fence);
    const wanted = emitted.map(({ chunk }) => chunk).filter(isStored);
    if (!isDeepStrictEqual(got, wanted) || awaited.some((path) => !paths.has(path))) {
      const [has, not] = [got, wanted].map((chunks) => JSON.stringify(chunks));
      report("wrong stream", `it has ${has}, not ${not} (steps: ${awaited}): ${describe(job)}`);
    }
  }
}
