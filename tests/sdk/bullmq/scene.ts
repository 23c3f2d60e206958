/**
 * Scene: what a scenario needs to use one queue, on BullMQ or on `orrery/bullmq`.
 * @module
 */
import assert from "node:assert/strict";
import type * as Layer from "../../../sdk/typescript/bullmq.ts";
import type { Job, Processor, Queue, QueueEvents, Worker } from "../../../sdk/typescript/bullmq.ts";
import { eventually } from "../../support/eventually.ts";

/** Longer than any test. */
export const HOUR_MS = 3_600_000;

export interface Side {
  readonly library: typeof Layer;
  readonly connection: Layer.ConnectionOptions;
}

let scenes = 0;

export class Scene implements AsyncDisposable {
  readonly name = `{queue ${++scenes}}`;
  readonly queue: Queue;
  readonly #open: { close(): Promise<void> }[] = [];
  readonly #errors: Error[] = [];
  readonly #gates: (() => void)[] = [];

  constructor(readonly side: Side) {
    this.queue = this.queueWith({});
  }

  queueWith(opts: Layer.QueueOptions, name = this.name): Queue {
    const { library, connection } = this.side;
    return this.#keep(new library.Queue(name, { connection, ...opts }));
  }

  worker(
    processor: Processor | string | URL,
    opts: Layer.WorkerOptions = {},
    name = this.name,
  ): Worker {
    const { library, connection } = this.side;
    const worker = new library.Worker(name, processor, { connection, ...opts });
    return this.#keep(worker.on("error", (error) => this.#errors.push(error)));
  }

  async events(): Promise<QueueEvents> {
    const { library, connection } = this.side;
    // BullMQ's would miss the events before its first read.
    const from = "url" in connection ? {} : { lastEventId: "0" };
    const events = this.#keep(new library.QueueEvents(this.name, { connection, ...from }));
    await events.waitUntilReady();
    return events.on("error", (error) => this.#errors.push(error));
  }

  /** Holds processors until it is opened, or the scene ends. */
  gate(): { readonly passed: Promise<void>; readonly open: () => void } {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#gates.push(resolve);
    return { passed: promise, open: resolve };
  }

  /** Runs a worker until `count` attempts have ended; returns the event and the job's fields at each end. */
  async run(count: number, processor: Processor | string | URL, opts: Layer.WorkerOptions = {}) {
    const ends: unknown[] = [];
    const worker = this.worker(processor, opts)
      .on("completed", (job, result) => ends.push(["completed", result, fieldsOf(job)]))
      .on("failed", (job, error) => ends.push(["failed", error.message, fieldsOf(job)]));
    await until(() => ends.length >= count);
    await worker.close();
    return ends;
  }

  /** The messages of the `error` events so far, which then don't fail the scene. */
  takeErrors(): string[] {
    return this.#errors.splice(0).map(({ message }) => message);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const open of this.#gates) open();
    await Promise.all(this.#open.map((one) => one.close()));
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  #keep<One extends { close(): Promise<void> }>(one: One): One {
    this.#open.push(one);
    return one;
  }
}

export async function until(holds: () => unknown): Promise<void> {
  await eventually(async () => await holds() || undefined, { what: String(holds) });
}

/** What both sides must agree on: no generated id, and no time. */
export function fieldsOf(job: Job | undefined): unknown {
  if (job === undefined) return "none";
  const { name, data, priority, progress, attemptsMade, deduplicationId, opts } = job;
  const { attempts, backoff, removeOnComplete, removeOnFail, jobId } = opts;
  return JSON.parse(JSON.stringify({
    id: jobId === undefined || job.repeatJobKey ? undefined : job.id,
    ...{ name, data, priority, progress, attemptsMade, deduplicationId },
    opts: { attempts, backoff, removeOnComplete, removeOnFail },
    // In its event, BullMQ's job lacks a result such as 0.
    returnvalue: job.returnvalue || null,
    failedReason: job.failedReason ?? null,
    stacks: job.stacktrace?.length ?? 0,
    hasBegun: !!job.processedOn,
    hasEnded: !!job.finishedOn,
  }));
}

/** The value, or that it was refused: messages are each side's own. */
export function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.then((value) => value ?? null, () => "rejected");
}

export function fail(message: string): never {
  throw new Error(message);
}

export function withVariable(name: string, value: string): Disposable {
  Deno.env.set(name, value);
  return { [Symbol.dispose]: () => Deno.env.delete(name) };
}

/** Plays each scenario on `orrery/bullmq` and on BullMQ 5, which must have the same outcome. */
export async function compareOn(
  test: Deno.TestContext,
  sides: readonly [ours: Side, real: Side],
  scenarios: Record<string, (scene: Scene) => unknown>,
): Promise<void> {
  for (const [name, scenario] of Object.entries(scenarios)) {
    await test.step(name, async () => {
      const outcomes: unknown[] = [];
      for (const side of sides) {
        await using scene = new Scene(side);
        await scene.queue.waitUntilReady();
        outcomes.push(await scenario(scene));
      }
      assert.deepEqual(outcomes[0], outcomes[1]);
    });
  }
}
