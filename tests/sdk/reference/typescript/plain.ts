/**
 * PlainContext: the context of the reference in TypeScript. It stores nothing, and never suspends, replays or retries.
 * @module
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Payload } from "../questions.ts";
import { ask, undo } from "./outside.ts";

type Run = (ctx: PlainContext, payload: Payload) => Promise<unknown>;
/** Programs give a text only for a time that never passes. */
type Duration = number | string;

class Continued {
  constructor(readonly payload: Payload) {}
}

export class PlainContext {
  readonly lastCheckpoint = null;
  /** The results of the steps and calls with an undo. */
  readonly #undoable: unknown[] = [];

  constructor(private readonly program: string, private readonly run: Run) {}

  async step(_name: string, work: () => unknown, options?: { undo?: string }): Promise<unknown> {
    const result = asJson(await work());
    if (options?.undo !== undefined) this.#undoable.push(result);
    return result;
  }

  continueAsNew(payload: Payload): Continued {
    return new Continued(payload);
  }

  async checkpoint(): Promise<void> {}

  async submit(_handler: string, value: Payload): Promise<void> {
    await ask({ op: "submitted", place: this.program, value });
  }

  currentStep() {
    return { cursor: null, saveCursor: async () => {} };
  }

  postpone(): void {}

  patched(): boolean {
    return true;
  }

  async sleep(ms: Duration): Promise<void> {
    await passing(ms);
    await ask({ op: "slept", place: this.program, value: ms as number });
  }

  /** A program causes each signal before the wait that is to get it, so a wait that finds none never gets one. */
  async waitFor(name: string, { timeout = "for ever" }: { timeout?: Duration } = {}) {
    return await ask({ op: "take", place: `${this.program}.${name}` }) ?? await passing(timeout);
  }

  /** Runs a job to its end. */
  async call(handler: string, payload: Payload, options?: { undo?: string }): Promise<unknown> {
    const ctx = new PlainContext(this.program, this.run);
    const result = await this.run(ctx, asJson(payload) as Payload).catch(async (error) => {
      for (const done of ctx.#undoable.toReversed()) await undo(done);
      throw error;
    });
    if (!(result instanceof Continued)) return await this.step(handler, () => result, options);
    await ask({ op: "continued", place: this.program });
    return await this.call(handler, result.payload);
  }

  async callEach(
    handler: string,
    items: Iterable<Payload> | AsyncIterable<Payload>,
    { maxFailures = Infinity } = {},
  ) {
    const outcomes: { state: string; result?: unknown }[] = [];
    const failed = () => outcomes.filter(({ state }) => state !== "completed").length;
    for await (const item of items) {
      outcomes.push(
        failed() >= maxFailures ? { state: "cancelled" } : await this.call(handler, item).then(
          (result) => ({ state: "completed", result }),
          () => ({ state: "failed" }),
        ),
      );
    }
    return {
      total: outcomes.length,
      failed: failed(),
      async *[Symbol.asyncIterator]() {
        yield* outcomes;
      },
    };
  }
}

function passing(duration: Duration): Promise<void> {
  return typeof duration === "number" ? pause(Math.max(0, duration)) : new Promise(() => {});
}

function asJson(value: unknown): unknown {
  const plain = (_key: string, one: unknown) =>
    one instanceof Map ? Object.fromEntries(one) : one instanceof Set ? [...one] : one;
  return JSON.parse(JSON.stringify(value ?? null, plain));
}
