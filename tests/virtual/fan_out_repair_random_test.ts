/**
 * Random fan-outs are repaired again and again, while their failed children are retried by hand or deleted, and the node
 * dies after any write. Exactly the failed items run again, as the dry run has said, and the parent gets every outcome.
 */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { fanOutJournalsOf } from "../../actors/job/waits/state.ts";
import { defineJob } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import { Random } from "../../sim/world/random.ts";
import { CrashingNode } from "../support/crashing_node.ts";
import { LONG } from "../support/test_length.ts";

const FIRST_SEED = Number(Deno.env.get("ORRERY_TESTS_SEED") ?? 1);
const SEEDS = LONG ? 300 : 12;
const ROUNDS = 3;

const failure = () => Object.assign(new Error("down"), { retryable: false });

class Trial {
  readonly #node: CrashingNode;
  readonly #items: readonly number[];
  readonly #ending: "fail" | "complete" | "wait";
  readonly #concurrency: number;
  /** The failed children are deleted by their retention before each repair. */
  readonly #expires: boolean;
  readonly #ids = new Map<number, string>();
  readonly #unfinished = new Set<number>();
  #broken: readonly number[];
  #ran: number[] = [];
  #mostUnfinished = 0;
  #splits = 0;
  #received: unknown;

  constructor(private readonly random: Random, isLarge: boolean) {
    const length = isLarge ? random.pick([250, 257, 520]) : random.int(1, 12);
    this.#items = Array.from({ length }, (_, item) => item);
    this.#broken = [...this.#some(this.#items.slice(0, -1), isLarge ? 0.05 : 0.6), length - 1];
    this.#ending = random.pick(["fail", "complete", "wait"] as const);
    this.#concurrency = isLarge ? 100 : random.pick([1, 2, 100]);
    this.#expires = random.chance(0.2);
    this.#node = new CrashingNode(this.#handlers(isLarge));
  }

