/**
 * The supervisor's real processes: each repeats its command line, and has an IPC channel to it.
 *
 * A node drains when its channel closes, so none outlives a supervisor that was killed.
 * @module
 */
import { V8_FLAGS } from "../../runtime/memory/v8_flags.ts";
import { spawn } from "node:child_process";
import process from "node:process";
import { formatEndpoint } from "../../config/endpoint.ts";
import { processCount } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { type Layout, LAYOUT_VARIABLE, nodesOf } from "./layout.ts";
import { ProcessSupervisor, type SupervisedProcess } from "./supervisor.ts";

/** What a node tells its supervisor: it has started, or was asked over HTTP to drain. */
type Report = "started" | "drain";

/** How Deno runs a node: as `deno task node` does, and with the API for sharing a port. */
const DENO_FLAGS = [
  ...["net", "read", "write", "env", "run", "sys", "ffi"].map((kind) => `--allow-${kind}`),
  ...["--quiet", "--no-prompt", "--unstable-net", "--unstable-worker-options"],
  "--unstable-no-legacy-abort",
  V8_FLAGS,
];

/** Starts the processes of `config`. Throws when their port is taken. */
export function superviseProcesses(
  { node }: Config,
  { log, onDrain }: { readonly log: Log; readonly onDrain: () => void },
): ProcessSupervisor {
  if (Deno.build.os !== "linux") {
    throw new Error(
      "--processes needs Linux; on this system, start separate nodes on different ports",
    );
  }
  const layout = layOut(node);
  const ids = layout.nodes.map(({ id }) => id);
  const supervisor = new ProcessSupervisor({
    clock: systemClock,
    log,
    exit: Deno.exit,
    spawn: (id) => spawnNode({ ...layout, index: ids.indexOf(id) }, onDrain),
  });
  for (const id of ids) supervisor.start(id);
  return supervisor;
}

/** In a supervised process: calls `drain` when the supervisor wants it or is gone. Returns the way to report to it. */
export function joinSupervisor(drain: () => void): (report: Report) => void {
  process.on("disconnect", drain);
  if (!process.connected) queueMicrotask(drain);
  return (report) => void process.send?.(report, () => {});
}

/** Listens on the HTTP port without sharing it first: two commands must not share one by mistake. */
function layOut(node: Config["node"]): Omit<Layout, "index"> {
  using listeners = new DisposableStack();
  const take = (host: string, port = 0): number => {
    try {
      return listeners.use(Deno.listen({ hostname: host, port })).addr.port;
    } catch (cause) {
      const why = `${(cause as Error).message}; use --http and --peer to choose other addresses`;
      throw new Error(`cannot listen on ${formatEndpoint({ host, port })}: ${why}`, { cause });
    }
  };
  const httpPort = take(node.http.host, node.http.port);
  return { httpPort, nodes: nodesOf(node, { count: processCount(node), freePort: take }) };
}

function spawnNode(layout: Layout, onDrain: () => void): SupervisedProcess {
  // The package is JavaScript, and finds what it imports where npm has put it.
  const imports = Deno.mainModule.endsWith(".js")
    ? ["--no-config", "--node-modules-dir=manual"]
    : [];
  const args = ["run", ...DENO_FLAGS, ...imports, Deno.mainModule, ...Deno.args];
  const child = spawn(Deno.execPath(), args, {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
    env: { ...Deno.env.toObject(), [LAYOUT_VARIABLE]: JSON.stringify(layout) },
  });
  let started = false;
  child.on("message", (report: Report) => {
    if (report === "started") started = true;
    else onDrain();
  });
  return {
    ended: new Promise((resolve) => {
      child.on("exit", (code, signal) => resolve({ code: code ?? 1, signal }));
      child.on("error", () => resolve({ code: 1, signal: null }));
    }),
    hasStarted: () => started,
    drain: () => void (child.connected && child.disconnect()),
    signal(name) {
      try {
        // Deno's `child.kill` also disconnects, which would drain the process.
        Deno.kill(child.pid!, name);
      } catch {
        // It has just ended.
      }
    },
  };
}
