/**
 * Streams: answers that a worker emits, and their readers.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type { HandlerContext } from "../../../handler/define.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import { quantile } from "../../stats.ts";
import { installed } from "./side.ts";

/** One job's stream. */
interface Answer {
  readonly chunks: number;
  /** 0: as fast as the node takes them. */
  readonly everyMs: number;
  /** Of each chunk, which begins with the time of its call. */
  readonly chars: number;
}

export interface StreamRound extends Answer {
  readonly answers: number;
  /** Of each answer. They take turns over the nodes. */
  readonly readers: number;
}

/** From `ctx.emit` to a reader, ms. */
export interface Lags {
  readonly median: number;
  readonly p99: number;
}

/** Answers begin within this time, as those of different users would, ms. */
const SPREAD_MS = 1_000;

/** Starts a worker that ends with the process. */
export async function emitAnswers(urls: string): Promise<void> {
  const { createWorker } = await installed<typeof Worker>("orrery/worker");
  const run = (ctx: HandlerContext, { chunks, everyMs, chars }: Answer) =>
    ctx.step("answer", async () => {
      for (let at = 0, startMs = Date.now(); at < chunks; at++) {
        if (everyMs > 0) await sleep(Math.max(0, startMs + at * everyMs - Date.now()));
        await ctx.emit(`${Date.now()}`.padEnd(chars));
      }
    });
  const handlers = [{ name: "answer", run }];
  await createWorker({ url: urls.split(","), concurrency: 1_000, handlers }).start();
}

/** Submits the answers, and reads them to their ends. They begin when all readers have had time to connect. */
export async function readAnswers(urls: string, round: StreamRound): Promise<Lags> {
  const { createClient } = await installed<typeof Client>("orrery/client");
  const clients = urls.split(",").map((url) => createClient({ url }));
  const { answers, readers, ...answer } = round;
  const firstMs = answer.everyMs === 0 ? 0 : 3_000;
  const lags: number[] = [];
  const read = async (id: string, at: number) => {
    for await (const event of clients[at % clients.length]!.job(id).stream<string>()) {
      if (event.type === "chunk") lags.push(Date.now() - Number(event.value));
    }
  };
  await Promise.all(Array.from({ length: answers }, async (_, n) => {
    const delay = firstMs + Math.floor(n / answers * SPREAD_MS);
    const { id } = await clients[0]!.submit("answer", answer, { delay });
    await Promise.all(Array.from({ length: readers }, (_, at) => read(id, n + at)));
  }));
  const expected = answers * readers * answer.chunks;
  if (lags.length !== expected) throw new Error(`${lags.length} of ${expected} chunks arrived`);
  return { median: quantile(lags, 0.5), p99: quantile(lags, 0.99) };
}
