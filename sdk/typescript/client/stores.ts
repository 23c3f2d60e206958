/**
 * Stores: finds out whether the addresses of a client belong to one cluster.
 * @module
 */
import { withoutPassword } from "./failures.ts";

/** The pause between two rounds of questions doubles from the first value to the second, ms. */
const PAUSE_MS_MIN = 1_000;
const PAUSE_MS_MAX = 60_000;

/** What counts of an answer to `GET /readyz`. */
interface ReadyAnswer {
  readonly status: number;
  readonly headers: { get(name: string): unknown };
}

/**
 * Returns a function that asks the addresses which haven't answered yet, and warns once if two stores differ. That
 * function returns undefined if nothing is due.
 */
export function storeComparison(
  urls: readonly string[],
  warn: (text: string) => void,
): (ask: (url: string) => Promise<ReadyAnswer>) => Promise<unknown> | undefined {
  const urlsByStore = new Map<unknown, string>();
  const toAsk = [...urls];
  let dueMs = 0;
  let pauseMs = PAUSE_MS_MIN;
  return (ask) => {
    if (toAsk.length === 0 || performance.now() < dueMs) return;
    dueMs = performance.now() + pauseMs;
    pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
    return Promise.all(
      toAsk.splice(0).map(async (url) => {
        const answer = await ask(url).catch(() => {});
        const store = answer?.headers.get("node-store");
        // A proxy answers with a server's error for a node that is down.
        if (!answer || !store && answer.status >= 500) toAsk.push(url);
        if (!store || urlsByStore.has(store) || urlsByStore.set(store, url).size !== 2) return;
        const [other] = urlsByStore.values();
        warn(withoutPassword(
          `${url} has another store than ${other}, and so other jobs. Give only the addresses of one cluster`,
        ));
      }),
    );
  };
}
