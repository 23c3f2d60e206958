/**
 * FanOutNode: a node on virtual time whose handler `main` has a fan-out with `maxFailures`.
 * @module
 */
import assert from "node:assert/strict";
import type { CallEachOptions, FanOut, HandlerContext } from "../../mod.ts";
import { rerunNode } from "./rerun_node.ts";

export const REPAIR = "retry main --from-step item --only-failed";
export const FINAL = { retryable: false };

interface Terms {
  /** An item for each letter. Capitals fail while `isDown`; `w` waits for a signal, and `f` fails once. */
  text: string;
  options: CallEachOptions<string>;
  isDown: boolean;
  before?: (ctx: HandlerContext) => unknown;
  after?: (ctx: HandlerContext, batch: FanOut) => unknown;
}

export function fanOutNode(text: string, options: Terms["options"] = {}, config = {}) {
  const terms: Terms = {
    text,
    options: { concurrency: 1, maxFailures: 1, ...options },
    isDown: true,
  };
  const ran: string[] = [];
  const node = rerunNode({ config }, () => ({
    async main(ctx) {
      await terms.before?.(ctx);
      const batch = await ctx.callEach("item", [...terms.text], terms.options);
      return terms.after ? await terms.after(ctx, batch) : countsOf(batch);
    },
    async item(ctx, letter: string) {
      if (letter === "w") await ctx.waitFor("go");
      ran.push(letter);
      if (letter === "f" && ctx.attempt === 1) throw new Error("flaky");
      if (terms.isDown && letter < "a") throw Object.assign(new Error("down"), FINAL);
      return letter;
    },
    large: () => "x".repeat(200_000),
  }));
  const job = node.client.job("main");
  const progress = async () =>
    (await job.timeline()).entries.find(({ kind }) => kind === "each")!.children!;
  return {
    ...{ ...node, terms, job, progress },
    start: (options = {}) => node.start(null, { id: "main", ...options }),
    /** The items that have run since the last call. */
    ran: () => ran.splice(0).join(""),
    result: async () => (await job.get()).result,
    child: async (index: number) => node.client.job(`${(await progress()).idPrefix}${index}`),
    async repair() {
      const answer = await node.orrery(REPAIR);
      assert.equal(answer.code, 0, answer.err);
      await node.pass("1s");
      return answer;
    },
  };
}

export function countsOf(batch: FanOut): object {
  return Object.fromEntries(Object.entries(batch));
}

/** The result of a fan-out in which so many children have completed and failed, and so many items were skipped. */
export function counts(completed: number, failed: number, skipped: number) {
  return { total: completed + failed + skipped, completed, failed: failed + skipped, skipped };
}
