/**
 * The handlers of the benchmarks of workflows, for a handlers folder and for a worker.
 *
 * @module
 */
import type { JobDefinition } from "../../../mod.ts";

type Step = (name: string, work: () => Promise<number>) => Promise<number>;

export type WorkflowName = "three-steps" | "three-children";

/** A workflow that Orrery and its peers all run. Returns `n + 3`. */
export async function threeSteps(step: Step, n: number): Promise<number> {
  const reserved = await step("reserve", () => Promise.resolve(n + 1));
  const charged = await step("charge", () => Promise.resolve(reserved + 1));
  return await step("ship", () => Promise.resolve(charged + 1));
}

/** Likewise, with three children in turn, each of which adds 1. */
export async function threeChildren(
  add: (n: number) => Promise<number>,
  n: number,
): Promise<number> {
  return await add(await add(await add(n)));
}

const handlers: JobDefinition<number>[] = [
  { name: "three-steps", run: (ctx, n) => threeSteps(ctx.step, n) },
  { name: "three-children", run: (ctx, n) => threeChildren((n) => ctx.call<number>("add", n), n) },
  { name: "add", run: (_, n) => n + 1 },
  { name: "sleeper", run: (ctx) => ctx.sleep("30d") },
  {
    name: "approval",
    async run(ctx) {
      const sentAtMs = await ctx.waitFor<number>("go");
      return Date.now() - sentAtMs;
    },
  },
  {
    name: "fan-out",
    async run(ctx, total) {
      const items = Array.from({ length: total }, (_, item) => item);
      let sum = 0;
      for await (const child of await ctx.callEach<number>("child", items)) {
        if (child.state === "completed") sum += child.result;
      }
      return sum;
    },
  },
  { name: "child", run: () => 1 },
];

export default handlers;
