/** An installation of 0.10.0 on a Redis with default settings is refused loudly, and both steps of the upgrade page work. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("0.10.0's stock Redis is refused with the cure, and keeps its jobs", {
  ignore: !isInstalled("redis-server") || !await hasRelease("0.10.0"),
}, async () => {
  await using redis = await RedisProcess.start(["--appendonly", "no"]);
  await using workspace = await Workspace.create();
  const [store, env] = [redis.url, { ORRERY_ACCEPT_DATA_LOSS: "true" }];
  const old = await workspace.serve({ store, env, source: await folderOfRelease("0.10.0") });
  const { id } = await old.client.submit({ name: "noop", delay: "1d" });

  const refused = workspace.launch({ store });
  assert.equal((await refused.exit()).code, 1);
  assert.match(JSON.stringify([refused.lines, refused.texts]), /CONFIG SET appendonly yes/);

  const waived = await workspace.serve({ store, env });
  await waived.client.complete([await waived.client.submit({ name: "noop" })]);
  await Promise.all([old.node.end(), waived.node.end()]);

  await redis.send("CONFIG SET appendonly yes");
  const { client } = await workspace.serve({ store });
  assert.equal((await client.get(`/job/${id}`)).status, 200);
});
