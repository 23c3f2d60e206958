/** The manual's recipes for repairs in bulk, on real nodes, of which one is killed. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { commandsOf } from "../support/manual_shell.ts";
import { Workspace } from "../support/workspace.ts";

const [ORDERS, CHAINS] = [300, 200];
const ignore = !await hasRedis();

function until(client: Client, expected: Record<string, number>) {
  return eventually(async () => {
    const { states } = await client.counts();
    return Object.entries(expected).every(([state, sum]) => (states[state] ?? 0) === sum) ||
      undefined;
  }, { what: `jobs that are ${JSON.stringify(expected)}`, everyMs: 200 });
}

async function repairOrders(): Promise<void> {
  await using rig = await ClusterRig.start(["a", "b"]);
  await rig.untilBalanced();
  const [asked, { client, process: { url } }] = [rig.nodes[0]!, rig.nodes[1]!];
  const ids = Array.from({ length: ORDERS }, (_, n) => `order-${n}`);
  // A provider acts once for each idempotency key: a step that the kill interrupts is repeated with its key.
  const effects = new Map(ids.map((id) => [id, new Map<string, string>()]));
  let [rate, onTax] = [16, () => {}];
  const order = defineJob({
    name: "order",
    async run(ctx) {
      const act = (what: string) =>
        void effects.get(ctx.jobId)!.set(ctx.currentStep().idempotencyKey, what);
      await ctx.step("charge", () => act("charge"));
      await ctx.waitFor("address");
      const tax = await ctx.step("tax", () => (act(`tax ${rate}`), onTax(), rate));
      await ctx.step("ship", () => act(`ship ${tax}`));
    },
  });
  const worker = createWorker({ url, handlers: [order], concurrency: 20, onWarning() {} });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
  await worker.start();
  let completed = 0;
  const complete = async (...sixths: number[]) => {
    const some = ids.filter((_, n) => sixths.includes(n % 6));
    const orders = createClient({ url });
    await Promise.all(some.map((id) => orders.job(id).signal("address")));
    await until(client, { completed: completed += some.length, scheduled: ORDERS - completed });
  };

  await client.submitAll(ids.map((id) => ({ id, name: "order" })));
  await complete(0, 2, 4);
  rate = 19;
  const fix = new Date().toISOString();
  await complete(1);
  const recipe = new ManualExamples("rerun.md").block("retry-all").replaceAll(/20\S+Z/g, fix);
  const follow = async () => {
    const outcomes = [];
    for (const [, ...args] of commandsOf(recipe)) {
      outcomes.push(await runCli(...args, "--yes", "--url", asked.process.url));
    }
    const { code, out, err } = outcomes.at(-1)!;
    return { code, out, err, preview: outcomes[0]!.out };
  };

  const firstRepair = new Promise<void>((resolve) => onTax = resolve);
  const [first] = await Promise.all([
    follow(),
    firstRepair.then(() => asked.process.end("SIGKILL")),
  ]);
  await rig.restart(asked);
  await rig.untilBalanced();
  await complete(3);
  const second = await follow();
  await complete(5);
  const third = await follow();
  await until(client, { completed: ORDERS });

  const story = [
    ...[first, second, third].map(({ code, out, err }) => `exit ${code}: ${out}\n${err}`),
    ...rig.nodes.flatMap(({ process: { texts, lines } }) =>
      texts.filter((_, at) => lines[at]!["level"] !== "info").slice(-20)
    ),
  ].join("\n");
  const expected = (n: number) => `charge,${n % 2 === 0 ? "tax 16,ship 16," : ""}tax 19,ship 19`;
  const spoiled = ids.filter((id, n) => [...effects.get(id)!.values()].join() !== expected(n));
  assert.equal(
    spoiled.length,
    0,
    `${spoiled.length} orders have wrong effects, such as ${spoiled[0]}\n${story}`,
  );
  assert.match(first.preview, /This would retry 150 jobs/);
  assert.deepEqual([second.code, third.code], [0, 0], story);
  assert.match(third.out, /^0 matched.*\n150 left alone: already.*\n150 left alone: they ran/);
}

Deno.test(
  `the recipe, three times, repairs the wrong ones of ${ORDERS} orders once, and no others`,
  { ignore },
  repairOrders,
);
