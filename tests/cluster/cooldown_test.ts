/** Three nodes, three worker processes, and a provider whose rate limit the queue doesn't know. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type { Pauses } from "../../sdk/typescript/client/api_types.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import type { Workers } from "../support/protocol_node.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

const WORKER = fileURLToPath(new URL("./cooldown_worker.ts", import.meta.url));
const [JOBS, CALLS_MAX, REFUSED_MAX] = [300, 50, 100];
const PERIOD_MS = LONG ? 10_000 : 3_000;
const CALL_MS = 20;

/** Allows `CALLS_MAX` calls in a period, any number at `/free`, and none for an hour at `/closed`. */
function startProvider() {
  const calls = { allowed: 0, refused: 0 };
  let period = { endMs: 0, calls: 0 };
  const refusal = (seconds: number) =>
    new Response(null, { status: 429, headers: { "retry-after": `${seconds}` } });
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async ({ url }) => {
    await pause(CALL_MS);
    if (url.endsWith("/free")) return new Response();
    if (url.endsWith("/closed")) return refusal(3_600);
    const nowMs = Date.now();
    if (nowMs >= period.endMs) period = { endMs: nowMs + PERIOD_MS, calls: 0 };
    const isAllowed = ++period.calls <= CALLS_MAX;
    calls[isAllowed ? "allowed" : "refused"]++;
    return isAllowed ? new Response() : refusal(Math.ceil((period.endMs - nowMs) / 1_000));
  });
  return {
    calls,
    url: `http://127.0.0.1:${server.addr.port}`,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test(
  "cooldowns keep jobs within a provider's rate limit",
  { ignore: !await hasRedis() },
  async (t) => {
    await using rig = await ClusterRig.start(NODE_NAMES);
    await rig.untilBalanced();
    const [{ client }, victim] = [rig.nodes[0]!, rig.nodes[2]!];
    const urls = rig.nodes.map(({ process }) => process.url);
    await using processes = new AsyncDisposableStack();
    for (const at of urls.keys()) {
      const args = ["run", "--allow-all", WORKER, ...urls.slice(at), ...urls.slice(0, at)];
      processes.use(
        new Deno.Command(Deno.execPath(), { args, stdin: "null", stderr: "null" }).spawn(),
      );
    }
    const until = (what: string, holds: () => boolean | Promise<boolean>) =>
      eventually(async () => await holds() || undefined, { what });
    await until(
      "the workers",
      async () => (await client.get<Workers>("/workers")).body.workers.length === 3,
    );
    const submit = (
      count: number,
      job: { queue: string; concurrencyKey: string; payload: object },
    ) =>
      client.submitAll(Array.from({ length: count }, (_, at) => (
        { ...job, name: "call", id: `${job.queue}-${job.concurrencyKey}-${at}` }
      )));
    const completed = (queue: string, count: number) =>
      until(`${count} completed jobs`, async () => {
        const { completed = 0, failed = 0 } = (await client.counts()).queues[queue] ?? {};
        assert.equal(failed, 0);
        return completed >= count;
      });

    for (const scope of ["queue", "key"]) {
      await t.step(`of the ${scope}, while a node is killed`, async () => {
        await using provider = startProvider();
        const { calls, url } = provider;
        await submit(JOBS, {
          queue: scope,
          concurrencyKey: "acme",
          payload: { url, pause: scope },
        });
        await until("the second period", () => calls.allowed > CALLS_MAX + 20);
        await victim.process.end("SIGKILL");
        for (let count = CALLS_MAX; count <= JOBS; count += CALLS_MAX) {
          await completed(scope, count);
        }
        if (LONG) {
          console.log(`${calls.allowed} calls were allowed, and ${calls.refused} refused`);
        }
        await rig.restart(victim);
        await rig.untilBalanced();
        assert.ok(calls.refused <= REFUSED_MAX, `${calls.refused} calls were refused`);
      });
    }

    await t.step("other tenants go on, and the cooldown outlasts all nodes", async () => {
      await using provider = startProvider();
      const jobOf = (key: string) => ({
        queue: "shared",
        concurrencyKey: key,
        payload: { url: `${provider.url}/${key}`, pause: "key" },
      });
      const ends = async () =>
        (await client.get<Pauses>("/pauses")).body.pauses.map(({ name, until }) => [name, until]);
      await submit(JOBS, jobOf("closed"));
      await until("the cooldown", async () => (await ends()).length > 0);
      await submit(JOBS, jobOf("free"));
      await completed("shared", JOBS);
      const before = await ends();
      await Promise.all(rig.nodes.map(({ process }) => process.end("SIGKILL")));
      await Promise.all(rig.nodes.map((node) => rig.restart(node)));
      assert.deepEqual([before.length, await ends()], [1, before]);
    });
  },
);
