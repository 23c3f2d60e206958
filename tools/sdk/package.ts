/**
 * Builds `sdk/npm/dist/`, the package `orrery-sdk`: the client, the worker and the test node, without the server. npm
 * runs it as that package's `prepare`.
 * @module
 */
import { ENTRIES, writeEntries } from "./entries.ts";
import { writeTestNode } from "./test_node_bundle.ts";

const DIST = "sdk/npm/dist";

Deno.chdir(new URL("../..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
const entries = [ENTRIES.main, ENTRIES.client, ENTRIES.worker, ENTRIES.bullmq];
await writeEntries(DIST, { esm: entries, commonJs: entries, typed: [ENTRIES.testing] });
await writeTestNode(DIST);
Deno.copyFileSync("LICENSE", `${DIST}/LICENSE`);
