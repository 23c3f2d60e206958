/**
 * Random fan-outs with `maxFailures` are run and repaired, while their parent is cancelled and retried, failed children are
 * deleted, and the node dies after any write. Some have a slow queue, in which children wait for their start.
 * Each round runs the items that it must, and stops neither early nor late.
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
const SEEDS = LONG ? 300 : 16;
/** Nothing fails in the last one. */
const ROUNDS = 4;

type Fate = "completed" | "failed" | "skipped";

class Trial {
  /** The rounds that have skipped items. */
  stops = 0;
  readonly node: CrashingNode;
  readonly #items: readonly number[];
  readonly #concurrency: number;
  readonly #maxFailures: number;
  readonly #isPaced: boolean;
  readonly #ids = new Map<number, string>();
  #fates: readonly Fate[];
  #broken = new Set<number>();
  #ran: number[] = [];
  #received: unknown;
  #childless = 0;

  constructor(private readonly random: Random, private readonly isLarge: boolean) {
    const length = isLarge ? random.pick([500, 513]) : random.int(1, 25);
    this.#items = Array.from({ length }, (_, item) => item);
    this.#fates = this.#items.map(() => "skipped");
    this.#concurrency = random.pick(isLarge ? [7, 60] : [1, 1, 2, 5]);
    this.#maxFailures = random.int(1, 4);
    this.#isPaced = !isLarge && random.fork("paced").chance(0.5);
    if (this.#isPaced) this.#concurrency += 3;
    this.node = new CrashingNode(this.#handlers());
  }

  async run(): Promise<void> {
    const rate = { limit: 1, per: "second", burst: 1 } as const;
    if (this.#isPaced) await this.node.client.queues.put("items", { rate });
    for (let round = 1; this.#fates.some((fate) => fate !== "completed"); round++) {
      assert.ok(round <= ROUNDS);
      const share = round === ROUNDS ? 0 : this.isLarge ? 0.015 : this.random.pick([0.2, 0.5, 1]);
      this.#broken = new Set(this.#items.filter(() => this.random.chance(share)));
      [this.#ran, this.#received] = [[], undefined];
      await this.#purgeSome();
      const isDisturbed = await this.#play(round);
      // An attempt that is cut off is repeated.
      this.#judge(isDisturbed ? [...new Set(this.#ran)] : this.#ran, isDisturbed);
      await this.#checkStore();
    }
  }

  async #purgeSome(): Promise<void> {
    const ids = this.#with("failed").filter(() => this.random.chance(0.3))
      .map((item) => this.#ids.get(item)!);
    if (ids.length === 0) return;
    await this.node.client.matching({ ids }).apply("purge");
    await this.node.pass("1m");
  }

  /** Resolves with true if attempts may have been cut off. */
  async #play(round: number): Promise<boolean> {
    const { node, random } = this;
    const terms = { ids: ["main"], fromStep: "embed", onlyFailed: true, rerunId: `${round}` };
    const begin = async () => {
      if (round > 1) await node.client.matching(terms).apply("retry");
      else if ((await node.store.load([actorId("main")]))[0] === undefined) {
        await node.client.submit("main", null, { id: "main" });
      }
    };
    const isInterrupted = random.chance(0.25);
    const writes = !isInterrupted && random.chance(0.6) ? random.int(1, 60) : Infinity;
    const hasCrashed = await node.crashAfter(writes, async () => {
      await begin();
      if (isInterrupted) await this.#cancelAndRetry();
      await node.pass("1h");
    });
    if (hasCrashed) {
      await begin();
      await node.pass("1h");
    }
    return hasCrashed || isInterrupted;
  }

  async #cancelAndRetry(): Promise<void> {
    const parent = this.node.client.matching({ ids: ["main"] });
    await this.node.pass(`${this.random.int(0, 5)}500ms`);
    if ((await parent.apply("cancel")).done === 0) return;
    await this.node.pass("5s");
    await parent.apply("retry");
  }

  #judge(ran: number[], isDisturbed: boolean): void {
    const [failed, skipped] = [this.#with("failed"), this.#with("skipped")];
    const begun = this.#isPaced
      ? skipped.filter((item) => ran.includes(item))
      : skipped.slice(0, ran.length - failed.length);
    const byIndex = (one: number, other: number) => one - other;
    assert.deepEqual(ran.sort(byIndex), [...failed, ...begun].sort(byIndex));
    const failuresAmong = (items: number[]) => items.filter((one) => this.#broken.has(one)).length;
    if (begun.length < skipped.length) {
      this.stops++;
      assert.ok(failuresAmong(ran) >= this.#maxFailures, "it has stopped early");
    }
    // Every failed item runs again. Those before the last skipped item that has begun count against its start.
    const last = begun.at(-1) ?? -1;
    const before = failuresAmong(ran.filter((item) => item < last));
    // When its child was created, at most `concurrency - 1` others were unfinished. In the slow queue, each child ends
    // before the next one starts, unless a crash delays the news of that.
    const unheard = this.#isPaced && !isDisturbed ? 0 : this.#concurrency - 1;
    assert.ok(before - unheard < this.#maxFailures, "it has stopped late");
    this.#fates = this.#fates.map((fate, item) =>
      !ran.includes(item) ? fate : this.#broken.has(item) ? "failed" : "completed"
    );
    assert.deepEqual(this.#received, {
      total: this.#items.length,
      completed: this.#with("completed").length,
      failed: this.#items.length - this.#with("completed").length,
      skipped: this.#with("skipped").length,
      outcomes: this.#fates.map((fate, item) => [item, fate === "completed" ? item : fate]),
    });
  }

  /** Repairs leave no old outcomes behind (waits.R2). */
  async #checkStore(): Promise<void> {
    const [{ store }, id] = [this.node, actorId("main")];
    const { waits } = decodeJob((await store.load([id]))[0]!);
    const lines = (await Promise.all(
      fanOutJournalsOf(waits!).map((stream) =>
        store.journal({ id, stream, after: 0, limit: 1_000 })
      ),
    )).flat().filter(({ text }) => text.startsWith("{"));
    assert.equal(lines.length, this.#items.length - this.#childless);
    assert.equal(waits!.hasSkippedItems === true, this.#childless > 0);
  }

  #with(fate: Fate): number[] {
    return this.#items.filter((item) => this.#fates[item] === fate);
  }

  #handlers() {
    // Long items make short pages of items.
    const text = "x".repeat(!this.isLarge && this.random.chance(0.3) ? 100_000 : 0);
    const embed = defineJob({
      name: "embed",
      run: async (ctx, { item }: { item: number; text: string }) => {
        this.#ids.set(item, ctx.jobId);
        if (!this.isLarge && !this.#isPaced) await ctx.sleep(`${3 - item % 3}s`);
        this.#ran.push(item);
        if (this.#broken.has(item)) throw Object.assign(new Error("down"), { retryable: false });
        return item;
      },
    });
    const main = defineJob({
      name: "main",
      run: async (ctx) => {
        const batch = await ctx.callEach(embed, this.#items.map((item) => ({ item, text })), {
          queue: "items",
          concurrency: this.#concurrency,
          maxFailures: this.#maxFailures,
        });
        const { total, completed, failed, skipped } = batch;
        const all = await Array.fromAsync(batch);
        this.#childless = all.filter(({ jobId }) => jobId === "").length;
        const outcomes = all.map((one) => [
          one.index,
          one.state === "completed" ? one.result : one.skipped ? "skipped" : one.state,
        ]);
        this.#received = { total, completed, failed, skipped, outcomes };
      },
    });
    return [main, embed];
  }
}

Deno.test(`${SEEDS} random fan-outs stop at maxFailures, and their repairs run the rest`, async () => {
  // The client prints the warning of each repair.
  const { warn } = console;
  using _ = { [Symbol.dispose]: () => void (console.warn = warn) };
  console.warn = () => {};
  let [stops, crashes] = [0, 0];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const trial = new Trial(new Random(seed), seed % 16 === 0);
    await trial.run().catch((cause) => {
      throw new Error(`the trial with ORRERY_TESTS_SEED=${seed} has failed`, { cause });
    });
    stops += trial.stops;
    crashes += trial.node.crashes;
  }
  console.log(`${SEEDS} fan-outs stopped ${stops} times, with ${crashes} crashes`);
  assert.ok(stops > 0 && crashes > 0);
});
