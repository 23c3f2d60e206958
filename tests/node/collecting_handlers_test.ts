/** Handlers that collect get lists wherever they run: in a sandbox, inline, and in a worker. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { type Client, createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const collect = { wait: "1h", size: 3 };

/** The handler `name` returns what it gets. */
async function assertGetsLists(client: Client, name: string): Promise<void> {
  const jobs = await Promise.all([1, [2], null].map((item) => client.submit(name, item)));
  assert.deepEqual(await jobs[2]!.result(), [1, [2], null], name);
  const whole = await client.submit(name, [1, 2], { collect: false });
  assert.deepEqual(await whole.result(), [1, 2], name);
  const edited = client.job((await client.submit(name, 1)).id);
  await edited.cancel();
  await edited.retry({ payload: "alone" });
  await edited.runNow();
  assert.deepEqual(await edited.result(), ["alone"], name);
}

Deno.test("handlers of the folder and of workers get lists, and workers submit items", async () => {
  await using workspace = await Workspace.create();
  for (const isolation of ["worker", "inline"]) {
    const fields = JSON.stringify({ name: isolation, isolation, collect });
    await workspace.writeHandler(
      isolation,
      `export default { ...${fields}, run: (ctx, items) => items };`,
    );
  }
  const { url } = await workspace.start();
  const client: Client = createClient({ url });
  for (const name of ["worker", "inline"]) await assertGetsLists(client, name);

  const early = await client.submit("remote", ["from before"]);
  const remote = defineJob({ name: "remote", collect, run: (_, items: unknown[]) => items });
  const sender = defineJob({
    name: "sender",
    async run(ctx) {
      for (const item of ["a", "b", "c"]) await ctx.submit(remote, item, { collect: { key: "k" } });
    },
  });
  const worker = createWorker({ url, handlers: [remote, sender] });
  await worker.start();
  await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
  assert.deepEqual(await early.result(), [["from before"]]);
  await assertGetsLists(client, "remote");
  await client.submit(sender, null);
  const sent = await eventually(
    async () => (await client.jobs({ name: "remote" })).jobs.find((job) => job.collected?.key),
    { what: "the sender's list" },
  );
  assert.deepEqual(await client.job(sent.id).result(), ["a", "b", "c"]);
});

Deno.test("a source reads no messages for a handler that requires a key, and says why", async () => {
  // It answers nothing: the source must fail before it asks the broker.
  using broker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using workspace = await Workspace.create({
    config: {
      connections: {
        main: { type: "amqp", hosts: [`127.0.0.1:${broker.addr.port}`], namespaces: null },
      },
      sources: { events: { connection: "main", queue: "events", job: { name: "keyed" } } },
    },
  });
  await workspace.writeHandler(
    "keyed",
    `export default { name: "keyed", collect: { wait: "1m", requireKey: true }, run() {} };`,
  );
  const node = await workspace.start();
  const told = /declares collect.requireKey.*set sources.events.job.name/;
  await eventually(() => node.lines.find((line) => told.test(JSON.stringify(line))), {
    what: "the source's complaint",
  });
});
