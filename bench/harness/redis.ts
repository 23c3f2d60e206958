/**
 * Redis: a separate server for the competitor, on a free port of this machine, in a folder of its own, ended by its
 * process id.
 *
 * Persistence as BullMQ recommends it: an append-only file, synced every second. Its rewriting is off, so that no
 * background job disturbs a measurement, which favours the competitor.
 * @module
 */

export const DURABILITY = [
  ...["--appendonly", "yes", "--appendfsync", "everysec"],
  ...["--auto-aof-rewrite-percentage", "0"],
];

/** A running server. */
export interface RedisServer {
  readonly port: number;
  readonly pid: number;
  readonly version: string;
  /** Deletes everything in it. */
  flush(): Promise<void>;
  /** Memory used by its data, bytes, as it reports; buffers for the disk are not counted. */
  memoryBytes(): Promise<number>;
  stop(): Promise<void>;
}

/** Starts one; undefined when this machine has no `redis-server`. */
export async function startRedis(): Promise<RedisServer | undefined> {
  const version = await installedVersion();
  if (version === undefined) return undefined;
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-redis-" });
  const port = freePort();
  const settings = ["--port", `${port}`, "--bind", "127.0.0.1", "--dir", dir, "--save", ""];
  const child = new Deno.Command("redis-server", {
    args: [...settings, ...DURABILITY],
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn();
  await untilAnswering(port, child);
  return {
    port,
    pid: child.pid,
    version,
    flush: async () => void await send(port, "FLUSHALL"),
    memoryBytes: async () => {
      const info = await sendAll(port, "INFO memory");
      const [used, unwritten] = [/used_memory:(\d+)/, /mem_aof_buffer:(\d+)/]
        .map((pattern) => Number(pattern.exec(info)?.[1]));
      return (used ?? NaN) - (unwritten ?? NaN);
    },
    stop: async () => {
      child.kill("SIGTERM");
      await child.status;
      await Deno.remove(dir, { recursive: true });
    },
  };
}

/** All that the server has written to its append-only file, bytes. */
export async function appendedBytes(port: number): Promise<number> {
  return Number(/aof_current_size:(\d+)/.exec(await sendAll(port, "INFO persistence"))?.[1]);
}

/** All commands that the server has run, also those of scripts. */
export async function commandsProcessed(port: number): Promise<number> {
  return Number(/total_commands_processed:(\d+)/.exec(await sendAll(port, "INFO stats"))?.[1]);
}

async function installedVersion(): Promise<string | undefined> {
  try {
    const { stdout } = await new Deno.Command("redis-server", { args: ["--version"] }).output();
    return /v=(\S+)/.exec(new TextDecoder().decode(stdout))?.[1] ?? "unknown";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Below the range that systems use for outgoing connections, which could soon take a free port. */
const PORTS = { from: 15_000, count: 8_500 } as const;

/** Listeners that accept nothing, and so keep no process alive. The one at `port + PORTS.count` reserves `port`. */
const reservations: Deno.Listener[] = [];

/**
 * A free port. No other caller gets it while this process lives, in this process or another, so its server may bind it
 * late, or be down for a while.
 */
export function freePort(): number {
  while (true) {
    const port = PORTS.from + Math.floor(Math.random() * PORTS.count);
    const reservation = listenIfFree(port + PORTS.count);
    if (reservation === undefined) continue;
    const probe = listenIfFree(port);
    if (probe === undefined) {
      reservation.close();
      continue;
    }
    probe.close();
    reservations.push(reservation);
    return port;
  }
}

function listenIfFree(port: number): Deno.Listener | undefined {
  try {
    return Deno.listen({ hostname: "127.0.0.1", port });
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return undefined;
    throw error;
  }
}

/** Waits for as long as the server lives. */
async function untilAnswering(port: number, child: Deno.ChildProcess): Promise<void> {
  let hasEnded = false;
  void child.status.then(() => hasEnded = true);
  while (!hasEnded) {
    try {
      if (await send(port, "PING") === "+PONG") return;
    } catch (error) {
      if (!(error instanceof Deno.errors.ConnectionRefused)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  throw new Error(`redis-server has ended without an answer on port ${port}`);
}

/** One inline command on a connection of its own; the first line of the reply. */
async function send(port: number, command: string): Promise<string> {
  return (await sendAll(port, command)).split("\r\n")[0] ?? "";
}

/** One inline command on a connection of its own; the first part of the reply. */
async function sendAll(port: number, command: string): Promise<string> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  await connection.write(new TextEncoder().encode(`${command}\r\n`));
  const buffer = new Uint8Array(4_096);
  const count = await connection.read(buffer) ?? 0;
  return new TextDecoder().decode(buffer.subarray(0, count));
}
