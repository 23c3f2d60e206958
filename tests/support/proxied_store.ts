/**
 * ProxiedStore: a Redis or a PostgreSQL behind a proxy, which counts the calls and can delay the answers.
 * @module
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pause } from "./eventually.ts";
import { PostgresProcess } from "./postgres_process.ts";
import { RedisProcess } from "./redis_process.ts";

export const PROXIED_STORES = ["redis", "postgres"] as const;
export type ProxiedStoreName = typeof PROXIED_STORES[number];

/** Begins each command to Redis. */
const COMMAND = /\*\d+\r\n\$/;
/** Ends each answer of PostgreSQL. */
const READY = "Z\0\0\0\x05";

export class ProxiedStore implements AsyncDisposable {
  delayMs = 0;
  calls = 0;
  /** By the nodes. */
  sentBytes = 0;
  readBytes = 0;
  readonly #proxy = createServer({ noDelay: true }, (near) => this.#serve(near));

  private constructor(private readonly server: RedisProcess | PostgresProcess) {}

  static async start(name: ProxiedStoreName): Promise<ProxiedStore> {
    const server = await (name === "redis" ? RedisProcess : PostgresProcess).start();
    const store = new ProxiedStore(server);
    await once(store.#proxy.listen(0, "127.0.0.1"), "listening");
    return store;
  }

  /** The value for `--store`. */
  get url(): string {
    const { address, port } = this.#proxy.address() as AddressInfo;
    return this.server.url.replace(`127.0.0.1:${this.server.port}`, `${address}:${port}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]();
    await once(this.#proxy.close(), "close");
  }

  #serve(near: Socket): void {
    const far = connect({ host: "127.0.0.1", port: this.server.port, noDelay: true });
    let passed: Promise<unknown> = Promise.resolve();
    near.on("data", (bytes: Uint8Array) => {
      this.#count(bytes, this.server instanceof RedisProcess ? COMMAND : undefined);
      this.sentBytes += bytes.length;
      far.write(bytes);
    });
    far.on("data", (bytes: Uint8Array) => {
      this.#count(bytes, this.server instanceof RedisProcess ? undefined : READY);
      this.readBytes += bytes.length;
      const due = this.delayMs > 0 && pause(this.delayMs);
      passed = Promise.all([passed, due]).then(() => near.write(bytes));
    });
    near.on("error", () => {}).on("close", () => far.destroy());
    far.on("error", () => {}).on("close", () => passed.then(() => near.destroy()));
  }

  #count(bytes: Uint8Array, call: RegExp | string | undefined): void {
    if (call !== undefined) this.calls += new TextDecoder().decode(bytes).split(call).length - 1;
  }
}
