/** `orrery/bullmq` in an outage, in a drain beside a worker, and with several workers that trim. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { createClient } from "../../../sdk/typescript/client.ts";
import { Workspace } from "../../support/workspace.ts";
import { Scene, until } from "./scene.ts";

const jobs = (length: number, opts = {}) =>
  Array.from({ length }, (_, data) => ({ name: "a", data, opts }));

/** `before` may answer in the node's place. */
function proxyOf(
  url: string,
  before: (path: string) => Promise<Response | void> | Response | void,
) {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { method, headers } = request;
    const [body, { pathname, search }] = [await request.text() || null, new URL(request.url)];
    return await before(pathname) ??
      await fetch(url + pathname + search, { method, headers, body });
  });
}

Deno.test("orrery/bullmq in trouble", async (test) => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const side = { library: layer, connection: { url } };

  await test.step("adding outlasts the client's attempts, unless the offline queue is off", async () => {
    await using scene = new Scene(side);
    const addWith = async (options: object, add: (queue: layer.Queue) => Promise<unknown>) => {
      let refusals = 6;
      await using proxy = proxyOf(url, () => {
        if (refusals-- > 0) return new Response(null, { status: 503 });
      });
      const connection = { url: `http://127.0.0.1:${proxy.addr.port}`, ...options };
      await add(scene.queueWith({ connection }));
    };
    await Promise.all([
      addWith({}, (queue) => queue.add("a", {})),
      addWith({}, (queue) => queue.addBulk(jobs(2))),
      assert.rejects(addWith({ enableOfflineQueue: false }, (queue) => queue.add("a", {}))),
    ]);
    assert.equal(await scene.queue.count(), 3);
  });

  await test.step("a drain holds the workers back, and only until it ends", async () => {
    await using scene = new Scene(side);
    const isHeld = async () =>
      "cooldownUntil" in await createClient({ url }).queues.get(scene.queue.link.queue);
    await using proxy = proxyOf(url, async (path) => {
      if (path === "/jobs/purge") await until(isHeld);
    });
    await scene.queue.addBulk(jobs(3));
    await scene.queueWith({ connection: { url: `http://127.0.0.1:${proxy.addr.port}` } }).drain();
    assert.deepEqual([await scene.queue.count(), await isHeld()], [0, false]);
  });

  await test.step("a count to keep holds over all workers", async () => {
    await using scene = new Scene(side);
    for (let workers = 0; workers < 3; workers++) {
      await scene.queue.addBulk(jobs(4, { removeOnComplete: 5 }));
      await scene.run(4, () => workers);
    }
    const kept = await scene.queue.getCompleted();
    assert.deepEqual(kept.map(({ returnvalue }) => returnvalue), [2, 2, 2, 2, 1]);
  });
});
