/** Tenants with jobs in five queues, on three nodes and three worker processes, whose handlers are counted. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { hasRedis } from "../../tools/redis.ts";
import { untilAvailable } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";

const WORKER = fileURLToPath(new URL("./tenant_limits_worker.ts", import.meta.url));
const QUEUES = 5;
const COMMON_LIMIT = 2;
/** In each, every tenant fills its limit once. The last one lets the rest run. */
const ROUNDS = 4;

/** Half of the tenants have a limit of their own, below or above the common one. */
const TENANTS = Array.from({ length: 200 }, (_, at) => {
  const own = [undefined, 1, undefined, 3][at % 4];
  return { key: `t${at}`, own, limit: own ?? COMMON_LIMIT };
});

/** Holds each call until it is released, so a handler runs for at least as long as it is counted here. */
function startProvider() {
  const held = new Map(TENANTS.map(({ key }) => [key, [] as (() => void)[]]));
  const limits = new Map(TENANTS.map(({ key, limit }) => [key, limit]));
  const excesses: string[] = [];
  let isOpen = false;
  const release = () => held.forEach((calls) => calls.splice(0).forEach((answer) => answer()));
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async ({ url }) => {
    const id = new URL(url).pathname.slice(1);
    const key = id.split("-")[0]!;
    const { promise, resolve } = Promise.withResolvers<void>();
    const count = held.get(key)!.push(resolve);
    if (count > limits.get(key)!) excesses.push(`${id} is call ${count} of ${limits.get(key)}`);
    if (isOpen) release();
    await promise;
    return new Response();
  });
  const open = () => {
    isOpen = true;
    release();
  };
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    release,
    open,
    excesses,
    belowLimit: () => TENANTS.filter(({ key, limit }) => held.get(key)!.length < limit),
    [Symbol.asyncDispose]: () => (open(), server.shutdown()),
  };
}

Deno.test(
  "200 tenants reach their limits over five queues and never exceed them, while a node is killed",
  { ignore: !await hasRedis() },
  async () => {
    await using rig = await ClusterRig.start(["a", "b", "c"]);
    await rig.untilBalanced();
    const [{ client }, victim] = [rig.nodes[0]!, rig.nodes[2]!];
    const limit = async (path: string, concurrency: number) => {
      const put = { method: "PUT", json: { concurrency } };
      assert.equal((await untilAvailable(() => client.send(path, put))).status, 200);
    };
    await limit("/tenants", COMMON_LIMIT);
    for (const { key, own } of TENANTS) if (own) await limit(`/tenant/${key}`, own);
    const jobs = TENANTS.flatMap(({ key, limit }, tenant) =>
      Array.from({ length: (ROUNDS + 1) * limit }, (_, at) => (
        {
          name: "call",
          id: `${key}-${at}`,
          queue: `q${(tenant + at) % QUEUES}`,
          concurrencyKey: key,
        }
      ))
    );
    for (let at = 0; at < jobs.length; at += 500) await client.submitAll(jobs.slice(at, at + 500));

    await using provider = startProvider();
    await using workers = new AsyncDisposableStack();
    const urls = rig.nodes.map(({ process }) => process.url);
    for (const at of urls.keys()) {
      const nodes = [...urls.slice(at), ...urls.slice(0, at)];
      const args = ["run", "--allow-all", WORKER, provider.url, ...nodes];
      workers.adopt(
        new Deno.Command(Deno.execPath(), { args, stdin: "null", stderr: "null" }).spawn(),
        async (worker) => void (worker.kill("SIGKILL"), await worker.status),
      );
    }
    const until = (what: () => string, holds: () => boolean | Promise<boolean>) =>
      eventually(async () => {
        assert.deepEqual(provider.excesses.slice(0, 5), []);
        return await holds() || undefined;
      }, { what });
    const untilAllAtLimit = () =>
      until(
        () => `the limits of ${provider.belowLimit().map(({ key }) => key)}`,
        () => provider.belowLimit().length === 0,
      );
    const nextRound = () => (provider.release(), untilAllAtLimit());

    await untilAllAtLimit();
    await nextRound();
    // The workers go on with the attempts that it has counted, and others take its limiters over.
    await victim.process.end("SIGKILL");
    await rig.untilBalanced(rig.nodes.slice(0, 2));
    await nextRound();
    await rig.restart(victim);
    await nextRound();
    await rig.untilBalanced();
    provider.open();
    await until(() => "the end of all jobs", async () => {
      const queues = Object.values((await client.counts()).queues);
      return queues.reduce((sum, { completed = 0 }) => sum + completed, 0) === jobs.length;
    });
    assert.deepEqual(provider.excesses, []);
  },
);
