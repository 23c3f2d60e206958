/** Takes `perRun` signals in each run, and passes all that it has seen on to the next. The last run returns them. */
import type { HandlerContext } from "orrery";

interface Progress {
  readonly runsLeft: number;
  readonly perRun: number;
  readonly seen: readonly unknown[];
}

export default {
  name: "collector",
  async run(ctx: HandlerContext, { runsLeft, perRun, seen }: Progress) {
    if (runsLeft === 0) return seen;
    const taken = [];
    while (taken.length < perRun) taken.push(await ctx.waitFor("item"));
    return ctx.continueAsNew({ runsLeft: runsLeft - 1, perRun, seen: [...seen, ...taken] });
  },
};
