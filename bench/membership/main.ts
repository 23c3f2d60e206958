/**
 * `deno task bench:membership NAME [--versions tree,RELEASE] [--store redis|postgres] [--seconds N] [--kills N]`
 * `[--hogs N] [--down SECONDS]`
 *
 * What it costs to keep a cluster together, in this source and in the last release. Prints a Markdown table.
 * @module
 */
import { parseArgs } from "node:util";
import { PROXIED_STORES } from "../../tests/support/proxied_store.ts";
import { folderOfRelease, type Release, RELEASES } from "../../tests/support/previous_release.ts";
import { measureFailover } from "./failover.ts";
import { measureIdle } from "./idle.ts";
import { measureFlapping, measureOutage, measureOverload, measureUpgrade } from "./moves.ts";

const BENCHMARKS = new Map([
  ["overload", measureOverload],
  ["flapping", measureFlapping],
  ["outage", measureOutage],
  ["upgrade", measureUpgrade],
  ["failover", measureFailover],
  ["idle", measureIdle],
]);

const { values, positionals: [name = ""] } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    versions: { type: "string", default: `tree,${RELEASES[0]}` },
    store: { type: "string", default: "redis" },
    seconds: { type: "string", default: "60" },
    kills: { type: "string", default: "10" },
    down: { type: "string", default: "7" },
    hogs: { type: "string", default: `${4 * navigator.hardwareConcurrency}` },
  },
});

function refuse(text: string): never {
  console.error(text);
  Deno.exit(2);
}

function count(flag: "seconds" | "kills" | "hogs" | "down"): number {
  return /^[1-9]\d*$/.test(values[flag])
    ? Number(values[flag])
    : refuse(`--${flag} is a number from 1`);
}

const measure = BENCHMARKS.get(name) ?? refuse(`name one of ${[...BENCHMARKS.keys()].join(", ")}`);
const store = PROXIED_STORES.find((one) => one === values.store) ??
  refuse("--store is redis or postgres");
if (name === "failover" && store !== "redis") refuse("failover runs only on Redis");
const counts = {
  seconds: count("seconds"),
  kills: count("kills"),
  hogs: count("hogs"),
  down: count("down"),
};
const versions = await Array.fromAsync(values.versions.split(","), async (title) => {
  if (title === "tree") return { title, source: undefined };
  if (!RELEASES.includes(title as Release)) refuse(`--versions is some of tree,${RELEASES}`);
  return { title, source: await folderOfRelease(title as Release) };
});
console.log((await measure({ versions, store, ...counts })).join("\n"));
