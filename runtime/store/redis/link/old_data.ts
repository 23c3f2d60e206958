/**
 * Old data: has Redis rewrite its append-only file, which otherwise keeps every value that was ever written.
 * @module
 */
import { Fault } from "../../../fault.ts";
import type { RedisClient } from "./connection.ts";
import { primariesOf } from "./store_check.ts";

/** Starts the rewrite on every primary that has such a file; Redis finishes it in the background. */
export async function rewriteAppendOnlyFiles(redis: RedisClient): Promise<void> {
  for (const server of primariesOf(redis)) {
    const info = await server.info("persistence");
    if (!/^aof_enabled:1/m.test(info)) continue;
    // One that is under way may have begun before the change.
    if (/^aof_rewrite_in_progress:1/m.test(info)) {
      const message = "Redis is rewriting its append-only file already";
      throw new Fault("store.erase", "unavailable", { message });
    }
    await server.bgrewriteaof();
  }
}
