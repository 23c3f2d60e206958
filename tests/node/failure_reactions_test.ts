/** `onFailure` and handled children on a real node, with handlers from its folder, and what the command line says. */
import assert from "node:assert/strict";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const HANDLERS = {
  invoice: `export default { name: "invoice", async run(ctx) {
    await ctx.call("charge", "ann").catch(() => ctx.waitFor("paid"));
  } };`,
  charge: `export default { name: "charge", onFailure: "notify", delivery: "at-most-once",
    run: () => Deno.exit(1) };`,
  notify:
    `export default { name: "notify", queue: "ops", run: (ctx, { name, payload }) => [name, payload] };`,
};

Deno.test("a child that ends its process has one onFailure job and is handled, also after SIGKILL", async () => {
  await using workspace = await Workspace.create();
  for (const [name, text] of Object.entries(HANDLERS)) await workspace.writeHandler(name, text);
  const first = await workspace.serve();
  await first.client.submit({ name: "invoice", id: "i" });
  const listed = async (url: string, name: string, state: string) => {
    const { out } = await runCli("list", "--name", name, "--state", state, "--url", url);
    return out.match(/^i\/~\S+/gm) ?? undefined;
  };
  const [child] = await eventually(() => listed(first.node.url, "charge", "failed"), {
    what: "the child's failure",
  });
  await first.node.end("SIGKILL");

  const { node, client } = await workspace.serve();
  const said = async (...words: string[]) => (await runCli(...words, "--url", node.url)).out;
  const notices = await eventually(() => listed(node.url, "notify", "completed"), {
    what: "the job of onFailure",
  });
  assert.equal(notices.length, 1);
  assert.deepEqual((await client.job(notices[0])).result, ["charge", "ann"]);
  assert.match(await said("get", child), /handled +its parent i deals with its error/);
  assert.match(await said("failed"), /\(handled by its parent\)/);
  assert.doesNotMatch(await said("failures"), /charge/);
  assert.match(
    await said("retry-all", "--state", "failed"),
    / 0 done[^]*1 left alone: their parents/,
  );
});
