/**
 * Primaries: asks the servers that take writes who they are, after each change of the connections.
 * @module
 */
import { ServerWatch } from "../../server_watch.ts";
import type { RedisClient } from "./connection.ts";
import { primariesOf } from "./store_check.ts";

export class Primaries {
  readonly watch = new ServerWatch(Date.now);
  #isKnown = false;

  constructor(private readonly redis: RedisClient) {
    // In a Redis Cluster, the replica that takes over may have been connected all along.
    for (const event of ["ready", "+node", "-node"]) {
      redis.on(event, () => {
        this.#isKnown = false;
        this.watch.connected();
      });
    }
  }

  /** When the store is opened. */
  async begin(): Promise<void> {
    await this.identify();
    const infos = await Promise.all(primariesOf(this.redis).map((one) => one.info()));
    this.watch.primaryFor(Math.min(...infos.map(primaryForMs)));
  }

  /** Never rejects: the next call asks again. Some hosted servers don't say who they are. */
  async identify(): Promise<void> {
    if (this.#isKnown) return;
    this.#isKnown = true;
    const infos = await Promise.all(primariesOf(this.redis).map((one) => one.info("server")))
      .catch(() => []);
    if (infos.length === 0) this.#isKnown = false;
    else this.watch.saw(infos.flatMap((info) => /^run_id:(\w+)/m.exec(info)?.[1] ?? []));
  }
}

/** 0 if that isn't known, as for a replica that was promoted. */
function primaryForMs(info: string): number {
  const number = (name: string) => Number(new RegExp(`^${name}:(-?\\d+)`, "m").exec(info)?.[1]);
  if (number("second_repl_offset") !== -1) return 0;
  // The uptime is a difference of whole seconds.
  return 1_000 * number("uptime_in_seconds") + number("server_time_usec") / 1_000 % 1_000 || 0;
}
