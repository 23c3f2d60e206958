/**
 * PingConnection: a second connection to the primary that has the sessions, for round trips that measure packet loss.
 *
 * Intuition: on the usual connection, the next command reveals a lost packet, and TCP repairs it too soon for it to show.
 *
 * Invariant: redis.RS7. It is open only while pings are made. Until it is, they use the usual connection, so a server
 * that allows no further one fails no call.
 * @module
 */
import type { Timer } from "../../../clock.ts";
import type { Redis } from "../../../deps.ts";
import { systemClock } from "../../../system/system_clock.ts";
import { duplicateOf, primaryOf, type RedisClient } from "./connection.ts";
import { refusalCode } from "./faults.ts";

/** Without a ping for so long, it is closed, ms. */
const IDLE_MS = 15_000;
/** Between two attempts to open it, ms. */
const REOPEN_MS = 5_000;

/** One per store. */
export class PingConnection {
  #own: Redis | undefined;
  #idle: Timer | undefined;
  /** Monotonic, ms. */
  #openedMs = -Infinity;

  /** `slot`: where a Redis Cluster has the sessions. */
  constructor(private readonly redis: RedisClient, private readonly slot: number) {
    // The primary may be another one now.
    for (const event of ["ready", "+node", "-node"]) redis.on(event, () => this.close());
  }

  async ping(): Promise<void> {
    this.#idle?.cancel();
    this.#idle = systemClock.after(IDLE_MS, () => this.close());
    const primary = primaryOf(this.redis, this.slot);
    if (primary?.status === "ready" && (this.#own?.status ?? "end") === "end") this.#open(primary);
    const client = this.#own?.status === "ready" ? this.#own : primary ?? this.redis;
    await client.ping().catch((error: Error) => {
      // A user may lack the right to `PING`. That answer has made the round trip too.
      if (refusalCode(error.message) !== "NOPERM") throw error;
    });
  }

  /** The next ping opens it again. */
  close(): void {
    this.#idle?.cancel();
    this.#own?.disconnect();
    this.#own = undefined;
  }

  #open(primary: Redis): void {
    if (systemClock.monotonicMs() - this.#openedMs < REOPEN_MS) return;
    this.#openedMs = systemClock.monotonicMs();
    this.#own = duplicateOf(primary);
    this.#own.connect().catch(() => {}); // (redis.RS7)
  }
}
