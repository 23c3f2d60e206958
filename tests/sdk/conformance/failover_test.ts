import assert from "node:assert/strict";
import { hasRedis } from "../../../tools/redis.ts";
import { ClusterRig } from "../../support/cluster_rig.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { LONG } from "../../support/test_length.ts";
import { hasTestNetwork, TestNetwork } from "../../support/test_network.ts";
import { CLOCK_CASES, CLOCK_STEP_CASES } from "./clock_cases.ts";
import { FAILOVER_CASES, keepsOrderOfKey, ok, payloads, submission } from "./failover_cases.ts";
import { commandOf, LANGUAGES } from "./languages.ts";
import { LINK_CASES, passesVanishedHost } from "./link_cases.ts";
import { commandLine, NO_NODE_CASES, NO_NODE_LIBRARY_CASES } from "./no_node_cases.ts";
import { until } from "./program.ts";
import { Scene } from "./scene.ts";
import { EndedCases, WANTED, WITH_KEYS } from "./setting.ts";

const CASES_AT_ONCE = 4;
/** The promised time, which only the long form checks, on a quiet machine. */
const GOES_ON_MS_MAX = 10_000;

const CASES = {
  ...FAILOVER_CASES,
  ...NO_NODE_CASES,
  ...NO_NODE_LIBRARY_CASES,
  ...LINK_CASES,
  ...CLOCK_CASES,
  ...CLOCK_STEP_CASES,
};
const VANISHED = "link: any call goes to the next node if the first one's host has vanished";

const isWanted = ([title]: readonly [string, unknown?]) => title.includes(WANTED);

/** A case makes its queue ordered. */
const keys = WITH_KEYS.config.security.keys.map((key) =>
  key.name === "user" ? { ...key, scopes: [...key.scopes, "admin"] } : key
);
const AS_ADMIN = { ...WITH_KEYS, config: { security: { keys } } };

/** Starts clients at the first of `urls`. The returned function makes their calls, once that node is frozen. */
async function beforeFreeze(scene: Scene, urls: readonly string[]) {
  await scene.worker();
  const id = await scene.script([{ op: "wait", kind: "signal", signal: "go" }]);
  const [waiter, sender] = [scene.client({ urls }), scene.client({ urls })];
  for (const client of [waiter, sender]) await ok(client, { call: "get", id });
  const result = ok(waiter, { call: "result", id });
  return async () => {
    const frozenMs = performance.now();
    const names = Array.from({ length: 10 }, (_, n) => `job ${n}`);
    const jobs = names.map((name) => submission(scene, name));
    await ok(sender, { call: "together", jobs });
    await ok(sender, { call: "signal", id, name: "go", payload: 1 });
    assert.deepEqual(await result, [{ body: 1 }]);
    const tookMs = performance.now() - frozenMs;
    if (LONG) assert.ok(tookMs < GOES_ON_MS_MAX, `${tookMs} ms`);
    return async () =>
      assert.deepEqual((await payloads(scene)).filter((one) => typeof one === "string"), names);
  };
}

Deno.test("clients with several addresses", { ignore: !await hasRedis() }, async (test) => {
  await using rig = await ClusterRig.on(await RedisProcess.start(), ["a", "b", "c"], AS_ADMIN);
  const urls = rig.nodes.map(({ process }) => process.url);
  const nodes = urls.slice(1);
  const stages = await Promise.all(
    LANGUAGES.map(async (one) => ({ settings: {}, ...one, nodes, command: await commandOf(one) })),
  );
  await rig.untilBalanced();
  const ended = new EndedCases(test);
  let count = 0;
  const cases = Object.entries(CASES).filter(isWanted).values();
  await Promise.all(Array.from({ length: CASES_AT_ONCE }, async () => {
    for (const [title, run] of cases) {
      await Promise.all(stages.map(async (stage) => {
        if (title in CLOCK_STEP_CASES && stage.name === "go") return;
        await using scene = new Scene(stage, `${stage.name}-${++count}`);
        await ended.show(`${stage.name}: ${title}`, run(scene));
      }));
    }
  }));

  for (const [title, run] of Object.entries(NO_NODE_CASES).filter(isWanted)) {
    await using scene = new Scene(stages[0]!, `command-${++count}`);
    await ended.show(`the command line: ${title}`, run(scene, commandLine));
  }

  if (isWanted([VANISHED]) && await hasTestNetwork({ sideBySide: true })) {
    await using network = await TestNetwork.create({ sideBySide: true });
    for (const stage of stages) {
      const run = passesVanishedHost(stage, `${stage.name}-vanished`, network);
      await ended.show(`${stage.name}: ${VANISHED}`, run);
    }
  }
  if (WANTED !== "") return;

  await test.step("all nodes tell the same store", async () => {
    const stores = await Promise.all(urls.map((url) =>
      until(async () => {
        const answer = await fetch(`${url}/readyz`);
        await answer.text();
        return answer.headers.get("node-store") ?? false;
      }, () => "a node's store")
    ));
    assert.equal(new Set(stores).size, 1);
  });

  await test.step("calls of an ordered key keep their order across a move, although they aren't awaited", async () => {
    await using scene = new Scene(stages[0]!, "ordered");
    await keepsOrderOfKey(scene);
  });

  await test.step("calls and waits go on when their node freezes, and each job exists once", async () => {
    await using scenes = new AsyncDisposableStack();
    const calls = await Promise.all(
      stages.map((stage) =>
        beforeFreeze(scenes.use(new Scene(stage, `${stage.name}-frozen`)), urls)
      ),
    );
    const { process } = rig.nodes[0]!;
    process.signal("SIGSTOP");
    const counts = await Promise.all(calls.map((call) => call()))
      .finally(() => process.signal("SIGCONT"));
    await rig.untilBalanced();
    await Promise.all(counts.map((count) => count()));
  });
});
