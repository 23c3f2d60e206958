/** `ORRERY_COMPAT` in the environment of a real node, of the command line and of a client. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { Workspace } from "../support/workspace.ts";

const REFUSAL = /ORRERY_COMPAT is set, .* docs\/upgrades\.md/;

Deno.test("a node doesn't start with ORRERY_COMPAT", async () => {
  await using workspace = await Workspace.create();
  const node = workspace.launch({ env: { ORRERY_COMPAT: "0.4" } });
  assert.equal((await node.exit()).code, 2);
  assert.match(node.errors, REFUSAL);
});

Deno.test("the command line sends nothing with ORRERY_COMPAT", async () => {
  const { world, complaints } = fakeWorld({
    env: (name) => name === "ORRERY_COMPAT" ? "0.4" : undefined,
    fetch: () => assert.fail("a request was sent"),
  });
  assert.equal(await execute(["get", "a"], world, { version: "1" }), 2);
  assert.match(complaints.join(), REFUSAL);
});

Deno.test("createClient() throws with ORRERY_COMPAT", async () => {
  const program = `import { createClient } from "./sdk/typescript/client.ts";
    createClient({ url: "http://127.0.0.1:1" });`;
  const { stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", program],
    cwd: new URL("../../", import.meta.url),
    env: { ORRERY_COMPAT: "0.8" },
  }).output();
  assert.match(new TextDecoder().decode(stderr), REFUSAL);
});
