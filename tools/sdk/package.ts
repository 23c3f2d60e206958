/**
 * Builds `sdk/npm/dist/`, the package `orrery-sdk`: the client and the worker without the server. npm runs it as that
 * package's `prepare`.
 * @module
 */
import { ENTRIES, writeEntries } from "./entries.ts";

const DIST = "sdk/npm/dist";

Deno.chdir(new URL("../..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
const entries = [ENTRIES.main, ENTRIES.client, ENTRIES.worker];
await writeEntries(DIST, { esm: entries, commonJs: entries });
Deno.copyFileSync("LICENSE", `${DIST}/LICENSE`);
