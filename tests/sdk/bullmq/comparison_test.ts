/**
 * `orrery/bullmq` beside the real BullMQ: the same scenarios and random calls must have the same outcomes.
 *
 * `SEEDS=1-200` runs those seeds in place of the usual ones.
 */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5, bullmq6 } from "./deps.ts";
import { randomCalls } from "./random_calls.ts";
import { SCENARIOS, SCENARIOS_OF_5 } from "./scenarios.ts";
import { Scene, type Side } from "./scene.ts";

const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (Deno.env.get("SEEDS") ?? "1-3").split("-").map(
  Number,
);
const CALLS = 40;

async function outcomeOn<Outcome>(side: Side, play: (scene: Scene) => Promise<Outcome>) {
  await using scene = new Scene(side);
  return await play(scene);
}

Deno.test({
  name: "orrery/bullmq does what BullMQ does",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const ours = { library: layer, connection: { url: (await workspace.start()).url } };
    const [five, six] = [bullmq5, bullmq6].map((library): Side => (
      { library: library as never, connection: { host: "127.0.0.1", port: redis.port } }
    ));

    for (const [name, scenario] of Object.entries({ ...SCENARIOS, ...SCENARIOS_OF_5 })) {
      await test.step(name, async () => {
        const sides = name in SCENARIOS ? [ours, five!, six!] : [ours, five!];
        const [outcome, ...real] = await Promise.all(
          sides.map((side) => outcomeOn(side, scenario)),
        );
        for (const expected of real) assert.deepEqual(outcome, expected);
      });
    }
    for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++) {
      await test.step(`random calls, SEEDS=${seed}`, async () => {
        const [calls, expected] = await Promise.all(
          [ours, five!].map((side) => outcomeOn(side, (scene) => randomCalls(scene, seed, CALLS))),
        );
        calls!.forEach((call, at) => assert.deepEqual({ at, call }, { at, call: expected![at] }));
      });
    }
  },
});
