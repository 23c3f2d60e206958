/**
 * Opening a store by its address.
 *
 *   sqlite:PATH       one file on this machine; missing folders are created
 *   sqlite::memory:   SQLite without a file: nothing survives
 *   redis://…         a Redis that several nodes share; rediss://, redis-sentinel://, redis-cluster://: redis/link/address.ts
 *   memory:           plain data structures: nothing survives
 * @module
 */
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import { MemoryStore } from "./memory.ts";
import type { Store, StoreParameters } from "./port.ts";
import { isRedisUrl } from "./redis/link/address.ts";
import type { CredentialFiles } from "./redis/link/credentials.ts";
import { SqliteStore } from "./sqlite/driver.ts";

export interface OpenStoreOptions {
  /** The clock of the `memory:` store; the others have their own. */
  readonly clock: Pick<Clock, "wallMs">;
  /** `full` (default): acknowledged writes survive a power failure; `normal`: only the end of the process. */
  readonly synchronous?: "full" | "normal";
  /** `replicated`: a write is acknowledged when a replica of Redis has it, too. Default `local`. */
  readonly durability?: "local" | "replicated";
  /** Passwords and certificates for Redis. */
  readonly credentials?: CredentialFiles;
  /** Storage groups of a Redis. Default 1. */
  readonly groups?: number;
  /** Called with problems that don't keep the store from working. */
  readonly warn?: (message: string) => void;
  /** Largest size of a SQLite file in pages of 4 KiB; at the bound writes fail as `full`. */
  readonly pagesMax?: number;
}

/** Opens or creates the store at `url`; rejects with a `Fault` (`store.open`). */
export async function openStore(
  url: string,
  parameters: StoreParameters,
  options: OpenStoreOptions,
): Promise<Store> {
  if (url === "memory:") return new MemoryStore(options.clock, parameters);
  const { warn = () => {} } = options;
  const { durability = "local", groups = 1, credentials = {} } = options;
  if (isRedisUrl(url)) {
    const { RedisStore } = await import("./redis/driver.ts");
    return await RedisStore.open({ url, warn, durability, groups, credentials, ...parameters });
  }
  if (durability !== "local" || groups !== 1) {
    const message = "store.durability and store.groups other than local and 1 need Redis";
    throw new Fault("store.open", "mismatch", { message });
  }
  const path = url.startsWith("sqlite:") ? url.slice("sqlite:".length) : "";
  if (path === "") {
    const message = `no store at ${
      JSON.stringify(withoutSecrets(url))
    }: use sqlite:PATH, redis://… or memory:`;
    throw new Fault("store.open", "mismatch", { message });
  }
  const { synchronous = "full", pagesMax } = options;
  return await SqliteStore.open({
    path,
    shards: parameters.shards,
    synchronous,
    ...(pagesMax === undefined ? {} : { pagesMax }),
    warn,
  });
}

/** An address may contain a password before its host. */
function withoutSecrets(url: string): string {
  return url.replace(/\/\/[^@/]*@/, "//…@");
}
