import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { hasRedis } from "../../tools/redis.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

/** A node notices within this time that it is idle, ms. */
const SETTLE_MS = 5_000;
const COUNTED_MS = LONG ? 120_000 : 20_000;

/** What Redis executes each second: the clients' requests, and all commands, those inside scripts included. */
async function ratesOf({ port }: RedisProcess): Promise<{ requests: number; commands: number }> {
  const monitor = await Deno.connect({ hostname: "127.0.0.1", port });
  await monitor.write(new TextEncoder().encode("MONITOR\r\n"));
  const signal = AbortSignal.timeout(COUNTED_MS);
  let text = "";
  await monitor.readable.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (chunk) => void (text += chunk) }), { signal })
    .catch((error) => assert.ok(signal.aborted, error));
  const sources = Array.from(text.matchAll(/^\+[\d.]+ \[0 (\S+)\]/gm), ([, source]) => source);
  const seconds = COUNTED_MS / 1_000;
  return {
    requests: sources.filter((source) => source !== "lua").length / seconds,
    commands: sources.length / seconds,
  };
}

Deno.test(
  "an idle node sends Redis at most 2 requests a second, however many queues have jobs for tomorrow",
  {
    ignore: !await hasRedis(),
  },
  async () => {
    await using emptyRedis = await RedisProcess.start();
    await using filledRedis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const [, { client }] = await Promise.all([
      workspace.serve({ store: emptyRedis.url }),
      workspace.serve({ store: filledRedis.url }),
    ]);
    const jobs = Array.from(
      { length: 500 },
      (_, at) => ({ name: "noop", queue: `q${at}`, delay: "1d" }),
    );
    const keyed = jobs.map((job) => ({ ...job, concurrencyKey: "key" }));
    assert.equal((await client.bulk([...jobs, ...keyed])).body.accepted, 1_000);
    await sleep(SETTLE_MS);
    const [empty, filled] = await Promise.all([ratesOf(emptyRedis), ratesOf(filledRedis)]);
    const rates = JSON.stringify({ empty, filled });
    if (LONG) console.log(rates);
    assert.ok(empty.requests > 0 && empty.requests <= 2 && filled.requests <= 2, rates);
    assert.ok(filled.commands <= 2 * empty.commands, rates);
    await client.complete([await client.submit({ name: "noop", queue: "q1" })]);
  },
);
