/**
 * Redis as a kind of store. `link/address.ts` describes its URLs.
 * @module
 */
import type { StoreKind } from "../kind.ts";

/** The usual store of a cluster. */
export const REDIS: StoreKind = {
  title: "Redis",
  pattern: /^rediss?(-cluster|-sentinel)?:\/\/[^/\0][^\0]*$/,
  forms: ["redis://HOST:PORT", "rediss://…", "redis-sentinel://…", "redis-cluster://…"],
  shared: true,
  prefersIdRuns: true,
  backupAdvice: "redis-cli --rdb",
  settings: [
    "passwordFile",
    "sentinelPasswordFile",
    "tls",
    "durability",
    "groups",
    "acceptDataLoss",
  ],
  *settingProblems({ url, tls, passwordFile, sentinelPasswordFile }) {
    if (passwordFile && /[?&]password=/.test(url)) {
      yield { setting: "passwordFile", message: "store.url has a password, too: remove one" };
    }
    if (tls && !url.startsWith("rediss")) {
      yield { setting: "tls", message: "needs a store.url that begins with rediss" };
    }
    if (!sentinelPasswordFile) return;
    const setting = "sentinelPasswordFile";
    if (!/^rediss?-sentinel:/.test(url)) yield { setting, message: "needs redis-sentinel://…" };
    if (url.includes("sentinelPassword=")) {
      yield { setting, message: "store.url also has one: remove one of them" };
    }
  },
};
