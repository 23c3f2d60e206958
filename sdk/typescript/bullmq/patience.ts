/**
 * Patience: how long the calls of one queue object wait for a node, and how `close()` ends that wait.
 *
 * Intuition: programs exit after `close()`, so it waits for the calls that are under way, however many there are. But a
 * program must also be able to exit while no node is there. So `close()` watches the node, and gives the calls up when
 * that stays away. Calls keep their own time limit, up to the default one.
 * @module
 */
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { RedisOptions } from "./options.ts";

/** About as long as BullMQ's connection keeps a command while Redis is away. */
const OUTAGE_MS = 300_000;
/** After `close()`, all calls still outlast the restart of a node. */
const CLOSING_OUTAGE_MS = 10_000;
const ASK_EVERY_MS = 1_000;

export class Patience {
  readonly #givenUp = new AbortController();
  /** Aborts when `close()` gives the calls up. */
  readonly signal: AbortSignal = this.#givenUp.signal;

  /** `askNode` makes one request, without retries. */
  constructor(
    private readonly queue: string,
    private readonly askNode: () => Promise<unknown>,
    private readonly outageMs: number,
  ) {
    setMaxListeners(0, this.signal);
  }

  /** The pause between two tries of a call. Rejects if the call is given up. */
  wait(ms: number): Promise<void> {
    const { signal } = this;
    return sleep(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
  }

  /** Resolves when `calls` has settled, or when the calls are given up. */
  async close(calls: Promise<unknown>): Promise<void> {
    const done = new AbortController();
    await Promise.race([calls, this.#watchNode(done.signal)]).finally(() => done.abort());
  }

  async #watchNode(signal: AbortSignal): Promise<void> {
    const limitMs = Math.max(CLOSING_OUTAGE_MS, Math.min(this.outageMs, OUTAGE_MS));
    let answeredMs = Date.now();
    while (await sleep(ASK_EVERY_MS, true, { signal }).catch(() => false)) {
      const cause = await this.askNode().then(() => undefined, (error) => error);
      if (cause === undefined || cause.status < 500) answeredMs = Date.now();
      if (signal.aborted || Date.now() - answeredMs < limitMs) continue;
      const message = `Connection is closed. The queue ${this.queue} was closed while no node ` +
        "answered, so this call may not have taken effect. Await it before you call `close`";
      return this.#givenUp.abort(new Error(message, { cause }));
    }
  }
}

/** Programs that would rather fail than wait turn off ioredis's offline queue, or give it few retries. */
export function outageMsOf(connection: RedisOptions | undefined): number {
  const { enableOfflineQueue, maxRetriesPerRequest: retries = 20 }: RedisOptions =
    connection?.["options"] ?? connection ?? {};
  if (enableOfflineQueue === false) return 0;
  return retries === null ? Infinity : retries < 20 ? retries * 1_000 : OUTAGE_MS;
}