  async run(): Promise<number> {
    const node = this.#node;
    await node.client.submit("main", null, { id: "main" });
    await node.pass("1h");
    for (let round = 1; this.#broken.length > 0; round++) await this.#repair(round);
    assert.equal(this.#splits, 1);
    return node.crashes;
  }

  async #repair(round: number): Promise<void> {
    const [node, { random }, failed] = [this.#node, this, this.#broken];
    const { client } = node;
    this.#broken = round === ROUNDS ? [] : this.#some(failed, 0.5);
    const { adopted, deleted } = await this.#meddle(failed);
    const terms = { ids: ["main"], fromStep: "embed", onlyFailed: true, rerunId: `${round}` };
    const dry = await client.matching({ ...terms, dryRun: true }).apply("retry");
    const countOf = (kind: string) =>
      dry.preview!.rerun!.find(({ effect }) => effect === `${kind}-item`)?.count ?? 0;
    const again = failed.filter((item) => !adopted.includes(item));
    assert.deepEqual(["kept", "adopted", "recreated", "retried"].map(countOf), [
      this.#items.length - failed.length,
      adopted.length,
      deleted.length,
      again.length - deleted.length,
    ]);

    [this.#ran, this.#mostUnfinished, this.#received] = [[], 0, undefined];
    const isInterrupted = random.chance(0.2);
    const writes = !isInterrupted && random.chance(0.7)
      ? random.int(1, 10 + 8 * again.length)
      : Infinity;
    const hasCrashed = await node.crashAfter(writes, async () => {
      const real = await client.matching(terms).apply("retry");
      assert.deepEqual([real.done, real.warnings], [1, dry.warnings]);
      if (isInterrupted) await this.#cancelAndRetry();
      await node.pass("1h");
    });
    if (hasCrashed) {
      assert.equal((await client.matching(terms).apply("retry")).refused, 0);
      await node.pass("1h");
    }
    // An attempt that is cut off is repeated.
    const ran = hasCrashed || isInterrupted ? [...new Set(this.#ran)] : this.#ran;
    assert.deepEqual(ran.sort((one, other) => one - other), again);
    assert.ok(this.#mostUnfinished <= this.#concurrency);
    await this.#checkParent();
  }

  /** Retries some failed children by hand, and purges others. */
  async #meddle(
    failed: readonly number[],
  ): Promise<Record<"adopted" | "deleted", readonly number[]>> {
    const { client, store } = this.#node;
    if (this.#expires) {
      while (await store.sweep({ nowMs: this.#node.nowMs, limit: 500 }) > 0);
      return { adopted: [], deleted: failed };
    }
    const [retried, deleted] = [this.#some(failed, 0.3), this.#some(failed, 0.3)];
    for (const [command, items] of [["retry", retried], ["purge", deleted]] as const) {
      if (items.length === 0) continue;
      const ids = items.map((item) => this.#ids.get(item)!);
      await client.matching({ ids, ...command === "retry" && { fromStart: true } }).apply(command);
      await this.#node.pass("1m");
    }
    const adopted = retried.filter((item) => ![...this.#broken, ...deleted].includes(item));
    return { adopted, deleted };
  }

  async #cancelAndRetry(): Promise<void> {
    const parent = this.#node.client.matching({ ids: ["main"] });
    if (this.random.chance(0.5)) await this.#node.pass("1500ms");
    if ((await parent.apply("cancel")).done === 0) return;
    await this.#node.pass("5s");
    await parent.apply("retry");
  }

  async #checkParent(): Promise<void> {
    const { store } = this.#node;
    const outcomes = this.#items.map((item) => this.#broken.includes(item) ? "down" : item);
    assert.deepEqual(this.#received, { failed: this.#broken.length, outcomes });
    const id = actorId("main");
    const { state, waits } = decodeJob((await store.load([id]))[0]!);
    const fails = this.#ending === "fail" && this.#broken.length > 0;
    assert.equal(state, this.#ending === "wait" ? "scheduled" : fails ? "failed" : "completed");
    const lines = (await Promise.all(
      fanOutJournalsOf(waits!).map((stream) =>
        store.journal({ id, stream, after: 0, limit: 1_000 })
      ),
    )).flat().map(({ text }) => text);
    assert.equal(lines.filter((text) => text.startsWith("{")).length, this.#items.length); // (waits.R2)
    assert.equal(waits!.journalBytes, lines.join("").length);
  }

  #some(items: readonly number[], share: number): number[] {
    return items.filter(() => this.random.chance(share));
  }

  #handlers(isLarge: boolean) {
    // Long items make short pages of items.
    const text = "x".repeat(!isLarge && this.random.chance(0.2) ? 100_000 : 0);
    const embed = defineJob({
      name: "embed",
      run: async (ctx, { item }: { item: number; text: string }) => {
        assert.equal(ctx.jobId, this.#ids.get(item) ?? ctx.jobId);
        this.#ids.set(item, ctx.jobId);
        this.#mostUnfinished = Math.max(this.#mostUnfinished, this.#unfinished.add(item).size);
        if (!isLarge) await ctx.sleep(`${3 - item % 3}s`);
        this.#unfinished.delete(item);
        this.#ran.push(item);
        if (this.#broken.includes(item)) throw failure();
        return item;
      },
    });
    const main = defineJob({
      name: "main",
      run: async (ctx) => {
        const items = await ctx.step("split", () => (this.#splits++, this.#items));
        const batch = await ctx.callEach(embed, items.map((item) => ({ item, text })), {
          concurrency: this.#concurrency,
          ...(this.#expires && { retention: { failed: "10m" } }),
        });
        this.#received = await ctx.step("collect", async () => ({
          failed: batch.failed,
          outcomes: await Array.fromAsync(
            batch,
            (one) => one.state === "completed" ? one.result : one.error.message,
          ),
        }));
        if (this.#ending === "wait") await ctx.waitFor("approval");
        if (this.#ending === "fail" && batch.failed > 0) throw failure();
      },
    });
    return [main, embed];
  }
}

Deno.test(`the repairs of ${SEEDS} random fan-outs run exactly their failed items`, async () => {
  // The client prints the warning of each retry by hand.
  const { warn } = console;
  using _ = { [Symbol.dispose]: () => void (console.warn = warn) };
  console.warn = () => {};
  let crashes = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    crashes += await new Trial(new Random(seed), seed % 12 === 0).run().catch((cause) => {
      throw new Error(`the trial with ORRERY_TESTS_SEED=${seed} has failed`, { cause });
    });
  }
  console.log(`${SEEDS} fan-outs were repaired, with ${crashes} crashes`);
  assert.ok(crashes > 0);
});
