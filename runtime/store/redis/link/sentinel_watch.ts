/**
 * SentinelWatch: leaves a primary as soon as a Sentinel names another one. After a planned failover the old one takes
 * writes for ten seconds more, and then drops them.
 *
 * It asks instead of subscribing to `+switch-master`: that needs further rights, and the Sentinel that leads the failover
 * sends it only when all replicas have followed.
 * @module
 */
import { builtinModule } from "../../../builtin_module_driver.ts";
import { Redis } from "../../../deps.ts";
import { REDIS_CALL_MS, REDIS_RECONNECT_MAX_MS } from "../../../limits.ts";
import { isConnectedTo } from "./connection.ts";

const ASK_EVERY_MS = 200;

export class SentinelWatch {
  readonly #sentinels: readonly Redis[];
  /** The primary that each has named last. */
  readonly #named = new Map<Redis, string>();
  readonly #timer = setInterval(
    () => this.#sentinels.forEach((one) => this.#ask(one)),
    ASK_EVERY_MS,
  );

  /** `clients`: those of one primary behind Sentinels. */
  constructor(private readonly clients: readonly Redis[]) {
    const { sentinels = [], sentinelUsername, sentinelPassword, sentinelTLS } = clients[0]!.options;
    this.#sentinels = sentinels.map(({ host, port }) => {
      const sentinel = new Redis(port!, host!, {
        ...(sentinelUsername && { username: sentinelUsername }),
        ...(sentinelPassword && { password: sentinelPassword }),
        ...(sentinelTLS && { tls: sentinelTLS }),
        enableReadyCheck: false,
        enableOfflineQueue: false,
        maxRetriesPerRequest: 0,
        connectTimeout: REDIS_CALL_MS,
        socketTimeout: REDIS_CALL_MS,
        disconnectTimeout: 0,
        retryStrategy: () => REDIS_RECONNECT_MAX_MS,
      });
      // Sentinels are there to stand in for each other.
      return sentinel.on("error", () => {}).on("ready", () => this.#ask(sentinel));
    });
  }

  close(): void {
    clearInterval(this.#timer);
    for (const sentinel of this.#sentinels) sentinel.disconnect();
  }

  /** Each answer counts once, because Sentinels may disagree. A first host name may be the primary's alias. */
  async #ask(sentinel: Redis): Promise<void> {
    const name = this.clients[0]!.options.name!;
    const answer = await sentinel.call("SENTINEL", "get-master-addr-by-name", name).catch(() =>
      null
    );
    if (!Array.isArray(answer)) return;
    const [before, primary] = [this.#named.get(sentinel), answer.join(" ")];
    const isAddress = builtinModule("node:net").isIP(answer[0]) !== 0;
    this.#named.set(sentinel, primary);
    if (before === primary || before === undefined && !isAddress) return;
    for (const client of this.clients) {
      if (!isConnectedTo(client, primary)) client.stream.destroy();
    }
  }
}
