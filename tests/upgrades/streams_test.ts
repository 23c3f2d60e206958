/** Streams beside a node of 0.8.0, before a rollback to it, and with the workers of earlier releases. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene, work } from "../sdk/conformance/scene.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { EmittingWorker } from "../support/emitting_worker.ts";
import { eventually } from "../support/eventually.ts";
import { releasesSince, startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { readerAt } from "../support/stream_reader.ts";
import { Workspace } from "../support/workspace.ts";

/** Earlier releases had no workers. */
const OLDEST = "0.3.0";

Deno.test("streams beside 0.8.0", {
  ignore: !await startsRelease("0.8.0") || !await hasRedis(),
}, async (test) => {
  let source: string | undefined = await folderOfRelease("0.8.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [newer, old] = [rig.nodes[0]!, rig.nodes[1]!];
  const { client, process: { url } } = newer;
  const obstacles = async () => {
    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const sources = { args, env: {}, readFile: () => undefined };
    const findings = await Array.fromAsync(examine(sources, { rollback: "0.8.0" }));
    return findings.filter(({ subject, level }) => subject === "rollback" && level !== "ok");
  };
  const writer = defineJob({
    name: "writer",
    retry: { attempts: 1 },
    async run(ctx) {
      await ctx.step("answer", async () => {
        for (const word of ["one", "two"]) await ctx.emit(word);
      });
    },
  });
  const worker = createWorker({ url, handlers: [writer], lease: "1h", onWarning() {} });
  await worker.start();
  await using _worker = { [Symbol.asyncDispose]: () => worker.stop() };
  // Each node owns one of the jobs.
  const ids = (await Array.fromAsync(
    rig.nodes,
    (node) => rig.idsOf(node, { prefix: node.name, count: 1 }),
  )).flat();

  await test.step("a job that emits waits for the upgrade, and stores no stream", async () => {
    for (const id of ids) {
      await client.submit({ id, name: "writer" });
      await eventually(async () => {
        const { body } = await client.get(`/job/${id}/logs`);
        return /ctx\.emit needs version 0\.9\.0 on all nodes/.test(JSON.stringify(body)) ||
          undefined;
      }, { what: `the log of ${id}` });
      assert.ok(!("stream" in await client.reach(id, "scheduled")));
    }
    assert.deepEqual(await obstacles(), []);
  });

  await test.step("it goes on after the upgrade, for a reader that has waited since before", async () => {
    const early = ids.map((id) => readerAt(url, id).readToEnd());
    assert.equal((await old.process.end()).code, 0);
    assert.deepEqual(old.process.lines.filter(({ level }) => level === "error"), []);
    source = undefined;
    await rig.restart(old);
    await rig.untilBalanced();
    // Saves the wait for their next look.
    for (const id of ids) await client.send(`/job/${id}/run`);
    for (const [at, id] of ids.entries()) {
      await client.reach(id, "completed");
      assert.deepEqual(await early[at], ["one", "two"]);
      assert.deepEqual(await readerAt(old.process.url, id).readToEnd(), ["one", "two"]);
    }
  });

  await test.step("the doctor names the jobs with a stream, until they are purged", async () => {
    await client.finish((await client.submit({ id: "silent", name: "noop" })).id);
    const [{ message } = { message: "" }, ...others] = await obstacles();
    assert.deepEqual([[...ids, "silent"].filter((id) => message.includes(id)), others], [ids, []]);
    await client.send("/jobs/purge", { json: { ids } });
    await eventually(async () => (await obstacles()).length === 0 || undefined, {
      what: "a store without obstacles",
    });
  });
});

for (const version of releasesSince(OLDEST)) {
  Deno.test(`workers of ${version} finish a job whose earlier steps have emitted`, {
    ignore: !await startsRelease(version, OLDEST),
  }, async (test) => {
    await using workspace = await Workspace.create();
    const { node: { url }, client } = await workspace.serve();
    for (const language of LANGUAGES) {
      await test.step(language.name, async () => {
        const command = await commandOf(language, await folderOfRelease(version));
        const stage = { nodes: [url], settings: language.settings, command };
        await using scene = new Scene(stage, language.name);
        const id = await scene.script([work("first"), work("second")]);
        const newer = new EmittingWorker(client, scene.name("script"));
        assert.ok((await newer.take()).revision! >= 6);
        await newer.step("first", ["kept"], ["first"]);
        await newer.emit("second", ["taken back"]);
        await newer.report({ kind: "interrupted" });

        const worker = await scene.worker({ leaseMs: 3_600_000 });
        assert.deepEqual((await scene.ends(id)).result, [["first"], ["second"]]);
        await worker.says(id, "second");
        assert.deepEqual(worker.said(id).map(({ text }) => text), ["second"]);
        assert.deepEqual(await readerAt(url, id).readToEnd(), ["kept"]);
      });
    }
  });
}
