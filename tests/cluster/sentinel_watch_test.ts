/** Sentinels that announce host names, and learn of a new primary one after the other. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import type { Redis } from "../../runtime/deps.ts";
import { parseRedisUrl } from "../../runtime/store/redis/link/address.ts";
import { clientFor, isConnectedTo } from "../../runtime/store/redis/link/connection.ts";
import { SentinelWatch } from "../../runtime/store/redis/link/sentinel_watch.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";

const ignore = !await hasRedis();

async function announce(sentinel: RedisProcess, { port }: RedisProcess): Promise<void> {
  const byName = ["CONFIG SET resolve-hostnames yes", "CONFIG SET announce-hostnames yes"];
  for (const command of [...byName, "REMOVE jobs", `MONITOR jobs localhost ${port} 2`]) {
    assert.equal(await sentinel.send(`SENTINEL ${command}`), "+OK");
  }
}

/** Waits for several more commands than its own, so that the watch has had an answer. */
async function untilAsked(sentinel: RedisProcess): Promise<void> {
  let own = 0;
  const others = async () =>
    Number(/commands_processed:(\d+)/.exec(await sentinel.info("stats"))![1]) - own++;
  const before = await others();
  await eventually(async () => await others() > before + 8 || undefined, { what: "questions" });
}

Deno.test(
  "a client stays when a further Sentinel names its primary's host",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const old = stack.use(await RedisProcess.start());
    const next = stack.use(await RedisProcess.start());
    const first = stack.use(await RedisProcess.sentinel(old.port));
    const second = stack.use(await RedisProcess.sentinel(old.port));
    for (const one of [first, second]) await announce(one, old);
    const url = `redis-sentinel://127.0.0.1:${first.port},127.0.0.1:${second.port}/jobs`;
    const client = stack.adopt(clientFor(parseRedisUrl(url)) as Redis, (one) => one.disconnect());
    await client.connect();
    stack.adopt(new SentinelWatch([client]), (watch) => watch.close());
    await Promise.all([first, second].map(untilAsked));
    // For each connection, the client asks the next Sentinel.
    await announce(second, next);
    await eventually(
      () => client.status === "ready" && client.stream.remotePort === next.port || undefined,
      {
        what: "a connection to the new primary",
      },
    );
    const { stream } = client;
    await announce(first, next);
    await untilAsked(first);
    assert.equal(stream.destroyed, false);
  },
);

Deno.test("a host name counts although it was resolved before the client got its socket", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  using stack = new DisposableStack();
  const socket = stack.adopt(connect(port, "localhost"), (one) => one.destroy());
  await once(socket, "connect");
  const client = clientFor(parseRedisUrl(`redis://localhost:${port}`)) as Redis;
  client.stream = socket;
  assert.equal(isConnectedTo(client, `localhost ${port}`), true);
  assert.equal(isConnectedTo(client, `other ${port}`), false);
});
