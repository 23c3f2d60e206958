/** `sla.cancelAfter` beside a node of 0.9.0, and once that is upgraded. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const sla = { cancelAfter: "1h" };
const NEEDS = /cancelAfter.*0\.10\.0/;
const LIMITED = `export default { name: "limited", sla: { cancelAfter: "1h" },
  schedule: { cron: "0 3 1 1 *" }, run() {} };`;

Deno.test("cancelAfter beside 0.9.0", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis(),
}, async (test) => {
  let source: string | undefined = await folderOfRelease("0.9.0");
  await using folder = await Workspace.create();
  await folder.writeHandler("limited", LIMITED);
  await using rig = await ClusterRig.start(["old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  const old = rig.nodes[0] as RigNode;

  await test.step("a job that submits with it at the older node fails, and names the version", async () => {
    const handlers = [defineJob({ name: "submits", run: (ctx) => ctx.submit("echo", 1, { sla }) })];
    const worker = createWorker({ url: old.process.url, handlers });
    await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
    await worker.start();
    const { id } = await old.client.submit({ name: "submits", retry: { attempts: 1 } });
    assert.match(`${(await old.client.finish(id)).error?.message}`, NEEDS);
  });

  await using scenes = new AsyncDisposableStack();
  const parents: { readonly scene: Scene; readonly ids: readonly string[] }[] = [];
  for (const language of LANGUAGES) {
    await test.step(`a parent in ${language.name} waits for the upgrade, and says so`, async () => {
      const command = await commandOf(language);
      const stage = { nodes: [old.process.url], settings: language.settings, command };
      const scene = scenes.use(new Scene(stage, language.name));
      const worker = await scene.worker();
      const child = { op: "wait", name: "nobody", queue: scene.queue, cancelAfterMs: 50 };
      const ids = [
        await scene.script([{ ...child, kind: "call", payload: 1 }]),
        await scene.script([{ ...child, kind: "each", items: [1] }]),
      ];
      for (const id of ids) {
        await eventually(
          async () => (await scene.log(id)).find((line) => /cancel_?after.*0\.10\.0/i.test(line)),
          { what: `the log of ${id}` },
        );
        await old.client.reach(id, "scheduled");
      }
      await worker[Symbol.asyncDispose]();
      parents.push({ scene, ids });
    });
  }

  const newer = await rig.add("new", { args: ["--handlers", folder.path("handlers")] });
  await rig.untilBalanced();

  await test.step("jobs, schedules, flows, alert rules and workers are refused", async () => {
    const send = async (line: string, json: object) => {
      const [method = "", path = ""] = line.split(" ");
      return JSON.stringify((await newer.client.send(path, { method, json })).body);
    };
    const job = { name: "echo", sla };
    const requests: [string, object][] = [
      ["POST /job", job],
      ["POST /job", { name: "limited" }],
      ["PUT /schedule/s", { every: "1h", job }],
      ["POST /flow", { jobs: [{ key: "a", job }] }],
      ["PUT /alerts/rules/late", { on: ["sla.cancel"], channels: ["ops"] }],
    ];
    const channel = { type: "webhook", url: `${newer.process.url}/none`, allowPrivate: true };
    await send("PUT /alerts/channels/ops", channel);
    for (const request of requests) {
      assert.match(await send(...request), /sla\.cancel(After)? needs version 0\.10\.0/);
    }
    const declaration = { worker: { id: "w", handlers: [{ name: "w", sla }] } };
    assert.match(await send("POST /work", declaration), NEEDS);
    const handlers = [defineJob({ name: "w", sla, run() {} })];
    await assert.rejects(createWorker({ url: old.process.url, handlers }).start(), NEEDS);
  });

  await test.step("a node's handler that declares it is announced", async () => {
    await eventually(
      () => newer.process.lines.find(({ event }) => event === "declaration.deadline-ignored"),
      { what: "the warning" },
    );
    assert.equal((await old.client.post({ name: "limited" })).status, 202);
  });

  await test.step("after the upgrade it works, and the doctor knows it", async () => {
    await old.process.end();
    source = undefined;
    await rig.restart(old);
    await rig.untilBalanced();
    const client = createClient({ url: newer.process.url });
    const late = await client.submit("nobody", null, { sla: { cancelAfter: "100ms" } });
    assert.equal((await late.ended()).error?.name, "JobDeadlineExceeded");
    for (const { scene, ids } of parents) {
      await scene.worker({ url: newer.process.url });
      for (const id of ids) {
        // Saves the wait for its next look.
        await newer.client.send(`/job/${id}/run`);
        assert.match(JSON.stringify(await newer.client.finish(id)), /JobDeadlineExceeded/);
      }
    }
    await eventually(async () => {
      const schedule = await client.schedules.get("limited").catch(() => undefined);
      return schedule?.job?.sla.cancelAfter;
    }, { what: "the declared schedule with its deadline" });
    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const sources = { args, env: {}, readFile: () => undefined };
    const findings = await Array.fromAsync(examine(sources, { rollback: "0.9.0" }));
    assert.match(JSON.stringify(findings), /sla\.cancelAfter/);
  });
});
