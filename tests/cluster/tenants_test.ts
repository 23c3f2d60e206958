/** A tenant's fan-out on two real nodes: it inherits its key, and is erased although a node is killed. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";

const ITEMS = 250;

/** Its second run has forgotten the children of the first. */
const IMPORT = `export default {
  name: "import",
  isolation: "inline",
  async run(ctx, { customer, round }) {
    if (round === 2) return await ctx.submit("row", null, { id: "receipt-" + customer });
    const rows = Array.from({ length: customer === 17 ? ${ITEMS} : 1 }, () => true);
    await ctx.callEach("row", rows, { concurrency: 20 });
    await ctx.continueAsNew({ customer, round: 2 });
  },
};`;
const ROW = `export default {
  name: "row",
  isolation: "inline",
  async run(ctx, hasMore) {
    await ctx.waitFor("go", { timeout: 1 }).catch(() => {});
    if (hasMore) await ctx.submit("row", false);
  },
};`;

Deno.test(
  "a tenant's descendants have its key on every node, and a purge that broke off erases the rest",
  {
    ignore: !await hasRedis(),
  },
  async () => {
    const config = { queues: { rows: { perKey: { concurrency: 10, inherit: true } } } };
    await using rig = await ClusterRig.start(["a", "b"], { config });
    const [a, b] = rig.nodes as [RigNode, RigNode];
    await rig.workspace.writeHandler("import", IMPORT);
    await rig.workspace.writeHandler("row", ROW);
    for (const { client } of rig.nodes) await client.send("/handlers/reload");
    await rig.untilBalanced();
    const [client, doomed] = [a, b].map(({ process: { url } }) => createClient({ url }));
    const count = (filter: object) => client!.matching(filter).count();
    for (const customer of [17, 18]) {
      const options = { id: `Import-${customer}`, queue: "rows", concurrencyKey: `c${customer}` };
      await client!.submit("import", { customer, round: 1 }, options);
    }
    const family = 2 * ITEMS + 2;
    await eventually(
      async () => await count({ queue: "rows", state: "completed" }) === family + 4 || undefined,
      {
        what: "both imports",
      },
    );
    assert.equal(await count({ concurrencyKey: "c17" }), family);

    const purge = doomed!.matching({ where: "customer=17", descendants: true }).progress("purge");
    const { value: first } = await purge.next();
    assert.ok(first.cursor !== null && first.done === 0);
    await b.process.end("SIGKILL");
    await eventually(async () => {
      const line = ["purge-all", "--where", "customer=17", "--descendants", "--url", a.process.url];
      return (await runCli(...line)).code === 0 || undefined;
    }, { what: "a purge that nothing refuses" });
    assert.deepEqual([await count({ queue: "rows" }), await count({ concurrencyKey: "c18" })], [
      4,
      4,
    ]);
  },
);
