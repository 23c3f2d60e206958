import { hasRedis } from "../../../tools/redis.ts";
import { ClusterRig } from "../../support/cluster_rig.ts";
import { HAS_POSTGRES, PostgresProcess } from "../../support/postgres_process.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { LONG } from "../../support/test_length.ts";
import { commandOf, LANGUAGES } from "./languages.ts";
import { Scene } from "./scene.ts";
import { EndedCases, WITH_KEYS } from "./setting.ts";
import { beforeFreeze, SICK_NODE_CASES, waitsForSlowAnswers } from "./sick_node_cases.ts";
import { WAYS } from "./ways.ts";

const CASES_AT_ONCE = 3;

/** Both kinds of Python handlers have the same connection. */
const LIBRARIES = LANGUAGES.filter(({ name }) => name !== "python-async");

async function check(test: Deno.TestContext, store: RedisProcess | PostgresProcess): Promise<void> {
  await using rig = await ClusterRig.on(store, ["a", "b"], WITH_KEYS);
  const nodes = rig.nodes.map(({ process }) => process.url);
  const stages = await Promise.all(
    LIBRARIES.map(async (one) => ({ ...one, nodes, command: await commandOf(one), settings: {} })),
  );
  await rig.untilBalanced();
  const ended = new EndedCases(test);
  let count = 0;
  const inAll = (title: string, run: (scene: Scene) => Promise<void>) =>
    Promise.all(stages.map(async (stage) => {
      await using scene = new Scene(stage, `${stage.name}-${++count}`);
      await ended.show(`${stage.name}: ${title}`, run(scene));
    }));
  const slow = inAll("a worker goes on when all answers take 7 s", waitsForSlowAnswers);
  // If all workers started at once, heartbeats would time out, and workers would rightly leave their nodes.
  const cases = Object.entries(SICK_NODE_CASES).values();
  await Promise.all(Array.from({ length: CASES_AT_ONCE }, async () => {
    for (const [title, run] of cases) await inAll(title, run);
  }));

  await using scenes = new AsyncDisposableStack();
  const workers = [];
  for (const way of Object.keys(WAYS)) {
    const starts = stages.flatMap((stage) =>
      ["idle", "busy"].map(async (state) => {
        const scene = scenes.use(new Scene(stage, `${stage.name}-${state}-${++count}`));
        const title = `${stage.name}: ${state}, with ${way}, a worker leaves a frozen node`;
        return { title, leaves: await beforeFreeze(scene, { way, isBusy: state === "busy" }) };
      })
    );
    workers.push(...await Promise.all(starts));
  }
  const ids = await rig.idsOf(rig.nodes[0]!, { prefix: "new", count: workers.length });
  rig.nodes[1]!.process.signal("SIGSTOP");
  await Promise.all(workers.map(({ title, leaves }, at) => ended.show(title, leaves(ids[at]!))));
  await slow;
}

Deno.test("workers of sick nodes, on Redis", { ignore: !await hasRedis() }, async (test) => {
  await check(test, await RedisProcess.start());
});

Deno.test(
  "workers of sick nodes, on PostgreSQL",
  { ignore: !LONG || !HAS_POSTGRES },
  async (test) => {
    await check(test, await PostgresProcess.start());
  },
);
