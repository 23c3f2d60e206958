/** Features whose code could use what only Deno has. tests/sdk/packaged_test_node.ts runs this folder in Node.js. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("a test node purges a job with its descendants", async () => {
  const parent = defineJob({ name: "parent", run: (ctx) => ctx.call("echo", "child") });
  const { client } = createTestNode({ handlers: [parent] });
  const job = await client.submit("parent", null);
  await job.result();
  assert.equal((await client.jobs()).jobs.length, 2);
  await job.purge({ descendants: true });
  assert.deepEqual((await client.jobs()).jobs, []);
});

Deno.test("a built-in handler leaves the functions of Promise as they are", async () => {
  await (await createTestNode().client.submit("echo", 1)).result();
  for (const name of ["race", "any", "all", "allSettled"] as const) {
    assert.match(String(Promise[name]), /native code/, name);
  }
});

Deno.test("a test node lists no workers", async () => {
  assert.deepEqual((await createTestNode().client.workers()).workers, []);
});

Deno.test("a test node looks for secrets in variables and files", async () => {
  const channels = {
    variable: { type: "slack", urlEnv: "ORRERY_NO_SUCH_VARIABLE" },
    file: { type: "slack", urlFile: "no-such-file" },
  };
  const { alerts } = createTestNode({ config: { alerts: { channels } } }).client;
  const outcomeOf = (name: string) => alerts.test(name).then(JSON.stringify, String);
  assert.match(await outcomeOf("variable"), /ORRERY_NO_SUCH_VARIABLE is not set/);
  assert.match(await outcomeOf("file"), /no-such-file cannot be read: it does not exist/);
});
