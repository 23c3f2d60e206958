/** `ORRERY_COMPAT` in the environment of a real node, and of the command line. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { PROCESS_WORLD } from "../../cli/process_world.ts";
import { Workspace } from "../support/workspace.ts";

const HANDLERS = `export default [{
  name: "pages",
  async run(ctx) {
    let sum = 0;
    for (let page = ctx.lastCheckpoint ?? 0; page < 3; page++) {
      sum += await ctx.step("page", () => 10);
      await ctx.checkpoint(page + 1);
    }
    await ctx.sleep(200);
    return sum;
  },
}, {
  name: "drifting",
  run: (ctx) => ctx.call("echo", ctx.fence),
}, {
  name: "keyless",
  strict: true,
  run: (ctx) => ctx.step("a", () => {}).then(() => ctx.step("a", () => {})),
}];`;

Deno.test("a node with ORRERY_COMPAT=0.4", async (test) => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("old", HANDLERS);
  const { node, client } = await workspace.serve({ env: { ORRERY_COMPAT: "0.4" } });

  await test.step("passes it on to its sandboxes", async () => {
    await client.submit({ id: "import-17", name: "pages" });
    assert.equal((await client.finish("import-17")).result, 30);
  });

  await test.step("fails a job at the mismatch that 0.4.0 knew, and holds it at others", async () => {
    for (const [name, state] of Object.entries({ drifting: "failed", keyless: "retrying" })) {
      await client.submit({ id: name, name });
      assert.equal((await client.reach(name, state)).error?.name, "ReplayMismatchError");
    }
  });

  await test.step("doesn't search in ids", async () => {
    assert.deepEqual(await client.list("search=import"), []);
  });

  await test.step("the command line asks nothing with it", async () => {
    const purge = (compat: string) =>
      execute(["purge-all", "--name", "pages", "--url", node.url], {
        ...PROCESS_WORLD,
        env: (name) => name === "ORRERY_COMPAT" ? compat : undefined,
        confirm: () => false,
        status: null,
        print() {},
        complain() {},
      }, { version: "1" });
    assert.deepEqual([await purge(""), await purge("old"), await purge("0.4")], [1, 2, 0]);
    assert.deepEqual(await client.list("name=pages"), []);
  });
});

Deno.test("a node doesn't start with a wrong ORRERY_COMPAT", async () => {
  await using workspace = await Workspace.create();
  const node = workspace.launch({ env: { ORRERY_COMPAT: "0,4" } });
  assert.equal((await node.exit()).code, 2);
  assert.match(node.errors, /ORRERY_COMPAT is "0,4": set it to 0.3 or 0.4/);
});
