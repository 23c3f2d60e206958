/**
 * Idle: the traffic between nodes without jobs and their store, without the overhead of TCP and TLS. The versions run
 * at the same time, each on its own store.
 * @module
 */
import { ProxiedStore } from "../../tests/support/proxied_store.ts";
import { pause } from "../../tests/support/eventually.ts";
import { NODE_NAMES } from "../../tests/support/test_length.ts";
import { Workspace } from "../../tests/support/workspace.ts";
import { short, table } from "../report.ts";
import type { Options } from "./options.ts";

/** Longer than a node takes to reach its slowest pace, ms. */
const SETTLE_MS = 25_000;
const MONTH_SECONDS = 30 * 86_400;
/** The flags of each node. */
const SETUPS = {
  "one": [[]],
  "one with --peer none": [["--peer", "none"]],
  "three": NODE_NAMES.map((name) => ["--id", name]),
};

export async function measureIdle({ versions, store, seconds }: Options): Promise<string[]> {
  await using cleanUp = new AsyncDisposableStack();
  const sides = [];
  for (const [setup, nodes] of Object.entries(SETUPS)) {
    for (const { title, source } of versions) {
      const server = cleanUp.use(await ProxiedStore.start(store));
      const workspace = cleanUp.use(await Workspace.create());
      for (const args of nodes) await workspace.start({ store: server.url, args, source });
      sides.push({ setup, title, server });
    }
  }
  await pause(SETTLE_MS);
  for (const { server } of sides) server.calls = server.sentBytes = server.readBytes = 0;
  await pause(seconds * 1_000);
  return table(
    [
      `idle nodes on ${store}`,
      "version",
      "calls/s",
      "bytes/s sent",
      "bytes/s read",
      "GB read a month",
    ],
    sides.map(({ setup, title, server: { calls, sentBytes, readBytes } }) => {
      const totals = [calls, sentBytes, readBytes, readBytes * MONTH_SECONDS / 1e9];
      return [setup, title, ...totals.map((total) => short(total / seconds))];
    }),
  );
}
