/**
 * OrderedGatherer: a handler that submits plain jobs, jobs with ids and unique keys, and the items of two lists for one
 * ordered key. It does so inside and outside of steps, and waits in between, so that it is replayed.
 * @module
 */
import type { HandlerContext } from "../../handler/define.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import { GATHERED_SIZE, type ItemPayload } from "../plans/planned_item.ts";
import type { Random } from "../world/random.ts";

const KINDS = ["plain", "id", "taken id", "unique", "item", "item", "item", "other item"] as const;
const WAYS = ["outside", "outside", "step", "nested", "overlapping", "sleep"] as const;

/** Its calls are numbered in their order. `random` must give the same in every attempt. */
export async function gatherInOrder(ctx: HandlerContext, random: Random): Promise<null> {
  let count = 0;
  const next = () => callOf(ctx, { number: count++, kind: random.pick(KINDS) });
  for (let left = random.int(2, 8); left > 0; left--) {
    const [way, name] = [random.pick(WAYS), `step-${left}`];
    if (way === "sleep") await ctx.sleep(random.int(1, 3_000));
    else if (way === "outside") await next()();
    else if (way === "step") await ctx.step(name, next());
    else if (way === "nested") {
      const [first, second] = [next(), next()];
      await ctx.step(name, async () => (await first(), await ctx.step(`${name}-inner`, second)));
    } else {
      const [first, second, third] = [next(), next(), next()];
      const between = Promise.withResolvers<void>();
      const step = ctx.step(name, async () => {
        await between.promise;
        return await third();
      });
      await first();
      await second();
      between.resolve();
      await step;
    }
  }
  if (random.chance(0.7)) await ctx.sleep(2_000);
  return null;
}

function callOf(
  ctx: HandlerContext,
  { number, kind }: { readonly number: number; readonly kind: typeof KINDS[number] },
): () => Promise<string> {
  const [sender, size] = [ctx.jobId, GATHERED_SIZE];
  const key = kind === "other item" ? "others" : "gathered";
  const item: ItemPayload = { sender, number, group: `quick ${ORDERED_QUEUE} ann ${key}`, size };
  const job = { queue: ORDERED_QUEUE, concurrencyKey: "ann" };
  if (kind === "item" || kind === "other item") {
    return () => ctx.submit("quick", item, { ...job, collect: { key, wait: 500, size } });
  }
  const own = `${sender}-${number}`;
  // An attempt may submit each id once.
  const naming = kind === "unique"
    ? { unique: { key: own } }
    : kind !== "plain" && { id: kind === "taken id" && number === 1 ? sender : own };
  return () =>
    ctx.submit("quick", [{ ...item, isPlain: true }], { ...job, collect: false, ...naming });
}
