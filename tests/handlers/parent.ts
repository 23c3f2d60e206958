/**
 * Submits the jobs in its payload, and returns their ids; after that its first attempt may fail, hang or postpone the
 * job.
 */
import type { HandlerContext, SubmitOptions } from "orrery";

interface Payload {
  readonly jobs: readonly [name: string, payload?: unknown, options?: SubmitOptions][];
  readonly first?: "fail" | "hang" | "postpone" | "pause";
  /** Each job is submitted in a step. */
  readonly inSteps?: boolean;
}

export default {
  name: "parent",
  async run(ctx: HandlerContext, { jobs, first, inSteps }: Payload) {
    const ids: string[] = [];
    for (const [key, job] of jobs.entries()) {
      const submit = () => ctx.submit(...job);
      ids.push(await (inSteps ? ctx.step("submit", submit, { key }) : submit()));
    }
    if (ctx.lastCheckpoint !== null || first === undefined) return ids;
    await ctx.checkpoint(ids);
    await ctx.progress(40);
    if (first === "hang") await new Promise(() => setInterval(() => {}, 1_000));
    if (first === "postpone") ctx.postpone("1h");
    if (first === "pause") ctx.postpone("1h", { pause: "queue" });
    throw new Error("the first attempt fails");
  },
};
