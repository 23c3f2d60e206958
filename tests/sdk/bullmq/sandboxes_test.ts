/** A file as the processor: bundled and on Node.js beside the real BullMQ, and from the source on Deno. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { bundle, bundleForNode } from "../../../tools/sdk/bundle.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { Scene, until } from "./scene.ts";

Deno.test({
  name: "processor files run as in BullMQ",
  ignore: !isInstalled("redis-server") || !isInstalled("node"),
  async fn() {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const [program, outfile] = [workspace.path("program.mjs"), workspace.path("layer.cjs")];
    await bundleForNode("tests/sdk/bullmq/sandbox_program.ts", program);
    await bundle({ entryPoints: ["sdk/typescript/bullmq.ts"], outfile, format: "cjs" });
    const play = async (name: string, library: string, connection: object) => {
      const cwd = workspace.path(name);
      await Deno.mkdir(cwd);
      const args = [program, library, JSON.stringify(connection)];
      return JSON.parse((await promisify(execFile)("node", args, { cwd, timeout: 60_000 })).stdout);
    };
    const real = createRequire(import.meta.url).resolve("bullmq");
    const [outcome, expected] = await Promise.all([
      play("ours", outfile, { url: (await workspace.start()).url }),
      play("real", real, { host: "127.0.0.1", port: redis.port }),
    ]);
    assert.deepEqual(outcome, expected);
    assert.deepEqual(outcome[0], ["exited", "exited"]);
  },
});

Deno.test("a processor file runs from the source, and a missing one throws", async () => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  await using scene = new Scene({ library: layer, connection });
  const file = workspace.path("processor.mjs");
  assert.throws(() => scene.worker(file), /File .* does not exist/);
  assert.throws(() => scene.worker(pathToFileURL(file)), /URL .* does not exist/);
  await Deno.writeTextFile(file, "export default () => Deno.pid");
  for (const useWorkerThreads of [false, true]) {
    const job = await scene.queue.add("a", {});
    await scene.run(1, file, { useWorkerThreads });
    assert.equal(await job.waitUntilFinished() === Deno.pid, useWorkerThreads);
  }
});

Deno.test("a sandbox is killed when its attempt is given up", async () => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  const file = workspace.path("endless.mjs");
  await Deno.writeTextFile(
    file,
    "export default (job) => new Promise(() => job.updateProgress(Deno.pid))",
  );
  await Promise.all(["obliterate", "close"].map(async (how) => {
    await using scene = new Scene({ library: layer, connection });
    await scene.queue.add("a", {});
    const worker = scene.worker(file);
    const pid = await new Promise((resolve) => worker.on("progress", (_job, pid) => resolve(pid)));
    await (how === "close" ? worker.close(true) : scene.queue.obliterate({ force: true }));
    await until(() => !isAlive(Number(pid)));
    await worker.close();
    // The worker reports a processor that ignores its signal.
    scene.takeErrors();
  }));
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
