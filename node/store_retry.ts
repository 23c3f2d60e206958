/**
 * StoreRetry: a node that starts while its store is unreachable waits for it.
 * @module
 */
import type { Config } from "../config/schema.ts";
import { retry } from "../runtime/async.ts";
import { Fault } from "../runtime/fault.ts";
import { STORE_RETRY_MAX_MS } from "../runtime/limits.ts";
import { openStore } from "../runtime/store/open_driver.ts";
import type { Store } from "../runtime/store/port.ts";
import { systemClock } from "../runtime/system/system_clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { Metrics } from "./metrics/metrics.ts";

/** The start was cancelled before the store could be opened. */
export class StartGivenUp extends Error {
  override readonly name = "StartGivenUp";
}

/**
 * Opens the store, and tries again until it works, the fault is permanent, or the start is cancelled: then {@link
 * StartGivenUp}.
 */
export async function untilReachable<Result>(
  { log, giveUp }: { readonly log: Log; readonly giveUp?: AbortSignal },
  reach: () => Promise<Result>,
): Promise<Result> {
  let lastMessage: string | undefined;
  const isRetriable = (error: unknown) => {
    if (!(error instanceof Fault) || !error.retryable) return false;
    // The same error's stack is logged only once.
    if (error.message === lastMessage) delete error.stack;
    lastMessage = error.message;
    log("error", "the store is unreachable; retrying", { event: "store.unreachable", error });
    return true;
  };
  try {
    return await retry(reach, {
      clock: systemClock,
      minTimeout: STORE_RETRY_MAX_MS,
      maxTimeout: STORE_RETRY_MAX_MS,
      signal: giveUp,
      isRetriable,
    });
  } catch (error) {
    if (giveUp?.aborted !== true || error !== giveUp.reason) throw error;
    throw new StartGivenUp("startup was aborted while the store was unreachable");
  }
}

/** The configured store, with metrics if they are on. Rejects with a `Fault`. */
export async function openConfiguredStore(
  { config, log, onlyReads = false }: {
    readonly config: Config;
    readonly log: Log;
    readonly onlyReads?: boolean;
  },
  metrics: Metrics | undefined,
): Promise<Store> {
  const { url, durability, groups, acceptDataLoss } = config.store;
  const store = await openStore(url, { shards: config.shards }, {
    clock: systemClock,
    warn: (message) => log("warn", message, { event: "store.warning" }),
    durability,
    groups,
    acceptDataLoss,
    onlyReads,
    credentials: config.store,
  });
  return metrics?.store.wrap(store) ?? store;
}
