/**
 * Handlers: run the programs of a stream plan with the real `ctx`. The result of each try names the chunks that it has emitted.
 * @module
 */
import { defineJob, type HandlerContext, type JobDefinition } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Mutation } from "../mutations/mutation.ts";
import type { Random } from "../world/random.ts";
import { digestOf, type Emitted } from "./checker.ts";
import type { Part, PlannedStep, Program } from "./plan.ts";

/** Only the nodes have the first, and only the workers the second. Only the workers keep late results. */
export const HANDLER_NAMES = { local: "write-here", remote: "write-there" } as const;

/** Where a part of a program runs. */
interface Place {
  readonly ctx: HandlerContext;
  readonly clock: Clock;
  /** The tries around it. */
  readonly around: readonly { hasChunks: boolean }[];
}

export class Handlers {
  /** From now on, no try or attempt fails on purpose. */
  isHealed = false;
  #tries = 0;
  #chunks = 0;

  constructor(
    private readonly random: Random,
    private readonly afterEmit: Mutation["afterEmit"],
  ) {}

  /** `clock` is that of the process, so that the handler pauses and dies with it. */
  define(name: string, clock: Clock): JobDefinition<never> {
    return defineJob({
      name,
      run: async (ctx, { runs: [parts = [], ...runs], failShare }: Program) => {
        await this.#runParts(parts, { ctx, clock, around: [] });
        if (this.#fails(failShare)) throw new Error("the attempt fails as planned");
        if (runs.length > 0) await ctx.continueAsNew({ runs, failShare });
      },
    });
  }

  async #runParts(parts: readonly Part[], place: Place): Promise<void> {
    for (const part of parts) {
      if ("sleepMs" in part) await place.ctx.sleep(part.sleepMs);
      else if (!("parallel" in part)) await this.#runStep(part, place);
      else await Promise.all(part.parallel.map((step) => this.#runStep(step, place)));
    }
  }

  async #runStep(step: PlannedStep, place: Place): Promise<void> {
    const { ctx } = place;
    const { name, key, timeoutMs: timeout, retry, hasUndo, isCaught } = step;
    const keepLateResult = ctx.name === HANDLER_NAMES.remote;
    const options = { key, timeout, retry, undo: hasUndo ? "noop" : undefined, keepLateResult };
    try {
      await ctx.step(name, () => this.#runTry(step, place), options);
    } catch (error) {
      if (!isCaught || ctx.signal.aborted) throw error;
    }
  }

  async #runTry(step: PlannedStep, { ctx, clock, around: outer }: Place): Promise<Emitted[]> {
    const { random } = this;
    const { chunks: [before, after], timeoutMs } = step;
    const number = ++this.#tries;
    const failsAt = this.#fails(step.failShare) ? random.int(0, before + after) : undefined;
    const emitted: Emitted[] = [];
    const own = { hasChunks: false };
    const around = [...outer, own];
    const { signal } = ctx.currentStep();
    for (let at = 0;; at++) {
      if (at === before) await this.#runParts(step.inner, { ctx, clock, around });
      if (at === failsAt) {
        if (timeoutMs === undefined) throw new Error("the try fails as planned");
        await delay(timeoutMs + random.int(0, 300), { clock });
      }
      if (step.returnsEarly && signal.aborted) {
        // That result is stored, so its chunks must stay.
        if (ctx.name === HANDLER_NAMES.remote) return emitted;
        return own.hasChunks ? [...emitted, [++this.#chunks, "the rest that was cut off"]] : [];
      }
      if (at === before + after) return emitted;
      const value = this.#valueOf(step, `${number}.${at}`);
      emitted.push([++this.#chunks, digestOf(value)]);
      const accepted = ctx.emit(value);
      for (const one of around) one.hasChunks = true;
      this.afterEmit?.(ctx);
      if (step.awaits) await accepted;
      if (step.gapMs > 0) await delay(random.int(0, step.gapMs), { clock });
    }
  }

  #valueOf({ style }: PlannedStep, label: string): unknown {
    if (style === "equal") return "the";
    if (style === "large") return label.padEnd(this.random.int(1, 70_000), "é");
    return style === "burst" ? label : this.random.pick([label, `${label}\n\n`, { label }, null]);
  }

  #fails(share: number): boolean {
    return !this.isHealed && this.random.chance(share);
  }
}
