/**
 * A worker's jobs need no slot of the node, however they were submitted. Here the node's own jobs hold all its slots behind
 * a gate that never opens, and more of them wait in the same queue as the worker's.
 * @module
 */
import assert from "node:assert/strict";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const WAITING = 5;
const GATED = { name: "ledger", payload: { until: "never" }, timeout: "1h" };

/** Each case has a queue, a worker and handlers of its own. */
interface Case {
  readonly client: Client;
  /** The job that must reach the worker. */
  readonly job: { readonly name: string; readonly queue: string };
  /** A job of the worker that submits `job`, with the method of `ctx` that its payload names. */
  readonly parent: object;
  connect(): Promise<unknown>;
}

type Way = (given: Case) => Promise<void>;

const WAYS: Readonly<Record<string, Way>> = {
  "from a request": async ({ client, job, connect }) => {
    await connect();
    await client.submit(job);
  },

  "from ctx.submit": async ({ client, parent, connect }) => {
    await connect();
    await client.submit({ ...parent, payload: "submit" });
  },

  "from ctx.call": async ({ client, parent, connect }) => {
    await connect();
    await client.submit({ ...parent, payload: "call" });
  },

  "from a flow": async ({ client, job, connect }) => {
    await connect();
    assert.equal((await client.send("/flow", { json: { jobs: [{ job }] } })).status, 202);
  },

  "from a schedule": async ({ client, job, connect }) => {
    await connect();
    const json = { every: "1s", count: 1, job };
    assert.equal((await client.send("/schedule", { json })).status, 201);
  },

  "from a manual retry": async ({ client, job, connect }) => {
    await connect();
    const { id } = await client.submit({ ...job, payload: "fail once", retry: { attempts: 1 } });
    await client.reach(id, "failed");
    assert.equal((await client.send(`/job/${id}/retry`)).status, 200);
  },

  "with a concurrencyKey": async ({ client, job, connect }) => {
    await connect();
    await client.submit({ ...GATED, queue: job.queue, concurrencyKey: "acme" });
    await client.submit({ ...job, concurrencyKey: "acme" });
  },

  "that was submitted before it connected": async ({ client, job, connect }) => {
    await client.submit(job);
    await connect();
  },
};

async function reachesWorker(
  way: Way,
  { client, url, queue }: { readonly client: Client; readonly url: string; readonly queue: string },
): Promise<void> {
  const [job, parent] = [{ name: `${queue}.job`, queue }, { name: `${queue}.parent`, queue }];
  let attempts = 0;
  const handlers = [
    defineJob({
      name: job.name,
      run(_ctx, payload: unknown) {
        if (++attempts === 1 && payload === "fail once") throw new Error("it was told to fail");
      },
    }),
    defineJob({
      name: parent.name,
      run: (ctx, method: "submit" | "call") => ctx[method](job.name, null, { queue }),
    }),
  ];
  assert.equal(
    (await client.bulk(Array(WAITING).fill({ ...GATED, queue }))).body.accepted,
    WAITING,
  );
  const worker = createWorker({ url, handlers, concurrency: 1 });
  try {
    await way({ client, job, parent, connect: () => worker.start() });
    const { id } = await eventually(async () => (await client.list(`name=${job.name}`))[0], {
      what: `a job ${job.name}`,
    });
    await client.reach(id, "completed");
    await client.complete(await client.list(`name=${parent.name}`));
  } finally {
    await worker.stop({ timeout: 0 });
  }
}

Deno.test("while a node's slots are full, an idle worker gets a job", async (test) => {
  const queues = Object.keys(WAYS).map((_, at) => `queue-${at}`);
  const slots = queues.length;
  const config = { node: { slots } };
  await using workspace = await Workspace.create({ inline: ["ledger"], config });
  const { node: { url }, client } = await workspace.serve();
  await client.bulk(queues.map((queue) => ({ ...GATED, queue })));
  const started = async () => (await workspace.ledger()).length;
  await eventually(async () => await started() === slots || undefined, { what: "full slots" });

  // Side by side, so that cases that hang wait only once. Each step shows a case that has ended.
  const cases = Object.entries(WAYS).map(([title, way], at) => (
    { title, ended: reachesWorker(way, { client, url, queue: queues[at]! }) }
  ));
  await Promise.allSettled(cases.map(({ ended }) => ended));
  for (const { title, ended } of cases) await test.step(title, () => ended);
  assert.equal(await started(), slots, "the slots must have stayed full");
});
