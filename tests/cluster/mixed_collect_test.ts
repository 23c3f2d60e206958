import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";

Deno.test("while only some nodes declare collect, only those run lists", {
  ignore: !await hasRedis(),
}, async () => {
  await using rig = await ClusterRig.start([], { inline: ["ledger"] });
  const [old] = await Array.fromAsync(
    [["old", ""], ["new", 'collect: { wait: "1s" },']],
    async ([name, declared]) => {
      await Deno.mkdir(rig.workspace.path(name!));
      await Deno.writeTextFile(
        rig.workspace.path(`${name}/digest.js`),
        `export default { name: "digest", isolation: "inline", ${declared} run() {} };`,
      );
      return await rig.add(name!, { args: ["--handlers", name!] });
    },
  );
  await rig.untilBalanced();
  const lists = Array.from(
    { length: 40 },
    (_, at) => ({ name: "digest", collect: { key: `${at}`, wait: 1 } }),
  );
  const { body } = await old!.client.bulk(lists);
  const ended = await old!.client.complete(body.jobs);
  assert.equal(ended.length, lists.length);
  assert.deepEqual(
    new Set(ended.flatMap(({ attempts }) => attempts.map(({ node }) => node))),
    new Set(["new"]),
  );
});
