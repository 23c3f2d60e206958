/**
 * The stores that the guarantees test runs on, and how each of them goes away.
 * @module
 */
import { pause } from "../../support/eventually.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Tmpfs } from "../../support/tmpfs.ts";
import type { Fault } from "./plan.ts";

type Outage = Extract<Fault, { kind: "outage" }>;

export interface TestStore extends AsyncDisposable {
  /** The value of `--store`; undefined: a file in the nodes' folder. */
  readonly url: string | undefined;
  readonly nodes: number;
  /** Makes the store fail for the time of the outage. `write` stores a large job, and tells whether that worked. */
  fail(outage: Outage, write: () => Promise<boolean>): Promise<void>;
}

export const STORES = { sqlite, redis } satisfies Record<string, () => Promise<TestStore>>;

/** One node whose disk fills up. Only root can mount such a disk; for others, there is no outage. */
async function sqlite(): Promise<TestStore> {
  const disk = await Tmpfs.mount(256 * 1024 * 1024);
  if (disk === undefined) console.log("full disks are skipped: this user can't mount a tmpfs");
  return {
    url: disk && `sqlite:${disk.dir}/orrery.db`,
    nodes: 1,
    async fail({ ms }, write) {
      if (disk === undefined) return;
      await disk.fill();
      // SQLite goes on until it has used the room in its own files.
      for (let count = 0; count < 100 && await write(); count++);
      await pause(ms);
      await disk.empty();
    },
    [Symbol.asyncDispose]: async () => await disk?.[Symbol.asyncDispose](),
  };
}

/** Three nodes whose Redis is killed, or stops answering. */
async function redis(): Promise<TestStore> {
  const server = await RedisProcess.start();
  return {
    url: server.url,
    nodes: 3,
    fail: (outage) => failServer(server, outage),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** Kills a store's server or pauses it, and brings it back when the outage is over. */
export async function failServer(
  server: Pick<RedisProcess, "kill" | "restart" | "signal">,
  { how, ms }: Outage,
): Promise<void> {
  if (how === "stopped") await server.kill();
  else server.signal("SIGSTOP");
  await pause(ms);
  if (how === "stopped") await server.restart();
  else server.signal("SIGCONT");
}
