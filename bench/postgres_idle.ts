/**
 * PostgresIdle: what a node without jobs costs its PostgreSQL, before and after a call of `orrery.submit`.
 * @module
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { PostgresProcess } from "../tests/support/postgres_process.ts";
import type { BenchOptions } from "./options.ts";
import { startNodeProcess } from "./orrery/node_process.ts";
import { table } from "./report.ts";

/** Longer than the node takes to reach its slowest pace, ms. */
const SETTLE_MS = 25_000;
const MONTH_SECONDS = 30 * 86_400;
/** The message that ends each of the server's answers. */
const READY = "Z\0\0\0\x05I";

/** Returns a Markdown table. */
export async function measurePostgresIdle({ seconds }: BenchOptions): Promise<string[]> {
  await using cleanUp = new AsyncDisposableStack();
  const server = cleanUp.use(await PostgresProcess.start());
  const counted = { queries: 0, sent: 0, received: 0 };
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: "127.0.0.1", port: server.port, noDelay: true });
    near.on("data", (bytes) => counted.received += bytes.length);
    far.on("data", (bytes) => {
      counted.sent += bytes.length;
      if (bytes.includes(READY)) counted.queries++;
    });
    near.on("error", () => far.destroy()).pipe(far).on("error", () => near.destroy()).pipe(near);
  }).listen(0, "127.0.0.1");
  cleanUp.defer(() => void proxy.close());
  await once(proxy, "listening");
  const { port } = proxy.address() as AddressInfo;
  const node = await startNodeProcess(server.url.replace(`:${server.port}/`, `:${port}/`));
  cleanUp.defer(() => node.stop("SIGTERM"));

  const measure = async (title: string) => {
    await sleep(SETTLE_MS);
    Object.assign(counted, { queries: 0, sent: 0, received: 0 });
    await sleep(seconds * 1_000);
    const monthly = (bytes: number) => (bytes / seconds * MONTH_SECONDS / 1e9).toFixed(1);
    const { queries, sent, received } = counted;
    return [title, (queries / seconds).toFixed(1), monthly(sent), monthly(received)];
  };
  const unused = await measure("a new store");
  await server.sql("select orrery.submit('bench-later', delay => '1 day')");
  return table(
    ["an idle node on", "queries/s", "from the server, GB a month", "to the server"],
    [unused, await measure("one with a call of orrery.submit")],
  );
}
