/** The libraries send signals for unique keys to a node of 0.9.0, and to a cluster that has one. */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { buildStage, WITH_KEYS } from "../sdk/conformance/setting.ts";
import { signalTo } from "../sdk/conformance/signal_cases.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { folderOfRelease } from "../support/previous_release.ts";

Deno.test("a handler's signal beside 0.9.0 is refused with the version that it needs", {
  ignore: !await hasRedis(),
}, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    ...WITH_KEYS,
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  for (const language of LANGUAGES) {
    for (const node of rig.nodes) {
      await test.step(`${language.name}, for a job of the ${node.name} node`, async () => {
        const name = `${language.name}-${node.name}`;
        await using scene = new Scene(await buildStage(language, rig), name);
        await scene.worker();
        const [id] = await rig.idsOf(node, { prefix: name, count: 1 });
        const action = { op: "submit", ...signalTo(scene, name, 1) };
        await scene.script([action], { id, retry: { attempts: 1 } });
        assert.match((await scene.ends(id!, "failed")).error!.message, /signal.*0\.10\.0/);
        assert.equal((await scene.jobs()).length, 1);
      });
    }
  }
});
