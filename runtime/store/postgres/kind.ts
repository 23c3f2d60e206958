/**
 * PostgreSQL as a kind of store. `link/address.ts` describes its URLs.
 * @module
 */
import type { StoreKind } from "../kind.ts";

/** For one node or a cluster, often in the application's own database. */
export const POSTGRES: StoreKind = {
  title: "PostgreSQL",
  pattern: /^postgres(ql)?:\/\/[^\0]+$/,
  forms: ["postgres://USER@HOST/DATABASE"],
  shared: true,
  prefersIdRuns: true,
  backupAdvice: "pg_dump",
  settings: ["passwordFile", "tls", "durability", "acceptDataLoss"],
  *settingProblems({ url, tls }) {
    if (tls && /[?&]sslmode=(disable|allow|prefer)(&|$)/.test(url)) {
      yield { setting: "tls", message: "needs sslmode=verify-full in store.url, or no sslmode" };
    }
  },
};
