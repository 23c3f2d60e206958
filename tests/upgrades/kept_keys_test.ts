/** Retries that keep idempotency keys, beside the nodes and workers of 0.10.0, which would give out other ones. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { CURRENT, say, Scene, step, UNTIL_STOPPED } from "../sdk/conformance/scene.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

const ignore = !await hasRedis() || !await hasRelease("0.10.0");

Deno.test(
  "a job with otherStepsKey waits for a newer worker, and says so",
  { ignore },
  async (t) => {
    const previous = await folderOfRelease("0.10.0");
    await using rig = await ClusterRig.start(["new"]);
    const nodes = rig.nodes.map(({ process }) => process.url);
    for (const language of LANGUAGES) {
      await t.step(language.name, async () => {
        const sceneOf = (command: readonly string[]) =>
          new Scene({ nodes, settings: language.settings, command }, language.name);
        await using old = sceneOf(await commandOf(language, previous));
        await using fresh = sceneOf(await commandOf(language));
        const worker = await old.worker();
        const undo = { name: old.name("echo"), queue: old.queue, payload: 1 };
        const book = { ...step("book"), undo };
        const id = await old.script([book, say("booked"), UNTIL_STOPPED]);
        await worker.says(id, "booked");
        await old.api("DELETE", `/job/${id}`);
        await old.ends(id, "cancelled");
        const payload = { do: [book, step("pay", CURRENT)] };
        await eventually(
          () =>
            old.api("POST", `/job/${id}/retry`, { payload })
              .catch((error) =>
                /being undone/.test(error.message) ? undefined : Promise.reject(error)
              ),
          { what: "the end of the undo" },
        );
        const job = await old.reach(id, ({ waiting, state }) => !!waiting || state === "completed");
        assert.match(JSON.stringify([job.waiting, job.result]), /upgrade a worker/);
        await old.ends(await old.script([]));

        await fresh.worker();
        const idempotencyKey = createHash("sha256").update(`${id}\n1\npay`).digest("hex").slice(
          0,
          32,
        );
        assert.deepEqual((await old.ends(id)).result, [[], [{ cursor: null, idempotencyKey }]]);
      });
    }
  },
);

const HANDLERS = {
  order: `async (ctx, works) => {
    await ctx.step("book", () => 1, { undo: { name: "release" } });
    return await ctx.call("card", works);
  }`,
  card: "(ctx, works) => works ? ctx.idempotencyKey : Promise.reject(new Error('no answer'))",
  release: "() => null",
};

Deno.test("a retry that keeps a child's keys is refused until the last node of 0.10.0 has left", {
  ignore,
}, async () => {
  const previous = await folderOfRelease("0.10.0");
  await using rig = await ClusterRig.start([], {
    sourceOf: (name) => name === "old" ? previous : undefined,
  });
  for (const [name, run] of Object.entries(HANDLERS)) {
    const fields = JSON.stringify({ name, isolation: "inline", retry: { attempts: 1 } });
    await rig.workspace.writeHandler(name, `export default { ...${fields}, run: ${run} };`);
  }
  const [old, upgraded] = [await rig.add("old"), await rig.add("new")];
  await rig.untilBalanced();
  const { client } = upgraded;
  const retry = (id: string, json: object, via = upgraded) =>
    eventually(async () => {
      const { status, body } = await via.client.send(`/job/${id}/retry`, { method: "POST", json });
      const answer = `${status} ${JSON.stringify(body)}`;
      return /being undone/.test(answer) ? undefined : answer;
    }, { what: "the end of the undo" });
  const failedOn = async (owner: typeof old) => {
    const [id] = await rig.idsOf(owner, { prefix: owner.name, count: 1 });
    await ask(client, "POST /job", { name: "order", id });
    await client.reach(id!, "failed");
    return id!;
  };
  const [ofOld, ofNew] = [await failedOn(old), await failedOn(upgraded)];
  assert.match(await retry(ofNew, {}), /^503 .*every node/);
  assert.match(await retry(ofNew, {}, old), /^409 .*every node/);
  for (const id of [ofOld, ofNew]) {
    assert.match(await retry(id, { fromStep: "book" }), /^503 .*every node/);
  }
  const children = (await client.list("name=card")).map(({ id }) => id);
  assert.equal(children.length, 2);

  await old.process.end();
  await eventually(async () => /^200/.test(await retry(ofNew, { payload: true })) || undefined, {
    what: "the retry to be accepted",
  });
  assert.ok(children.includes(`${(await client.reach(ofNew, "completed")).result}`));
});
