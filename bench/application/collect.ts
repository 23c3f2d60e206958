/**
 * Collect: what an item costs in short and in long lists, and events a second beside BullMQ with a job for each. On Redis.
 *
 * @module
 */
import { appendedBytes } from "../harness/redis.ts";
import type { BenchOptions } from "../options.ts";
import { figureTable, type Series } from "../report.ts";
import { Installation, type Run, totalUs } from "./installation.ts";
import { EVENT_WAYS, type EventRound } from "./program/events.ts";
import { STORES } from "./stores.ts";

const EVENTS = { "one at a time": 10_000, "50 calls at once": 60_000, "batches of 1,000": 60_000 };
const WARM_UP_EVENTS = 2_000;

type EventsRun = Run & { readonly bytes: number };
type Contestant = Series<EventsRun> & Pick<EventRound, "side" | "size" | "keys">;

const FIGURES = {
  "events a second": ({ rate }: EventsRun) => rate,
  "µs an event": totalUs,
  "bytes written for an event": ({ bytes }: EventsRun) => bytes,
};

/** Returns a Markdown table for each way to submit. */
export async function measureCollect(options: BenchOptions): Promise<string[]> {
  const lines: string[] = [];
  for (const way of EVENT_WAYS) {
    const orrery = (size: number, keys: number): Contestant => {
      const title = `lists of ${size}, ${keys === 1 ? "one key" : `${keys} keys`}`;
      return { title, side: "orrery", size, keys, runs: [] };
    };
    const [short, long] = [orrery(100, 1), orrery(1_000, 1)];
    const spread = way === "one at a time" ? undefined : orrery(100, 200);
    const peer: Contestant = { title: "BullMQ", side: "bullmq", size: 1, keys: 1, runs: [] };
    const all = [short, long, ...spread ? [spread] : [], ...options.runs("bullmq") ? [peer] : []];
    for (let pair = 1; pair <= options.pairs; pair++) {
      for (const one of all) {
        one.runs.push(await runEvents({ ...one, way, events: EVENTS[way] }));
        console.error(`collect, ${way}, ${one.title}: ${JSON.stringify(one.runs.at(-1))}`);
      }
    }
    const pairs = [[long, short], [short, peer], [spread, peer]] as const;
    lines.push(
      `Events that are submitted in this way: ${way}\n`,
      ...figureTable(FIGURES, all, pairs),
    );
  }
  return lines;
}

async function runEvents({ side, way, events, size, keys }: EventRound): Promise<EventsRun> {
  await using store = await STORES.redis();
  await using site = await Installation.start(side === "orrery" ? "worker" : side, store);
  await site.hold();
  const worker = site.workers[0]!;
  await worker.ask("handleEvents", side);
  const run = async (round: EventRound) => {
    await site.producer.ask("prepareEvents", round);
    return await site.measure(async () => {
      await site.producer.ask("run");
      return await worker.ask("untilHandled", round.events);
    });
  };
  await run({ side, way, events: WARM_UP_EVENTS, size: 100, keys: 1 });
  const written = () => appendedBytes(store.redisPorts[0]!);
  const before = await written();
  const timed = await run({ side, way, events, size, keys });
  return { ...timed, bytes: Math.round((await written() - before) / events) };
}
