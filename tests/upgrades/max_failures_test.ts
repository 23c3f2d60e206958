/** A fan-out's `maxFailures` at and beside a node of 0.9.0, with a library of 0.9.0, and before a rollback. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hasRedis } from "../../tools/redis.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { FAIL, Scene, value } from "../sdk/conformance/scene.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { EmittingWorker } from "../support/emitting_worker.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const release = "0.9.0";

function submit(scene: Scene): Promise<string> {
  const failure = { ...FAIL, retryable: false };
  const items = [{ do: [failure] }, { do: [value(1)] }];
  const each = { op: "wait", kind: "each", name: scene.name("script"), as: "embed", items };
  return scene.script([{ ...each, queue: scene.queue, concurrency: 1, maxFailures: 1 }, failure]);
}

Deno.test("maxFailures beside 0.9.0", {
  ignore: !await startsRelease(release) || !await hasRedis(),
}, async (test) => {
  const folder = await folderOfRelease(release);
  let source: string | undefined = folder;
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [{ client, process: { url } }, old] = [rig.nodes[0]!, rig.nodes[1]!];
  const obstacles = async () => {
    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const sources = { args, env: {}, readFile: () => undefined };
    const findings = await Array.fromAsync(examine(sources, { rollback: release }));
    return findings.filter(({ subject, level }) => subject === "rollback" && level !== "ok")
      .map(({ message }) => message).join();
  };
  const restartOld = async (from: string | undefined) => {
    assert.equal((await old.process.end()).code, 0);
    source = from;
    await rig.restart(old);
    await rig.untilBalanced();
  };
  await using scenes = new AsyncDisposableStack();
  const jobs: { readonly scene: Scene; readonly id: string }[] = [];

  for (const language of LANGUAGES) {
    await test.step(`the job of a worker in ${language.name} waits for the upgrade`, async () => {
      const command = await commandOf(language);
      const stage = { nodes: [url], settings: language.settings, command };
      const scene = scenes.use(new Scene(stage, language.name));
      // This worker knows only the old node.
      const worker = await scene.worker({ url: old.process.url });
      const id = await submit(scene);
      await eventually(async () => {
        const { body } = await client.get(`/job/${id}/logs`);
        return /max_?failures needs .*0\.10\.0/i.test(JSON.stringify(body)) || undefined;
      }, { what: `the log of ${id}` });
      await client.reach(id, "scheduled");
      assert.deepEqual(
        (await scene.api<{ entries: [] }>("GET", `/job/${id}/timeline`)).entries,
        [],
      );
      await worker[Symbol.asyncDispose]();
      jobs.push({ scene, id });
    });
  }

  await test.step("so does that of a library that ignores the revision", async () => {
    const [id] = await rig.idsOf(rig.nodes[0]!, { prefix: "careless", count: 1 });
    await client.submit({ id: id!, name: "careless" });
    const worker = new EmittingWorker(client, "careless");
    await worker.take();
    const child = { request: '{"name":"noop"}', payload: "1" };
    const each = { kind: "each", name: "all", turn: 1, total: 1, concurrency: 1, maxFailures: 1 };
    const begin = [{ ...each, ...child }];
    await worker.report({ kind: "waiting", known: 0, begin, awaited: ["each:1:all"] });
    await eventually(async () => {
      const { body } = await client.get(`/job/${id}/logs`);
      return /maxFailures needs version 0\.10\.0/.test(JSON.stringify(body)) || undefined;
    }, { what: `the log of ${id}` });
  });

  await test.step("after the upgrade they stop early, and the doctor names them", async () => {
    assert.equal(await obstacles(), "");
    await restartOld(undefined);
    for (const { scene, id } of jobs) {
      await scene.worker();
      // Saves the wait for its next look.
      await client.send(`/job/${id}/run`);
      await client.reach(id, "failed");
      const { body } = await client.get(`/job/${id}/timeline`);
      assert.match(JSON.stringify(body), /"completed":0,"failed":1,"skipped":1/);
    }
    const found = await obstacles();
    assert.match(found, /a fan-out with maxFailures/);
    assert.ok(jobs.every(({ id }) => found.includes(id)), found);
  });

  for (const [at, language] of LANGUAGES.entries()) {
    await test.step(`a library of 0.9.0 in ${language.name} fails at skipped items`, async () => {
      const { id, scene: fresh } = jobs[at]!;
      await fresh[Symbol.asyncDispose]();
      const command = await commandOf(language, folder);
      await using scene = new Scene(
        { nodes: [url], settings: language.settings, command },
        fresh.queue,
      );
      await scene.worker();
      await scene.api("POST", `/job/${id}/retry`, {});
      const { error } = await scene.ends(id, "failed");
      assert.match(error!.message, /the fan-out's outcomes could not be read/);
    });
  }

  await test.step("their repair is refused while an old node is back", async () => {
    await restartOld(folder);
    const json = { fromStep: "embed", onlyFailed: true };
    const { status, body } = await client.send(`/job/${jobs[0]!.id}/retry`, { json });
    assert.equal(status, 409);
    assert.match(JSON.stringify(body), /maxFailures.*0\.10\.0/);
  });
});
