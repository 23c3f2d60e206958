/**
 * Two tenants share a few small workers, in each language. The workers are the programs of the conformance suite.
 * @module
 */
import { hasRedis } from "../../tools/redis.ts";
import { assertEqualShares, JOB_MS } from "../scenarios/tenant_shares.ts";
import { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { ROOT } from "../support/node_process.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";
import { LANGUAGES } from "./conformance/languages.ts";
import { type Action, say, Scene, type Stage, UNTIL_STOPPED } from "./conformance/scene.ts";

/** Each is a process with one slot. */
const WORKERS = 3;

async function shareWorkers(stage: Stage, queue: string): Promise<void> {
  const { nodes } = stage;
  const client = new Client(() => nodes[0]!);
  await using scene = new Scene(stage, queue);
  const workers = await Promise.all(Array.from(
    { length: WORKERS },
    (_, at) => scene.worker({ url: nodes[at % nodes.length], concurrency: 1 }),
  ));
  const script = (action: Action) => ({
    name: scene.name("script"),
    payload: { do: [say("started"), action] },
  });
  const holderIds = workers.map((_, at) => `${queue}-holder-${at}`);
  await assertEqualShares(client, {
    queue,
    job: script({ op: "sleep", ms: JOB_MS }),
    holder: script(UNTIL_STOPPED),
    holderIds,
    release: () => Promise.all(holderIds.map((id) => client.cancel(id))),
    starts: () =>
      workers.flatMap((worker) => worker.allSaid()).filter(({ text }) => text === "started")
        .sort((one, other) => one.atMs - other.atMs).map(({ jobId }) => jobId),
  });
}

Deno.test("two tenants get equal shares of small workers", async (test) => {
  await using workspace = await Workspace.create();
  const programs = await Promise.all(LANGUAGES.map(async ({ name, build, settings }) => {
    await Deno.mkdir(workspace.path(name));
    return { name, settings, command: await build(workspace.path(name), ROOT) };
  }));
  const inEachLanguage = async (step: Deno.TestContext, nodes: readonly string[]) => {
    for (const { name, ...program } of programs) {
      await step.step(name, () => shareWorkers({ ...program, nodes }, name));
    }
  };

  await test.step("on one node", async (step) => {
    await using node = await workspace.start();
    await inEachLanguage(step, [node.url]);
  });

  await test.step({
    name: "on three nodes",
    ignore: !await hasRedis(),
    async fn(step) {
      await using rig = await ClusterRig.start(NODE_NAMES);
      await rig.untilBalanced();
      await inEachLanguage(step, rig.nodes.map(({ process }) => process.url));
    },
  });
});
