/**
 * WorkerComparison: plays scenarios on `orrery/bullmq` and on BullMQ 5, and compares their outcomes.
 * @module
 */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { Scene, type Side } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

export async function compareWorkers(
  test: Deno.TestContext,
  scenarios: Scenarios,
): Promise<void> {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const sides: Side[] = [
    { library: layer, connection: { url: (await workspace.start()).url } },
    { library: bullmq5 as never, connection: { host: "127.0.0.1", port: redis.port } },
  ];
  for (const [name, scenario] of Object.entries(scenarios)) {
    await test.step(name, async () => {
      const [outcome, expected] = await Promise.all(sides.map(async (side) => {
        await using scene = new Scene(side);
        return await scenario(scene);
      }));
      assert.deepEqual(outcome, expected);
    });
  }
}
