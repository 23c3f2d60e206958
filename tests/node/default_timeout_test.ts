/** A node's default timeout reaches the handlers of its folder, and no built-in one. */
import assert from "node:assert/strict";
import { Workspace } from "../support/workspace.ts";

const FOLDER = { sandboxed: "", inline: 'isolation: "inline",', exempt: 'timeout: "none",' };

Deno.test("with defaults, the folder's handlers have an idle timeout unless they decline it", async () => {
  await using workspace = await Workspace.create({ config: { defaults: "0.10" } });
  for (const [name, options] of Object.entries(FOLDER)) {
    await workspace.writeHandler(name, `export default { name: "${name}", ${options} run() {} };`);
  }
  const { client } = await workspace.serve();
  const { body } = await client.get<{ handlers: { name: string; idleTimeout?: number }[] }>(
    "/handlers",
  );
  const timed = body.handlers.filter(({ idleTimeout }) => idleTimeout === 600_000);
  assert.deepEqual(timed.map(({ name }) => name).sort(), ["inline", "sandboxed"]);
});
