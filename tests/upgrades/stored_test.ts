/**
 * Stores of earlier releases with data of every kind: all of it is found unchanged, and goes on.
 * This file has every release on SQLite, and the last release on every store. stored_earlier_test.ts has the others.
 */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { FEATURES } from "../../services/versions/features.ts";
import { worldOf } from "../stored/releases.ts";
import { CLUSTER_NAME } from "../stored/since_0_6.ts";
import { STORES } from "../stored/stores.ts";
import { RELEASES } from "../support/previous_release.ts";
import { testStores } from "./stored_cases.ts";

testStores("main");

const NEW_FEATURES = [
  ["0.4.0", ["workflows-2", "declared-pause", "suspects"]],
  ["0.5.0", ["workflows-3", "named-pauses", "metadata", "rate-burst"]],
  ["0.6.0", ["from-step", "signal-keys", "inherited-keys", "inherited-retry", "large-values"]],
  ["0.7.0", ["timed-pauses", "upfront-flows", "from-step-2", "skip-unstarted"]],
  ["0.8.0", ["only-failed", "fresh-idempotency-keys", "strict-signal-keys", "max-postponements"]],
  ["0.9.0", ["collect", "streams", "keep-place", "rerun-in-order"]],
] as const;

for (const [version, features] of NEW_FEATURES) {
  Deno.test(`doctor --rollback lets the store of ${version} go back to that version, and no further`, async () => {
    await using store = await STORES.sqlite.start();
    await store.restore((await worldOf(version, "sqlite")).texts);
    const args = ["--config", "cluster.json", "--store", store.url, "--http", "127.0.0.1:0"];
    const sources = {
      args,
      env: { ORRERY_CLUSTER_NAME: CLUSTER_NAME },
      readFile: () => '{"shards": 4}',
    };
    const findingsFor = async (rollback: string) =>
      (await Array.fromAsync(examine(sources, { rollback })))
        .filter(({ subject }) => subject === "rollback");
    assert.deepEqual(
      new Set((await findingsFor(version)).map(({ level }) => level)),
      new Set(["ok"]),
    );
    const text = (await findingsFor(RELEASES[RELEASES.indexOf(version) + 1]!)).map(({ message }) =>
      message
    ).join("\n");
    for (const name of features) {
      assert.ok(text.includes(FEATURES[name].title), text);
    }
  });
}
