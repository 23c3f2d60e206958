/**
 * Builds `sdk/npm-bullmq/dist/`, the package `orrery-bullmq`: only `orrery/bullmq`, as its main module. npm runs it as
 * that package's `prepare`.
 * @module
 */
import { ENTRIES, writeEntries } from "./entries.ts";

const DIST = "sdk/npm-bullmq/dist";

Deno.chdir(new URL("../..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
await writeEntries(DIST, {
  esm: [ENTRIES.bullmq],
  commonJs: [ENTRIES.bullmq],
  typed: [ENTRIES.main, ENTRIES.client, ENTRIES.worker],
});
Deno.copyFileSync("LICENSE", `${DIST}/LICENSE`);
