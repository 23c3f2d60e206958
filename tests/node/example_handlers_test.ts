/** The handlers of `examples/handlers` work, and give no warning. */
import assert from "node:assert/strict";
import watchPage from "../../examples/handlers/watch_page.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createTestNode } from "../../testing.ts";
import { ROOT } from "../support/node_process.ts";
import { linesOfJobs, warningsOn } from "../support/warnings.ts";
import { Workspace } from "../support/workspace.ts";

/** `watch-page` runs in a test node instead, where its `fetch` can be replaced. */
const JOBS = [
  ["hello", { to: "world" }],
  ["import-rows", { rows: 1_000 }],
  ["fulfil-order", { customer: "c-1", cents: 4_200 }],
  ["send-invoice", { customer: "c-1", cents: 4_200 }],
] as const;
/** What those handlers log themselves. */
const OWN_LINE = /^\S+ (starting|charged \S+)$/;

Deno.test("the example handlers give no warning", async () => {
  await using workspace = await Workspace.create();
  const args = ["--handlers", `${ROOT}examples/handlers`];
  const node = await workspace.start({ args });
  const client = createClient({ url: node.url });
  for (const [name, payload] of JOBS) {
    const job = await client.submit(name, payload);
    await job.result();
    assert.equal(job.warnings, undefined);
  }
  assert.deepEqual(await warningsOn(node, OWN_LINE), []);
});

Deno.test("watch-page gives no warning", async () => {
  using stack = new DisposableStack();
  stack.adopt(fetch, (real) => void (globalThis.fetch = real));
  globalThis.fetch = () => Promise.resolve(new Response("A page"));
  const { client } = createTestNode({
    handlers: [watchPage],
    patienceMs: 120_000,
  });
  const job = await client.submit(watchPage, { path: "/" });
  assert.deepEqual(await job.result(), { status: 200, changed: true });
  assert.deepEqual([job.warnings, await linesOfJobs(client)], [undefined, []]);
});
