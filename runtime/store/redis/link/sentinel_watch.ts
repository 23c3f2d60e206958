/**
 * SentinelWatch: leaves a primary as soon as a Sentinel names another one. After a planned failover the old one takes
 * writes for ten seconds more, and then drops them. It also collects the Sentinels' reports of the replicas.
 *
 * It asks instead of subscribing to `+switch-master`: that needs further rights, and the Sentinel that leads the failover
 * sends it only when all replicas have followed.
 * @module
 */
import { builtinModule } from "../../../builtin_module_driver.ts";
import { Redis } from "../../../deps.ts";
import { REDIS_CALL_MS, REDIS_RECONNECT_MAX_MS } from "../../../limits.ts";
import { isConnectedTo } from "./connection.ts";
import { refusalCode } from "./faults.ts";
import { SentinelReports } from "./sentinel_reports.ts";

const ASK_EVERY_MS = 200;
const REPORT_EVERY_MS = 1_000;

export class SentinelWatch {
  readonly reports: SentinelReports;
  readonly #sentinels: readonly Redis[];
  /** The primary that each has named last. */
  readonly #named = new Map<Redis, string>();
  readonly #timer = setInterval(
    () => this.#sentinels.forEach((one) => this.#ask(one)),
    ASK_EVERY_MS,
  );
  readonly #reportTimer = setInterval(
    () => this.#sentinels.forEach((one) => this.#askForReport(one)),
    REPORT_EVERY_MS,
  );

  /** `clients`: those of one primary behind Sentinels. */
  constructor(private readonly clients: readonly Redis[]) {
    const { sentinels = [], sentinelUsername, sentinelPassword, sentinelTLS } = clients[0]!.options;
    this.reports = new SentinelReports(sentinels.length);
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
      return sentinel.on("error", () => {}).on("ready", () => this.#askForReport(sentinel));
    });
  }

  close(): void {
    clearInterval(this.#timer);
    clearInterval(this.#reportTimer);
    for (const sentinel of this.#sentinels) sentinel.disconnect();
  }

  async #askForReport(sentinel: Redis): Promise<void> {
    // First: by the report of a new primary's replicas, the old one has none to wait for.
    this.#ask(sentinel);
    const at = this.#sentinels.indexOf(sentinel);
    try {
      const answer = await sentinel.call("SENTINEL", "replicas", this.clients[0]!.options.name!);
      this.reports.heard(at, answer as string[][]);
    } catch (error) {
      // A user may lack the right to ask.
      if (refusalCode((error as Error).message) === "NOPERM") this.reports.heard(at, []);
      else this.reports.missed(at);
    }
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
