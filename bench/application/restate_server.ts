/**
 * RestateServer: a server of Restate on free ports of this machine, in a folder of its own.
 *
 * Like SQLite, it syncs its log to the disk before it answers. Its telemetry is off, but it has no setting
 * against asking GitHub for its latest release when it starts.
 * @module
 */
import { setTimeout as delay } from "node:timers/promises";
import { freePort } from "../harness/redis.ts";
import { PROJECT, RESTATE_SERVER } from "./project.ts";
import type { Store } from "./stores.ts";

/** Its default of 24 is meant for larger machines. */
const PARTITIONS = 4;
const START_MS = 60_000;

/** A running server. Its `url` is the one for clients. */
export interface RestateServer extends Store {
  /** Resolves when the server knows the services that listen on this port. */
  register(port: number): Promise<void>;
}

export async function startRestate(): Promise<RestateServer> {
  // Not the system's temporary folder, which may be in memory.
  const dir = await Deno.makeTempDir({ dir: "data", prefix: "bench-store-" });
  const [admin, ingress] = [`127.0.0.1:${freePort()}`, `127.0.0.1:${freePort()}`];
  await Deno.writeTextFile(
    `${dir}/restate.toml`,
    `disable-telemetry = true
    log-filter = "error"
    listen-mode = "tcp"
    bind-ip = "127.0.0.1"
    bind-port = ${freePort()}
    advertised-host = "127.0.0.1"
    default-num-partitions = ${PARTITIONS}
    admin.bind-address = "${admin}"
    ingress.bind-address = "${ingress}"
    log-server.rocksdb-disable-wal-fsync = false`,
  );
  const child = new Deno.Command(`${PROJECT}/node_modules/${RESTATE_SERVER}/bin/restate-server`, {
    args: ["--config-file", "restate.toml"],
    cwd: dir,
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn();
  let hasEnded = false;
  const ended = child.status.then(() => hasEnded = true);
  return {
    url: `http://${ingress}`,
    pids: [child.pid],
    async register(port) {
      const deadlineMs = performance.now() + START_MS;
      const body = JSON.stringify({ uri: `http://127.0.0.1:${port}` });
      const request = { method: "POST", headers: { "content-type": "application/json" }, body };
      for (;; await delay(100)) {
        const problem = await fetch(`http://${admin}/deployments`, request)
          .then((answer) => answer.text().then((text) => answer.ok ? null : text))
          .catch(String);
        if (problem === null) return;
        if (hasEnded) throw new Error("Restate's server has ended before it was ready");
        if (performance.now() > deadlineMs) {
          throw new Error(`Restate's server didn't register the services: ${problem}`);
        }
      }
    },
    async [Symbol.asyncDispose]() {
      if (!hasEnded) child.kill("SIGKILL");
      await ended;
      await Deno.remove(dir, { recursive: true });
    },
  };
}
