/** A key waits for an undo through a crash, in each store, and the command line says so. */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const HANDLERS = {
  book: `export default { name: "book", isolation: "inline", async run(ctx, who) {
    await ctx.step("hold", () => who, { undo: "release" });
    if (who === "ann") throw Object.assign(new Error("declined"), { retryable: false });
  } };`,
  release:
    `export default { name: "release", isolation: "inline", run: (ctx) => ctx.waitFor("go") };`,
};
const KEYS = [{ queue: "seats", concurrencyKey: "k" }, { unique: { key: "k" } }];
const withoutRedis = !await hasRedis();

for (const kind of ["SQLite", "Redis"]) {
  Deno.test(`keys wait for an undo on ${kind}, also after SIGKILL`, {
    ignore: kind === "Redis" && withoutRedis,
  }, async () => {
    await using redis = kind === "Redis" ? await RedisProcess.start() : undefined;
    await using workspace = await Workspace.create({
      config: { queues: { seats: { perKey: { ordered: true } } } },
    });
    for (const [name, text] of Object.entries(HANDLERS)) await workspace.writeHandler(name, text);
    const store = redis === undefined ? {} : { store: redis.url };
    const first = await workspace.serve(store);
    const waiting = await Promise.all(KEYS.map(async (key) => {
      const ann = await first.client.submit({ name: "book", payload: "ann", ...key });
      await first.client.reach(ann.id, "failed");
      return (await first.client.submit({ name: "book", payload: "bob", ...key })).id;
    }));
    await first.node.end("SIGKILL");

    const { node, client } = await workspace.serve(store);
    for (const id of waiting) {
      const undoId = await eventually(async () => {
        const { out } = await runCli("get", id, "--url", node.url);
        return /blocked by job (\S+), an undo of/.exec(out)?.[1];
      }, { what: "the undo that blocks the key" });
      assert.equal((await client.job(id)).startedAt, null);
      assert.equal((await runCli("signal", undoId, "go", "--url", node.url)).code, 0);
      await client.reach(id, "completed");
    }
  });
}
