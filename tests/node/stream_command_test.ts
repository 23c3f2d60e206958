/** `orrery stream` in a real terminal. */
import assert from "node:assert/strict";
import { IS_LINUX } from "../../tools/programs.ts";
import { ROOT } from "../support/node_process.ts";
import { Terminal } from "../support/terminal.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("a terminal shows a chunk at once, and no chunk can steer it", {
  ignore: !IS_LINUX,
}, async () => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler(
    "writer",
    `export default { name: "writer", isolation: "inline", run: (ctx) => ctx.step("\\x07", async () => {
      await ctx.emit("Hello \\x1b");
      await ctx.emit("[2J\\x9b");
      await new Promise((stop) => ctx.signal.addEventListener("abort", stop));
      throw ctx.signal.reason;
    }) };`,
  );
  const { client, node } = await workspace.serve();
  const { id } = await client.submit({ name: "writer" });
  await using terminal = Terminal.run(
    `${Deno.execPath()} task -q cli stream ${id} --url ${node.url}`,
    ROOT,
  );
  await terminal.shown(/Hello \\u001b\[2J\\u009b$/);
  await (await fetch(`${node.url}/job/${id}`, { method: "DELETE" })).text();
  assert.equal(await terminal.exit(), 1);
  assert.match(
    terminal.output,
    /\ndiscarded: the text of step "\\u0007" so far\r\njob \S+ has been cancelled/,
  );
});
