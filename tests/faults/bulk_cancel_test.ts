/** A bulk cancellation starts none of its jobs, however many batches it takes (removal.R1, removal.R2). */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import type { Client, JobFilter } from "../../sdk/typescript/client.ts";
import { commandNode } from "../support/command_node.ts";

const SLOTS = 4;
const LIMITED = { concurrency: SLOTS };

interface Backlog {
  readonly queue: object;
  readonly submit: (client: Client, count: number) => Promise<unknown>;
}

const range = (count: number) => Array.from({ length: count }, (_, at) => at);
const jobs = (optionsOf: (at: number) => object): Backlog["submit"] => (client, count) =>
  client.submitMany(range(count).map((at) => ({ name: "slow", ...optionsOf(at) })));

const BACKLOGS: Record<string, Backlog> = {
  "a queue's limit": { queue: LIMITED, submit: jobs(() => ({})) },
  "a key's limit": {
    queue: { perKey: { concurrency: 1 } },
    submit: jobs((at) => ({ concurrencyKey: `k${at % SLOTS}` })),
  },
  "ordered keys": {
    queue: { perKey: { ordered: true } },
    submit: jobs((at) => ({ concurrencyKey: `k${at % SLOTS}` })),
  },
  "ordered keys whose first jobs are delayed": {
    queue: { perKey: { ordered: true } },
    submit: jobs((at) => ({ concurrencyKey: `k${at % SLOTS}`, delay: at < SLOTS ? "1h" : 0 })),
  },
  "upfront flows that ignore failures": {
    queue: LIMITED,
    async submit(client, count) {
      for (const flow of range(5)) {
        const chain = range(count / 5).map((at) => ({
          key: `j${at}`,
          jobId: `f${flow}-${at}`,
          job: { name: "slow" },
          dependsOn: at === 0 ? [] : [{ key: `j${at >> 1}`, onFailure: "ignore" as const }],
        }));
        await client.flows.submit({ upfront: true, jobs: chain });
      }
    },
  },
  "ordinary flows": {
    queue: LIMITED,
    async submit(client, count) {
      const nodes = range(count / 5).map((at) => ({ key: `j${at}`, job: { name: "slow" } }));
      for (const _ of range(5)) await client.flows.submit({ jobs: nodes });
    },
  },
  // Each key runs one child, and has further ones that wait for a slot.
  "workflows in different batches": {
    queue: { concurrency: 5, perKey: { concurrency: 2 } },
    submit: jobs((at) =>
      at % 5 === 0 && at < 25
        ? { name: "parent", priority: 1, concurrencyKey: `k${at}` }
        : { delay: "1h" }
    ),
  },
};

async function backlogNode({ queue, submit }: Backlog, count: number) {
  const started: string[] = [];
  const node = commandNode(
    {
      slow: ({ jobId, signal }: HandlerContext) => {
        started.push(jobId);
        return new Promise((_, reject) =>
          signal.addEventListener("abort", () => reject(signal.reason))
        );
      },
      parent: (ctx) => (started.push(ctx.jobId), ctx.callEach("slow", range(4))),
    },
    { queues: { default: queue } },
    { patienceMs: 20 },
  );
  await submit(node.client, count);
  await node.pass("5s");
  started.length = 0;
  /** Time passes after each batch, so that whatever it has freed is used. */
  const apply = async (command: "cancel" | "purge", filter: JobFilter) => {
    let done = 0;
    for await ({ done } of node.client.matching(filter).progress(command)) await node.pass("100ms");
    await node.pass("2s");
    return done;
  };
  return { ...node, started, apply };
}

for (const [name, backlog] of Object.entries(BACKLOGS)) {
  for (const [count, limit] of [[25, 3], [25, 500], [2_500, 500]] as const) {
    Deno.test(`${name}: cancelling ${count} jobs in batches of ${limit} starts none`, async () => {
      const node = await backlogNode(backlog, count);
      const total = await node.count({ all: true });
      const done = await node.apply("cancel", { all: true, limit });
      assert.deepEqual(node.started, []);
      assert.equal(await node.count({ state: "cancelled" }), total);
      // Counts leave out the children that their parents have cancelled since an earlier batch.
      assert.ok(count <= done && done <= total, `${done} of ${total}`);
    });
  }
}

Deno.test("emptying a queue starts none of its jobs in the slots of their parents' children", async () => {
  const node = await backlogNode(BACKLOGS["workflows in different batches"]!, 25);
  await node.apply("purge", { queue: "default", queued: true, limit: 3 });
  assert.deepEqual([node.started, await node.count({ queued: true })], [[], 0]);
});
