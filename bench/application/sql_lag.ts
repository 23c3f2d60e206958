/**
 * SqlLag: the time from an application's call of `orrery.submit`, with its commit, to the start of the job's handler.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../runtime/store/postgres/deps.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import type { BenchOptions } from "../options.ts";
import { describe, table } from "../report.ts";
import { quantile, summarize } from "../stats.ts";
import { Installation } from "./installation.ts";
import { STORES } from "./stores.ts";

/** Transactions a second. The first is so low that the node polls at its slower pace. */
const RATES = [5, 1_000];
const CONNECTIONS = 8;
/** Jobs of this first time start the sandbox, and don't count, ms. */
const WARM_UP_MS = 2_000;

/** Returns a Markdown table. */
export async function measureSqlLag(options: BenchOptions): Promise<string[]> {
  const rows: string[][] = [];
  for (const program of (["folder", "worker"] as const).filter(options.runs)) {
    for (const rate of RATES) {
      const runs: number[][] = [];
      for (let pair = 0; pair < options.pairs; pair++) {
        await using store = await STORES.postgres();
        await using site = await Installation.start(program, store);
        await submitAt(store.url, { rate: 200, overMs: WARM_UP_MS });
        const ids = await submitAt(store.url, { rate, overMs: options.seconds * 1_000 });
        const client = createClient({ url: site.nodes[0]!.url.origin });
        runs.push(
          await Array.fromAsync(ids, async (id) => Number(await client.job(id).result())),
        );
      }
      const at = (part: number) => describe(summarize(runs.map((lags) => quantile(lags, part))));
      rows.push([program, `${rate}`, at(0.5), at(0.99), at(1)]);
    }
  }
  return [
    "From the call of orrery.submit, including its commit, to the start of the handler, in ms:\n",
    ...table(["program", "transactions/s", "median", "p99", "worst"], rows),
  ];
}

/** Commits one job in each transaction, evenly spaced. Each returns how long after its call it started. */
async function submitAt(url: string, { rate, overMs }: { rate: number; overMs: number }) {
  const connections = Array.from(
    { length: CONNECTIONS },
    () => new Client({ connectionString: url }),
  );
  await Promise.all(connections.map((connection) => connection.connect()));
  const [ids, startMs, count] = [[] as string[], Date.now(), rate * overMs / 1_000];
  await Promise.all(connections.map(async (connection, first) => {
    for (let at = first; at < count; at += CONNECTIONS) {
      await sleep(Math.max(0, startMs + at * 1_000 / rate - Date.now()));
      const values = [JSON.stringify({ dueMs: Date.now() })];
      const text = "select orrery.submit('work', $1)";
      const { rows } = await connection.query({ text, values, rowMode: "array" });
      ids.push(rows?.[0]?.[0] as string);
    }
    await connection.end();
  }));
  return ids;
}
