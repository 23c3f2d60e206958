/**
 * Streams: how soon a chunk reaches its reader, and what many answers, many readers and long streams cost. On Redis.
 *
 * @module
 */
import { commandsProcessed } from "../harness/redis.ts";
import type { BenchOptions } from "../options.ts";
import { peakMiB } from "../orrery/node_process.ts";
import { figureTable, type Series } from "../report.ts";
import { Installation, type Run, totalUs } from "./installation.ts";
import type { Lags, StreamRound } from "./program/streams.ts";
import { STORES } from "./stores.ts";

/** 20 chunks a second, for 20 seconds. */
const PACED = { chunks: 400, everyMs: 50, chars: 16 } as const;
/** So many of these chunks almost fill a stream. */
const FULL = { answers: 1, readers: 1, chunks: 80_000, everyMs: 0, chars: 100 } as const;

type StreamRun = Run & Lags & { readonly commands: number; readonly mib: number };
type Case = Series<StreamRun> & { readonly nodes: number; readonly round: StreamRound };

const PACED_FIGURES = {
  "ms to the reader, median": ({ median }: StreamRun) => median,
  "p99": ({ p99 }: StreamRun) => p99,
  "µs of the nodes for a chunk": ({ us }: StreamRun) => us.nodes,
  "a node's peak memory, MiB": ({ mib }: StreamRun) => mib,
  "commands of Redis": ({ commands }: StreamRun) => commands,
};

const LONG_FIGURES = {
  "chunks a second": ({ rate }: StreamRun) => rate,
  "µs of all processes for a chunk": totalUs,
};

/** Returns two Markdown tables. */
export async function measureStreams({ pairs }: BenchOptions): Promise<string[]> {
  const paced = (title: string, nodes: number, answers: number, readers: number): Case => ({
    title,
    nodes,
    round: { ...PACED, answers, readers },
    runs: [],
  });
  const long = (title: string, chunks: number): Case => ({
    title,
    nodes: 1,
    round: { ...FULL, chunks },
    runs: [],
  });
  const watched = [
    paced("30 answers on three nodes", 3, 30, 3),
    paced("500 answers", 1, 500, 1),
    paced("one answer, one reader", 1, 1, 1),
    paced("one answer, 500 readers", 1, 1, 500),
  ];
  const [full, tenth] = [long("8 MiB", FULL.chunks), long("a tenth", FULL.chunks / 10)];
  for (let pair = 1; pair <= pairs; pair++) {
    for (const one of [...watched, full, tenth]) {
      one.runs.push(await runStreams(one));
      console.error(`streams, ${one.title}: ${JSON.stringify(one.runs.at(-1))}`);
    }
  }
  return [
    "Answers of 20 chunks a second, for 20 seconds\n",
    ...figureTable(PACED_FIGURES, watched, []),
    "One stream that is emitted as fast as possible\n",
    ...figureTable(LONG_FIGURES, [full, tenth], [[full, tenth]]),
  ];
}

async function runStreams({ nodes, round }: Case): Promise<StreamRun> {
  await using store = await STORES.redis();
  await using site = await Installation.start("worker", store, { nodes });
  await site.untilBalanced();
  await site.hold();
  await site.workers[0]!.ask("emitAnswers");
  await site.producer.ask("readAnswers", { ...FULL, answers: 10, chunks: 2_000 });
  const commands = () => commandsProcessed(store.redisPorts[0]!);
  const before = await commands();
  let lags: Lags | undefined;
  const timed = await site.measure(async () => {
    lags = await site.producer.ask("readAnswers", round);
    return round.answers * round.chunks;
  });
  const mib = Math.max(...site.nodes.map(({ pid }) => peakMiB(pid)));
  return { ...timed, ...lags!, mib, commands: await commands() - before };
}
