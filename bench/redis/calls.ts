/**
 * Calls: how many scripts and commands a Redis has run, by its own statistics.
 * @module
 */
import { Redis } from "../../runtime/deps.ts";

export interface Calls {
  readonly scripts: number;
  /** All other commands, with those that scripts call. */
  readonly commands: number;
}

/** The sums of the servers on these ports of this machine, since the last call. */
export async function takeCalls(ports: readonly number[]): Promise<Calls> {
  const calls = { scripts: 0, commands: 0 };
  for (const port of ports) {
    const options = { enableReadyCheck: false, disableClientInfo: true };
    const redis = new Redis({ host: "127.0.0.1", port, ...options });
    try {
      const stats = await redis.info("commandstats");
      await redis.config("RESETSTAT");
      for (const [, name = "", count] of stats.matchAll(/^cmdstat_(\w+)\S*?:calls=(\d+)/gm)) {
        if (name === "config" || name === "hello") continue;
        calls[name.startsWith("eval") ? "scripts" : "commands"] += Number(count);
      }
    } finally {
      redis.disconnect();
    }
  }
  return calls;
}
