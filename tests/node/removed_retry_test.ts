/** A deploy that removes the `retry` of a handler in the folder gives its waiting jobs the default rules. */
import assert from "node:assert/strict";
import { Workspace } from "../support/workspace.ts";

function handlerWith(options: string): string {
  return `export default { name: "broken", ${options} run() { throw new Error("broken"); } };`;
}

Deno.test("a job loses the retry rules that the folder's handler no longer has", async () => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("broken", handlerWith('retry: { attempts: 9, base: "1d" },'));
  const before = await workspace.serve();
  const { id } = await before.client.submit({ name: "broken" });
  await before.client.reach(id, "retrying");
  await before.node.end("SIGTERM");
  await workspace.writeHandler("broken", handlerWith(""));
  const { client } = await workspace.serve();
  await client.send(`/job/${id}/run`);
  assert.equal((await client.reach(id, "failed")).attempts.length, 3);
});
