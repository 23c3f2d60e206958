/** Each store's server sends fences and the contacts of sessions only when they have changed (store.DC1). */
import assert from "node:assert/strict";
import type { ShardId } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { ALIVE_MS, ME, OTHER } from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";

/** The fences, and a contact, are each far larger than all else that a connection carries meanwhile. */
const SHARDS = Array.from({ length: 1_024 }, (_, shard) => shard as ShardId);
const CONTACT = "x".repeat(30_000);
const UNCHANGED_BYTES_MAX = 10_000;
const SERVERS = [
  { name: "Redis", isInstalled: await hasRedis(), start: () => RedisProcess.start(), query: "" },
  {
    name: "PostgreSQL",
    isInstalled: HAS_POSTGRES,
    start: () => PostgresProcess.start(),
    query: "",
  },
  {
    name: "MongoDB",
    isInstalled: HAS_MONGODB,
    start: () => MongoProcess.start(),
    query: "?directConnection=true",
  },
];

for (const { name, isInstalled, start, query } of SERVERS) {
  Deno.test(
    `${name} sends fences and contacts again only after a change`,
    { ignore: !isInstalled },
    async () => {
      await using server = await start();
      await using proxy = new TcpProxy(() => server.port);
      await using stack = new AsyncDisposableStack();
      const open = async (url: string) => {
        const options = { clock: systemClock, callMs: HANGS_AFTER_MS };
        const store = await openStore(url, { shards: SHARDS.length }, options);
        return stack.adopt(store, () => store.close());
      };
      const writer = await open(server.url);
      const reader = await open(server.url.replace(`:${server.port}`, `:${proxy.port}`) + query);
      const renew = (contact: string) =>
        writer.renew(ME, { ttlMs: ALIVE_MS, opening: true, contact });
      const read = async () => {
        proxy.bytes = 0;
        return {
          fences: await reader.fences(),
          sessions: await reader.sessions(),
          bytes: proxy.bytes,
        };
      };
      await renew(CONTACT);
      await writer.acquire(ME, SHARDS);
      const first = await read();
      assert.ok(first.bytes > CONTACT.length + 2 * UNCHANGED_BYTES_MAX, `${first.bytes} bytes`);

      const leaseUntilMs = (await renew(CONTACT)).storeNowMs + ALIVE_MS;
      const second = await read();
      assert.ok(second.bytes < UNCHANGED_BYTES_MAX, `${second.bytes} bytes`);
      assert.deepEqual(second.fences, first.fences);
      assert.deepEqual(second.sessions, [{ ...ME, leaseUntilMs, contact: CONTACT }]);

      await renew(`${CONTACT}y`);
      assert.equal((await read()).sessions[0]?.contact, `${CONTACT}y`);
      const { shard, epoch } = first.fences.at(-1)!;
      await writer.acquire(ME, [shard]);
      assert.deepEqual((await read()).fences.at(-1), { shard, epoch: epoch + 1, owner: ME });
      await writer.release(ME, [shard], { for: OTHER.node, forMs: ALIVE_MS });
      assert.equal((await read()).fences.at(-1)?.reservation?.for, OTHER.node);
    },
  );
}
