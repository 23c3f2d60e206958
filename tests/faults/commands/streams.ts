/**
 * Streams: whatever the commands did to a job, its stream has the chunks of the step `answer` if that is stored, and no others.
 * @module
 */
import { pathOf, type Program, type Scene } from "./scene.ts";

/** Each try emits two chunks of its own, and returns them. */
export const answer: Program = (ctx) =>
  ctx.step("answer", async () => {
    const chunks = [`fence ${ctx.fence}`, "end"];
    for (const chunk of chunks) await ctx.emit(chunk);
    return chunks;
  });

/** For the end of a case, when all jobs have finished. */
export async function checkStreams(scene: Scene): Promise<void> {
  for (const job of scene.jobs.filter(({ stream }) => stream !== undefined)) {
    const { entries } = await scene.ask(`GET ${pathOf(job)}/timeline`);
    const step = (entries as { kind: string; name: string; result?: unknown }[])
      .findLast(({ kind, name }) => kind === "step" && name === "answer");
    const { values, events } = await scene.site.readStream(`${pathOf(job)}/stream`);
    const [got, wanted] = [values, step?.result ?? []].map((one) => JSON.stringify(one));
    scene.check(got === wanted, "stream", `${job.id} has ${got}, but has stored ${wanted}`);
    scene.check(events.at(-1)?.data.state === job.state, "stream", `${job.id} has another end`);
  }
}
