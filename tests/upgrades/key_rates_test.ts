/** Polls use up the rate of a worker's key. Its library is today's, or that of 0.7.0, which ignores `Retry-After`. */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { KEYS, say, Scene, UNTIL_STOPPED } from "../sdk/conformance/scene.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

/** No token comes back during the test. */
const RATE = { requests: 1, per: "1d", burst: 100 };

const CASES = LANGUAGES.filter(({ name }) => name !== "python-async").flatMap((language) =>
  [false, true].map((isOld) => ({
    language,
    isOld,
    key: `${language.name}-${isOld ? "old" : "new"}`,
  }))
);

async function pollUntilRefused(url: string, key: string): Promise<void> {
  const worker = { id: `idle-${key}`, handlers: [{ name: "unused" }] };
  for (let number = 1; number <= 2 * RATE.burst; number++) {
    const response = await fetch(`${url}/work`, {
      method: "POST",
      headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
      body: JSON.stringify({ worker, poll: { number, free: 1 } }),
    });
    await response.text();
    if (response.status === 429) return;
  }
  assert.fail("no poll was refused");
}

Deno.test("heartbeats and reports get through when polls have used up the rate (worker.RR1)", {
  ignore: !await startsRelease("0.7.0") || !await hasRedis(),
}, async (test) => {
  const previous = await folderOfRelease("0.7.0");
  const keys = [
    { name: "user", sha256: hashOfKey(KEYS.user), scopes: ["read", "write"] },
    ...CASES.map(({ key }) => ({
      name: key,
      sha256: hashOfKey(key),
      scopes: ["work"],
      rate: RATE,
    })),
  ];
  await using rig = await ClusterRig.start(["a", "b"], {
    key: KEYS.user,
    config: { security: { keys } },
  });
  await rig.untilBalanced();
  const nodes = rig.nodes.map(({ process }) => process.url);
  for (const { language, isOld, key } of CASES) {
    await test.step(key, async () => {
      const command = await commandOf(language, isOld ? previous : undefined);
      await using scene = new Scene({ nodes, command, settings: language.settings }, key);
      const worker = await scene.worker({ key, urls: nodes, leaseMs: 3_600_000 });
      const id = await scene.script([say("start"), UNTIL_STOPPED]);
      await worker.says(id, "start");
      for (const url of nodes) await pollUntilRefused(url, key);
      await scene.api("DELETE", `/job/${id}`); // Only a heartbeat can bring this.
      await worker.says(id, "stopped");
      await scene.ends(id, "cancelled");
      worker.signal("SIGTERM");
      assert.equal(await worker.exit(), 0);
      assert.doesNotMatch(worker.errors, /be reported/);
    });
  }
});
