/**
 * Idle: the calls to the store of a node without jobs. The versions run at the same time, each on its own store.
 * @module
 */
import { ProxiedStore } from "../../tests/drills/store.ts";
import { pause } from "../../tests/support/eventually.ts";
import { NODE_NAMES } from "../../tests/support/test_length.ts";
import { Workspace } from "../../tests/support/workspace.ts";
import { short, table } from "../report.ts";
import type { Options } from "./options.ts";

/** Longer than a node takes to reach its slowest pace, ms. */
const SETTLE_MS = 25_000;
/** The flags of each node. */
const SETUPS = {
  "alone": [[]],
  "with --peer none": [["--peer", "none"]],
  "one of three": NODE_NAMES.map((name) => ["--id", name]),
};

export async function measureIdle({ versions, store, seconds }: Options): Promise<string[]> {
  await using cleanUp = new AsyncDisposableStack();
  const sides = [];
  for (const [setup, nodes] of Object.entries(SETUPS)) {
    for (const { title, source } of versions) {
      const server = cleanUp.use(await ProxiedStore.start(store));
      const workspace = cleanUp.use(await Workspace.create());
      for (const args of nodes) await workspace.start({ store: server.url, args, source });
      sides.push({ setup, title, server, nodeSeconds: nodes.length * seconds });
    }
  }
  await pause(SETTLE_MS);
  for (const { server } of sides) server.calls = server.bytes = 0;
  await pause(seconds * 1_000);
  return table(
    [`an idle node on ${store}`, "version", "calls/s", "bytes/s"],
    sides.map((
      { setup, title, server: { calls, bytes }, nodeSeconds },
    ) => [setup, title, short(calls / nodeSeconds), short(bytes / nodeSeconds)]),
  );
}
