/** Upserts that 0.8.0 has changed: with the real library of 0.7.0, and with this one and values of `ORRERY_COMPAT`. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { fixCompat } from "../../runtime/compat_driver.ts";
import { HOUR_MS, Scene } from "../sdk/bullmq/scene.ts";
import { startsRelease } from "../support/live_releases.ts";
import { ROOT } from "../support/node_process.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const STARTS = [10, 24, 24, 5];
const SETUPS = [
  { release: "0.7.0", compat: "", moves: true },
  { release: undefined, compat: "0.7", moves: true },
  { release: undefined, compat: "0.6,0.7", moves: true },
  { release: undefined, compat: "0.6", moves: false },
  { release: undefined, compat: "", moves: false },
] as const;

Deno.test("an upsert with the same interval and another start", async (test) => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  for (const { release, compat, moves } of SETUPS) {
    await test.step({
      name: `in ${release ?? "this version"}, with ORRERY_COMPAT="${compat}"`,
      ignore: release !== undefined && !await startsRelease(release, release),
      async fn() {
        const root = release ? await folderOfRelease(release) : ROOT;
        const library = await import(pathToFileURL(`${root}sdk/typescript/bullmq.ts`).href);
        await using scene = new Scene({ library, connection: { url } });
        const { queue } = scene;
        using _ = { [Symbol.dispose]: () => fixCompat(undefined) };
        fixCompat(compat);
        const nowMs = Date.now();
        for (const hours of STARTS) {
          const repeat = { every: HOUR_MS, startDate: nowMs + hours * HOUR_MS };
          await queue.upsertJobScheduler("scheduler", repeat);
          await queue.add("repeatable", {}, { repeat });
          const found = (await queue.getJobSchedulers()).map(({ next }) =>
            (next! - nowMs) / HOUR_MS
          );
          assert.deepEqual(found, Array(2).fill(moves ? hours : STARTS[0]));
        }
      },
    });
  }
});
