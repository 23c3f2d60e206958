/** When a worker's `limiter` ends, beside other processes and operators. */
import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { createWorker } from "../../../sdk/typescript/worker.ts";
import { eventually } from "../../support/eventually.ts";
import { Workspace } from "../../support/workspace.ts";
import { behind, proxyOf } from "./proxy.ts";
import { HOUR_MS, Scene } from "./scene.ts";

const [ADMIN, TEAM] = ["the-key-of-those-who-run-the-nodes", "a-key-of-the-team-that-sends-mails"];

async function start(scene: Scene, max: number | undefined, opts: layer.WorkerOptions = {}) {
  const limiter = max ? { max, duration: HOUR_MS } : undefined;
  const worker = scene.worker(() => 1, { ...opts, limiter });
  await worker.waitUntilReady();
  return worker;
}

async function limitOf({ queue: { link } }: Scene): Promise<number | null> {
  return (await link.client.queues.get(link.queue)).rate?.limit ?? null;
}

async function setByOperator({ queue: { link } }: Scene, limit: number | null): Promise<void> {
  await link.client.queues.put(link.queue, { rate: limit ? { limit, per: "hour" } : null });
}

Deno.test("the end of a limiter", async (test) => {
  const scopes = ["read", "write", "work"];
  const keys = [
    { name: "admin", sha256: sha256(ADMIN), scopes: [...scopes, "admin"] },
    { name: "team", sha256: sha256(TEAM), scopes },
  ];
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  // With its slash, the address counts as another, so that this process's own workers aren't known there.
  const elsewhere = { connection: { url: `${url}/`, key: ADMIN } };
  const asTeam = { connection: { url, key: TEAM } };
  const step = (name: string, play: (scene: Scene) => Promise<void>) =>
    test.step(name, async () => {
      await using scene = new Scene({ library: layer, connection: { url, key: ADMIN } });
      await play(scene);
    });

  for (const call of ["removeGlobalRateLimit", "obliterate"] as const) {
    const limitAfterCall = async (scene: Scene) => (await scene.queue[call](), limitOf(scene));

    await step(`${call} ends that of a closed worker, also under a global limit`, async (scene) => {
      for (const hasGlobal of [false, true]) {
        await (await start(scene, 1)).close();
        if (hasGlobal) await scene.queue.setGlobalRateLimit(7, HOUR_MS);
        assert.equal(await limitAfterCall(scene), null);
      }
    });
    await step(`${call} follows the workers that other processes have`, async (scene) => {
      await start(scene, undefined, elsewhere);
      const [first, second] = [await start(scene, 1, elsewhere), await start(scene, 2, elsewhere)];
      assert.equal(await limitAfterCall(scene), 2);
      await second.close();
      assert.equal(await limitAfterCall(scene), 1);
      await first.close();
      assert.equal(await limitAfterCall(scene), null);
    });
    await step(`${call} keeps that of this process's paused worker`, async (scene) => {
      await (await start(scene, 1)).pause();
      assert.equal(await limitAfterCall(scene), 1);
    });
    await step(`${call} doesn't bring back what an operator has removed`, async (scene) => {
      const worker = await start(scene, 1);
      await setByOperator(scene, null);
      assert.equal(await limitAfterCall(scene), null);
      await worker.close();
      assert.equal(await limitAfterCall(scene), null);
      await scene.queue.setGlobalRateLimit(7, HOUR_MS);
      assert.equal(await limitAfterCall(scene), null);
    });
  }

  await step("it goes although a worker of another library serves the queue", async (scene) => {
    await (await start(scene, 1)).close();
    const queues = [scene.queue.link.queue];
    const other = createWorker({ url, key: TEAM, queues, handlers: [], fallback() {} });
    await other.start();
    await scene.queue.removeGlobalRateLimit().finally(() => other.stop());
    assert.equal(await limitOf(scene), null);
  });
  await step("a worker needs no admin for the rate that an operator has set", async (scene) => {
    await (await start(scene, 1)).close();
    await setByOperator(scene, 50);
    await scene.queue.add("a", {});
    await start(scene, 50, asTeam);
    assert.equal(await limitOf(scene), 50);
    await scene.queue.removeGlobalRateLimit();
    assert.equal(await limitOf(scene), 50);
  });
  await step(
    "an unchanged worker keeps an operator's lower rate, and others warn",
    async (scene) => {
      const warnings: string[] = [];
      const hear = ({ code, message }: Error & { code?: string }) =>
        code === "operator-rate" && warnings.push(message);
      process.on("warning", hear);
      using _ = { [Symbol.dispose]: () => void process.off("warning", hear) };
      const after = async (done: Promise<unknown>) => {
        await done;
        await setImmediate();
        return `${await limitOf(scene)}: ${warnings.splice(0)}`;
      };
      assert.equal(await after(Promise.all([10, 10, 10].map((max) => start(scene, max)))), "10: ");
      await setByOperator(scene, 2);
      assert.match(await after(start(scene, 10, asTeam)), /^2: .* 2 in 3600 s stays/);
      assert.match(
        await after(start(scene, 20)),
        /^20: .*replaced 2 in 3600 s with 20 .*`limiter`/,
      );
      for (const limit of [50, null]) {
        await setByOperator(scene, limit);
        assert.match(await after(start(scene, 20)), /^20: .*replaced .*`limiter`/);
      }
      assert.equal(await after(scene.queue.setGlobalRateLimit(7, HOUR_MS)), "7: ");
      assert.equal(await after(start(scene, 20, asTeam)), "7: ");
      await setByOperator(scene, 2);
      assert.match(await after(start(scene, 20)), /^2: .*stays/);
      assert.match(await after(scene.queue.setGlobalRateLimit(7, HOUR_MS)), /^7: .*`setGlobalRate/);
      await setByOperator(scene, 2);
      assert.match(await after(scene.queue.removeGlobalRateLimit()), /^20: .*`removeGlobalRate/);
      assert.equal(await after(scene.queue.removeGlobalRateLimit()), "20: ");
    },
  );
  await step("a queue's first limiter warns if it replaces a rate", async (scene) => {
    await setByOperator(scene, 2);
    const warned = new Promise<Error>((resolve) =>
      process.on("warning", function hear(warning: Error & { code?: string }) {
        if (warning.code !== "operator-rate") return;
        process.off("warning", hear);
        resolve(warning);
      })
    );
    await start(scene, 10);
    assert.match((await warned).message, /replaced 2 in 3600 s with 10 .*`limiter`/);
  });
  await step("obliterate leaves an operator's rate", async (scene) => {
    await (await start(scene, 1)).close();
    await setByOperator(scene, 50);
    await scene.queue.obliterate();
    assert.equal(await limitOf(scene), 50);
  });
  await step("without admin, it stays and is no error", async (scene) => {
    await (await start(scene, 1)).close();
    assert.equal(await scene.queueWith(asTeam).removeGlobalRateLimit(), 0);
    assert.equal(await limitOf(scene), 1);
  });
  await step("it outlasts a removal just before its worker connects", async (scene) => {
    let removal: Promise<number> | undefined;
    await using proxy = proxyOf(url, async (path) => {
      if (path === "/work") await (removal ??= scene.queue.removeGlobalRateLimit());
    });
    const connection = { ...behind(proxy).connection, key: ADMIN };
    await (await start(scene, 1, { connection })).close();
    assert.deepEqual([await removal, await limitOf(scene)], [0, 1]);
  });
  await step("it returns with a worker that was cut off during a removal", async (scene) => {
    let isCutOff = false;
    await using proxy = proxyOf(
      url,
      () => isCutOff ? new Response(null, { status: 502 }) : undefined,
    );
    const connection = { ...behind(proxy).connection, key: ADMIN };
    const worker = await start(scene, 1, { connection, lockDuration: 1_000 });
    await using _closing = { [Symbol.asyncDispose]: () => worker.close() };
    worker.removeAllListeners("error").on("error", () => {});
    isCutOff = true;
    await eventually(async () => {
      await scene.queue.removeGlobalRateLimit();
      return await limitOf(scene) === null || undefined;
    }, { what: "the removal of the limiter" });
    isCutOff = false;
    await eventually(async () => await limitOf(scene) === 1 || undefined, { what: "the limiter" });
  });
  await step("it outlasts a removal that has just missed its worker", async (scene) => {
    await (await start(scene, 1)).close();
    let previous = "";
    let started: Promise<unknown> | undefined;
    await using proxy = proxyOf(url, async (path) => {
      if (previous === "/workers") await (started ??= start(scene, 1));
      previous = path;
    });
    const connection = { ...behind(proxy).connection, key: ADMIN };
    await scene.queueWith({ connection }).removeGlobalRateLimit();
    assert.deepEqual([started !== undefined, await limitOf(scene)], [true, 1]);
  });
});
