/** The job options of a handler in the handlers folder, and what its `ctx` shows, in a sandbox. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { Workspace } from "../support/workspace.ts";

const SHOWS = `export default {
  name: "shows",
  queue: "mail",
  tags: ["declared"],
  metadata: { origin: "handler" },
  delivery: "at-most-once",
  run: ({ queue, tags, metadata, createdAt }) => ({ queue, tags, metadata, createdAt }),
};`;

Deno.test("a handler's file declares job options, and a wrong one keeps it from loading", async () => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("shows", SHOWS);
  await workspace.writeHandler(
    "wrong",
    `export default { name: "wrong", priority: 10, run() {} };`,
  );
  const client = createClient({ url: (await workspace.start()).url });
  const { problems } = await client.handlers.reload();
  assert.deepEqual(problems.map(({ problem }) => problem.split(":")[0]), ["priority"]);
  const job = await client.submit("shows", null, { delay: "20ms", metadata: { request: "r-1" } });
  const { result, createdAt, delivery } = await job.ended();
  assert.equal(delivery, "at-most-once");
  assert.deepEqual(result, {
    queue: "mail",
    tags: ["declared"],
    metadata: { origin: "handler", request: "r-1" },
    createdAt,
  });
});
