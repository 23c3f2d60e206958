/**
 * Package: builds `dist/`, the program and the libraries for npm, and `llms.txt`. npm runs it as `prepare`: before
 * `npm pack`, and when Orrery is installed from git.
 * @module
 */
import { bundleInPlace } from "./bundle/in_place.ts";
import { writeDist } from "./dist.ts";
import { llmsTxt } from "./llms_txt.ts";
import { readPages } from "./manual_links.ts";
import { ENTRIES, TEST_NODE_PACKAGES, writeEntries } from "./sdk/entries.ts";

const DIST = "dist";

Deno.chdir(new URL("..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
await writeDist(DIST);
await writeEntries(DIST, {
  esm: [ENTRIES.worker],
  commonJs: [ENTRIES.main, "gateway/client.ts", ENTRIES.worker, ENTRIES.bullmq, ENTRIES.testing],
});
await bundleInPlace(`${DIST}/testing.js`, {
  packages: TEST_NODE_PACKAGES,
  beside: ["mod.js", "gateway/client.js", "sdk/typescript/bullmq.js"].map((path) =>
    `${DIST}/${path}`
  ),
});
Deno.writeTextFileSync("llms.txt", llmsTxt(readPages(".")));
