/**
 * Builds `sdk/npm-bullmq/dist/`, the package `orrery-bullmq`: only `orrery/bullmq`, as its main module. npm runs it as
 * that package's `prepare`.
 *
 * ES modules import its CommonJS too, as they do BullMQ's: an application and `@nestjs/bullmq` must see the same
 * classes, even if they are different kinds of module.
 * @module
 */
import { ENTRIES, writeEntries } from "./entries.ts";

const DIST = "sdk/npm-bullmq/dist";

Deno.chdir(new URL("../..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
await writeEntries(DIST, {
  esm: [],
  commonJs: [ENTRIES.bullmq],
  typed: [ENTRIES.main, ENTRIES.client, ENTRIES.worker],
});
Deno.copyFileSync("LICENSE", `${DIST}/LICENSE`);
