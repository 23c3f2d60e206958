/** A worker's handler with the name of a built-in one would never get a job. */
import assert from "node:assert/strict";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { Workspace } from "../support/workspace.ts";

const handler = (name: string) => ({ name, run: () => "from the worker" });

Deno.test("a worker with a handler that has a built-in's name doesn't start", async () => {
  await using workspace = await Workspace.create({});
  const { node, client } = await workspace.serve();
  const start = async (...names: string[]) => {
    const worker = createWorker({ url: node.url, handlers: names.map(handler) });
    await worker.start();
    return { [Symbol.asyncDispose]: async () => void await worker.stop() };
  };
  for (const name of ["echo", "noop", "sleep", "fail", "http", "command"]) {
    await assert.rejects(async () => {
      await using _ = await start("greet", name);
    }, new RegExp(`"${name}" is the name of a built-in handler.*Rename`));
  }

  // Without a connection to a broker, the node has no handler `kafka`.
  await using _ = await start("kafka", "shop.echo");
  for (const name of ["kafka", "shop.echo"]) {
    const [job] = await client.complete([await client.submit({ name })]);
    assert.equal(job!.result, "from the worker");
  }
});
