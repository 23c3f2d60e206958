/**
 * Events: small events from their submission to a handler. Orrery collects them into lists, and BullMQ has a job for each.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import { type BullMq, bullmq } from "./bullmq.ts";
import { BATCH, COMPLETION_MS_MAX, IN_FLIGHT, inFlight, PAYLOAD } from "./cases.ts";
import { CONCURRENCY, installed } from "./side.ts";

export const EVENT_WAYS = ["one at a time", "50 calls at once", "batches of 1,000"] as const;

export interface EventRound {
  readonly side: "orrery" | "bullmq";
  readonly way: typeof EVENT_WAYS[number];
  /** A multiple of `size` times `keys`, so that every list gets full. */
  readonly events: number;
  readonly size: number;
  readonly keys: number;
}

interface Sender {
  one(): Promise<unknown>;
  many(count: number): Promise<unknown>;
}

let handled = 0;

/** Starts a worker that counts the events which it gets, and ends with the process. */
export async function handleEvents(side: EventRound["side"], url: string): Promise<void> {
  if (side === "bullmq") {
    const { Worker } = await installed<BullMq>("bullmq");
    const options = { connection: { url }, concurrency: CONCURRENCY };
    return void await new Worker("bench", () => Promise.resolve(handled++), options)
      .waitUntilReady();
  }
  const { createWorker } = await installed<typeof Worker>("orrery/worker");
  const run = (_ctx: unknown, list: readonly unknown[]) => void (handled += list.length);
  await createWorker({ url, concurrency: CONCURRENCY, handlers: [{ name: "events", run }] })
    .start();
}

/** Resolves when the worker has got so many events since the last call. */
export async function untilHandled(events: number): Promise<number> {
  for (const endMs = Date.now() + COMPLETION_MS_MAX; handled < events; await sleep(5)) {
    if (Date.now() > endMs) throw new Error(`only ${handled} of ${events} events were handled`);
  }
  if (handled > events) throw new Error(`${handled} events were handled in place of ${events}`);
  handled = 0;
  return events;
}

/** Returns the part that is timed. */
export async function prepareEvents(
  url: string,
  round: EventRound,
): Promise<() => Promise<number>> {
  const { way, events } = round;
  const { one, many } = await senderOf(url, round);
  if (way !== "batches of 1,000") {
    return () => inFlight(way === "one at a time" ? 1 : IN_FLIGHT, events, one);
  }
  return async () => {
    for (let sent = 0; sent < events; sent += BATCH) await many(Math.min(BATCH, events - sent));
    return events;
  };
}

async function senderOf(url: string, { side, size, keys }: EventRound): Promise<Sender> {
  if (side === "bullmq") {
    const queue = await bullmq.connect(url);
    return {
      one: () => queue.add(PAYLOAD),
      many: (length) => queue.addMany(Array.from({ length }, () => ({ payload: PAYLOAD }))),
    };
  }
  const client = (await installed<typeof Client>("orrery/client")).createClient({ url });
  let sent = 0;
  const collect = () => ({ key: `key-${sent++ % keys}`, wait: "1h", size } as const);
  return {
    one: () => client.submit("events", PAYLOAD, { collect: collect() }),
    many: (length) =>
      client.submitMany(
        Array.from({ length }, () => ({ name: "events", payload: PAYLOAD, collect: collect() })),
      ),
  };
}
