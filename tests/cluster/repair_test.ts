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
  const recipe = new ManualExamples("repairs.md").block("--step-before").replaceAll(/20\S+Z/g, fix);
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

Deno.test(
  `one command completes ${CHAINS} chains whose first job failed, although a node dies after it`,
  { ignore },
  async () => {
    await using rig = await ClusterRig.start(["a", "b"]);
    await rig.untilBalanced();
    const [{ client, process: { url } }, other] = [rig.nodes[0]!, rig.nodes[1]!];
    const names = ["fetch", "store", "mail"];
    const keys = new Set<string>();
    let isDown = true;
    const handlers = names.map((name) =>
      defineJob({
        name,
        run(ctx) {
          if (isDown) throw Object.assign(new Error("down"), { retryable: false });
          keys.add(ctx.idempotencyKey);
          return [...Object.values(ctx.parents).map(({ result }) => result), name].join();
        },
      })
    );
    const worker = createWorker({
      url,
      handlers,
      concurrency: 20,
      logger: { warn() {}, error() {} },
    });
    await using _ = { [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
    await worker.start();
    const { flows } = createClient({ url });
    const jobs = names.map((name, at) => ({
      job: { name },
      dependsOn: at > 0 ? [names[at - 1]!] : [],
    }));
    const chains = await Promise.all(Array.from({ length: CHAINS }, () => flows.submit({ jobs })));
    const untilAll = async (state: string) => {
      for (const { id } of chains) {
        await eventually(async () => (await flows.get(id)).state === state || undefined, {
          what: `the flow ${id} to be ${state}`,
        });
      }
    };
    await untilAll("failed");

    isDown = false;
    const { failure } = await createClient({ url }).job(`${chains[0]!.id}/fetch`).get();
    const outcome = await runCli(
      "failure",
      "retry",
      failure!,
      "--yes",
      "--url",
      url,
    );
    await other.process.end("SIGKILL");
    assert.deepEqual(outcome, {
      code: 0,
      out: `${CHAINS} matched  ${CHAINS} done  0 refused`,
      err: "",
    });
    await untilAll("completed");
    const whole = (await client.list()).filter(({ result }) => result === names.join());
    assert.deepEqual([whole.length, keys.size], [CHAINS, 3 * CHAINS]);
  },
);

Deno.test("a key resumes only flows all of whose jobs it may run", async () => {
  const limits = {
    boss: {},
    team: { namespaces: ["fetch"] },
    narrow: { handlers: ["fetch"] },
    both: { namespaces: ["fetch", "store"], handlers: ["fetch", "store"] },
  };
  const keys = Object.entries(limits)
    .map(([name, own]) => ({ name, sha256: hashOfKey(name), scopes: ["read", "write"], ...own }));
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const as = (key: string) => createClient({ url, key });
  const jobOf = (name: string) => ({ job: { name, queue: name } });
  await as("boss").flows.submit({
    id: "f",
    jobs: [jobOf("fetch"), { ...jobOf("store"), dependsOn: ["fetch"] }],
  });
  await eventually(() => as("boss").job("f/fetch").cancel().catch(() => undefined), {
    what: "the first job",
  });
  for (const key of ["team", "narrow"]) {
    await assert.rejects(as(key).job("f/fetch").retry({ resumeFlow: true }), /the key may not/);
    const counts = await as(key).matching({ name: "fetch", resumeFlow: true }).apply("retry");
    assert.equal(counts.refused, 1);
  }
  assert.equal((await as("both").job("f/fetch").retry({ resumeFlow: true })).state, "pending");
});
