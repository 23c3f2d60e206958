/** Replays from the histories that a real node and a real worker have kept. */
import assert from "node:assert/strict";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { KeptHistories } from "../../sdk/typescript/worker/kept_histories.ts";
import changesResults from "../handlers/changes_results.ts";
import { Workspace } from "../support/workspace.ts";

const ROUNDS = 8;

Deno.test("what a handler changes in place doesn't reach its next replay", async () => {
  await using workspace = await Workspace.create({ handlers: ["changes_results"] });
  const { node, client } = await workspace.serve();
  const assertRunsRight = async (name: string) => {
    const { id } = await client.submit({ name, payload: ROUNDS, retry: { attempts: 1 } });
    const { result, error } = await client.until(id, (job) => !!(job.result ?? job.error), {
      what: "has a result or an error",
    });
    const expected = Array.from(
      { length: ROUNDS },
      (_, key) => [[key, -1], [key, -1], 401, "why?"],
    );
    assert.deepEqual(result ?? error, expected, name);
  };
  await assertRunsRight(changesResults.name);

  const { complete } = KeptHistories.prototype;
  let merged = 0;
  KeptHistories.prototype.complete = function (attempts) {
    merged += attempts.filter(({ kept }) => kept?.steps && kept.ended).length;
    return complete.call(this, attempts);
  };
  const worker = createWorker({
    url: node.url,
    handlers: [{ name: "far", run: changesResults.run }],
  });
  try {
    await worker.start();
    await assertRunsRight("far");
    assert.ok(merged > 0);
  } finally {
    KeptHistories.prototype.complete = complete;
    await worker.stop();
  }
});
