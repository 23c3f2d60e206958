/** A fan-out that 0.7.0 has ended, which stored no terms for its repair. */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const HANDLERS = `import { appendFileSync, existsSync } from "node:fs";
const handlers = {
  upload: async (ctx) => (await ctx.callEach("embed", ["a", "B", "c", "D"])).failed,
  embed(_ctx, text) {
    appendFileSync("ledger", text + "\\n");
    if (text >= "a" || existsSync("gates/capitals")) return;
    throw Object.assign(new Error("no capitals"), { retryable: false });
  },
};
export default Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run }));`;

Deno.test(
  "onlyFailed repairs a fan-out of 0.7.0",
  { ignore: !await hasRelease("0.7.0") },
  async () => {
    await using workspace = await Workspace.create();
    await workspace.writeHandler("upload", HANDLERS);
    const old = await workspace.serve({ source: await folderOfRelease("0.7.0") });
    const { id } = await old.client.submit({ name: "upload" });
    assert.equal((await old.client.finish(id)).result, 2);
    await old.node.end();

    await workspace.open("capitals");
    const { client } = await workspace.serve();
    const json = { fromStep: "embed", onlyFailed: true };
    const { warnings } = await ask(client, `POST /job/${id}/retry`, json);
    assert.match(`${warnings}`, /one item at a time/);
    assert.equal((await client.finish(id)).result, 0);
    assert.equal((await workspace.ledger()).sort().join(), "B,B,D,D,a,c");
  },
);
