/**
 * Idle: the traffic between nodes without jobs and their store, and among the nodes, without the overhead of TCP and TLS. The versions run
 * at the same time, each on its own store.
 * @module
 */
import { ProxiedStore } from "../../tests/support/proxied_store.ts";
import { pause } from "../../tests/support/eventually.ts";
import { TcpProxy } from "../../tests/support/tcp_proxy.ts";
import { NODE_NAMES } from "../../tests/support/test_length.ts";
import { Workspace } from "../../tests/support/workspace.ts";
import { freePort } from "../harness/redis.ts";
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
      const peers: TcpProxy[] = [];
      for (const flags of nodes) {
        const args = [...flags];
        if (nodes.length > 1) {
          const port = freePort();
          const proxy = cleanUp.use(new TcpProxy(() => port));
          peers.push(proxy);
          args.push("--peer", `127.0.0.1:${port}`, "--advertise", `127.0.0.1:${proxy.port}`);
        }
        await workspace.start({ store: server.url, args, source });
      }
      sides.push({ setup, title, server, peers });
    }
  }
  await pause(SETTLE_MS);
  for (const { server, peers } of sides) {
    server.calls = server.sentBytes = server.readBytes = 0;
    for (const proxy of peers) proxy.pieces = proxy.bytes = 0;
  }
  await pause(seconds * 1_000);
  return table(
    [
      `idle nodes on ${store}`,
      "version",
      "calls/s",
      "bytes/s sent",
      "bytes/s read",
      "GB read a month",
      "messages/s between nodes",
      "bytes/s between nodes",
    ],
    sides.map(({ setup, title, server: { calls, sentBytes, readBytes }, peers }) => {
      const between = (["pieces", "bytes"] as const).map((name) =>
        peers.reduce((sum, proxy) => sum + proxy[name], 0)
      );
      const totals = [calls, sentBytes, readBytes, readBytes * MONTH_SECONDS / 1e9, ...between];
      return [setup, title, ...totals.map((total) => short(total / seconds))];
    }),
  );
}
