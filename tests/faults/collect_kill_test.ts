/** Collected jobs on a real node with SQLite, which is killed, stopped, or restored from a backup. */
import assert from "node:assert/strict";
import { collectThroughKill } from "../scenarios/collected_items.ts";
import { runCli } from "../support/cli.ts";
import { Client } from "../support/client.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("open lists on SQLite", async (test) => {
  await using workspace = await Workspace.create({ inline: ["list"] });
  let node = await workspace.start();
  const client = new Client(() => node.url);

  await test.step("each item is in one list when the node is killed", async () => {
    const kill = async () => {
      await node.end("SIGKILL");
      node = await workspace.start();
    };
    await collectThroughKill({ workspace, clients: [client], kill }, LONG ? 10_000 : 1_000);
  });

  await test.step("they don't hold up a stop, and go on in a restored backup", async () => {
    const numbers = Array.from({ length: 20 }, (_, at) => at);
    const add = async (payload: number) => {
      const job = { name: "list", payload, collect: { wait: "1d", size: 21 } };
      const { status, body } = await client.post(job, { "idempotency-key": `n${payload}` });
      return [status, body.id] as const;
    };
    const [, id] = await add(0);
    for (const number of numbers.slice(1)) await add(number);
    const [file, copy] = [workspace.path("backup.db"), workspace.path("restored.db")];
    const made = await runCli("backup", file, "--url", node.url);
    assert.equal(made.code, 0, made.err);
    assert.equal((await node.end()).code, 0);
    const restored = await runCli("restore", file, copy);
    assert.equal(restored.code, 0, restored.err);
    node = await workspace.start({ store: `sqlite:${copy}` });
    assert.deepEqual(await add(19), [200, id]);
    assert.equal((await add(20))[1], id);
    await client.reach(id, "completed");
    assert.equal((await workspace.ledger()).at(-1), `${id} [${numbers},20]`);
  });
});
