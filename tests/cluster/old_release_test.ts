/** Real nodes and libraries of a release before the previous one are refused, and do no harm. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { hasRedis } from "../../tools/redis.ts";
import { clusterSeenBy } from "../scenarios/same_configuration.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const ignore = !await hasRedis() || !await hasRelease("0.9.0");

Deno.test("a node and the libraries of 0.9.0 are refused", { ignore }, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const named = (id: string) => ({ store: redis.url, args: ["--id", id] });

  await test.step("a node doesn't start beside such a member, and no queue is reset on it", async () => {
    const old = await workspace.start({ ...named("o"), source });
    const refused = workspace.launch(named("a"));
    assert.equal((await refused.exit()).code, 1);
    assert.match(refused.texts.join(), /used by o \(0\.9\.0\).*upgrade all nodes to \S+ first/);
    const { world, complaints } = fakeWorld({ fetch });
    const reset = ["queue", "mail", "--reset", "--dry-run", "--url", old.url];
    await execute(reset, world, { version: "1" });
    assert.match(complaints.join(), /nothing was done.*older than/);
    await old.end("SIGKILL");
  });

  // The session of the one that was killed is still there.
  const { node, client } = await workspace.serve(named("a"));

  await test.step("such a newcomer gets no shards, and the member says what to do", async () => {
    const old = workspace.launch({ ...named("o"), source });
    await node.line(
      ({ event, message }) =>
        event === "member.excluded" && /version, 0\.9\.0, .*stop it/.test(String(message)),
      { what: "the advice" },
    );
    await old.line(({ event }) => event === "node.excluded", { what: "its exclusion" });
    assert.deepEqual((await clusterSeenBy(client, 1, 256)).map(({ id }) => id), ["a"]);
    assert.ok(!old.lines.some(({ event }) => event === "node.ready"));
    await old.end();
  });

  for (const language of LANGUAGES.filter(({ settings }) => settings === undefined)) {
    await test.step(`its client and worker in ${language.name} show the refusal`, async () => {
      const command = await commandOf(language, source);
      await using scene = new Scene(
        { nodes: [node.url], settings: undefined, command },
        language.name,
      );
      const answer = await scene.client().call({ call: "submit", name: "mail", payload: 1 });
      assert.deepEqual(answer, { error: "refused", status: 400 });
      const worker = scene.launch();
      await worker.exit();
      assert.match(worker.errors, /is too old for this node.*Upgrade the library/);
    });
  }
});
