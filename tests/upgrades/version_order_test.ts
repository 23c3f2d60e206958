/**
 * As text, 0.10.0 comes before 0.9.0. So this replaces the nodes of 0.9.0 one by one, and goes back. All the while,
 * no node or library may withhold a feature of 0.9.0, as it would beside an older member.
 */
import assert from "node:assert/strict";
import { VERSION } from "../../runtime/version.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene, step } from "../sdk/conformance/scene.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { readerAt } from "../support/stream_reader.ts";

const OLD = "0.9.0";

/** The versions of the two nodes, at each stage. */
const STAGES = [[VERSION, OLD], [VERSION, VERSION], [OLD, VERSION], [OLD, OLD]] as const;

/** A node allows everything beside a member whose version it doesn't know yet. */
async function untilKnows({ client, name }: RigNode, versions: readonly string[]): Promise<void> {
  await eventually(async () => {
    const members = (await ask(client, "GET /cluster"))["nodes"] as Record<string, string>[];
    const known = ["a", "b"].map((id) => members.find((one) => one["id"] === id)?.["version"]);
    return known.join() === versions.join() || undefined;
  }, { what: `${name} to know the versions ${versions}` });
}

/** Each of these is refused with 409 beside a node before 0.9.0. */
async function assertTakesRequests({ client }: RigNode, key: string): Promise<void> {
  const item = { name: "echo", collect: { key, wait: "1d", size: 2 } };
  const { id } = await client.submit({ ...item, payload: 1 });
  await client.submit({ ...item, payload: 2 });
  assert.deepEqual((await client.reach(id, "completed")).result, [1, 2]);
  await client.submit({ id: key, name: "echo", delay: "1d", keepPlace: true });
  await ask(client, `DELETE /job/${key}/signal/go`);
  await ask(client, "POST /queue/mail/reset");
}

/** Beside a node before 0.9.0, the job would be postponed until the upgrade. */
async function assertWorkersEmit(
  { process: { url } }: RigNode,
  { source, key }: { readonly source: string | undefined; readonly key: string },
): Promise<void> {
  for (const language of LANGUAGES) {
    const command = await commandOf(language, source);
    const stage = { nodes: [url], settings: language.settings, command };
    await using scene = new Scene(stage, `${key}-${language.name}`);
    await scene.worker({ leaseMs: 3_600_000 });
    const id = await scene.script([step("answer", { op: "emit", value: "word" })]);
    const { state } = await scene.reach(id, (job) => /completed|scheduled|failed/.test(job.state));
    assert.equal(state, "completed", `${language.name}: ${await scene.log(id)}`);
    assert.deepEqual(await readerAt(url, id).readToEnd(), ["word"]);
  }
}

/** A node of 0.9.0 doesn't know that table. Beside an older one, it would refuse a handler that collects. */
async function assertTakesNewestDefaults({ process: { url } }: RigNode, name: string) {
  const handler = {
    name,
    collect: { wait: "1d", size: 1 },
    run: (_: unknown, all: unknown[]) => all,
  };
  const worker = createWorker({ url, handlers: [handler], defaults: "0.10", lease: "1h" });
  await worker.start();
  await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
  const job = await createClient({ url }).submit(name, 7, { collect: handler.collect });
  assert.deepEqual(await job.result(), [7]);
}

Deno.test(`nothing takes this version for one before ${OLD}`, {
  ignore: !await startsRelease(OLD) || !await hasRedis(),
}, async (test) => {
  const previous = await folderOfRelease(OLD);
  const versions: Record<string, string> = { a: OLD, b: OLD };
  await using rig = await ClusterRig.start(["a", "b"], {
    sourceOf: (name) => versions[name] === OLD ? previous : undefined,
  });
  await rig.untilBalanced();
  for (const [number, stage] of STAGES.entries()) {
    await test.step(`on nodes of ${stage.join(" and ")}`, async () => {
      for (const [at, node] of rig.nodes.entries()) {
        if (versions[node.name] === stage[at]) continue;
        assert.equal((await node.process.end()).code, 0);
        versions[node.name] = stage[at]!;
        await rig.restart(node);
      }
      await rig.untilBalanced();
      for (const node of rig.nodes) await untilKnows(node, stage);
      for (const node of stage[0] === stage[1] ? rig.nodes.slice(0, 1) : rig.nodes) {
        const key = `${node.name}${number}`;
        await assertTakesRequests(node, key);
        // Each node gets the libraries of the other version.
        await assertWorkersEmit(node, {
          source: versions[node.name] === OLD ? undefined : previous,
          key,
        });
        await assertTakesNewestDefaults(node, key);
      }
    });
  }
});
