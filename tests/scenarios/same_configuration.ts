/**
 * SameConfiguration: machines that run one command with one cluster.json, which names no node, form a cluster.
 * @module
 */
import assert from "node:assert/strict";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import type { TestMachine, TestNetwork } from "../support/test_network.ts";
import { Workspace } from "../support/workspace.ts";

interface Member {
  readonly id: string;
  readonly state: string;
  readonly peer: string;
  readonly shards: number;
}

const SHARDS = 32;
const CONFIG = {
  shards: SHARDS,
  node: { http: "0.0.0.0:8080", peer: "0.0.0.0:7400" },
  security: { curve: { secretKeyFile: "cluster.key" }, insecure: true },
};

/** Waits until a node sees `count` live nodes, which own all `shards` between them. */
export function clusterSeenBy(client: Client, count: number, shards = SHARDS): Promise<Member[]> {
  return eventually(async () => {
    const { body } = await client.request<{ nodes?: Member[] }>("/cluster");
    const owners = body.nodes?.filter((one) => one.state === "alive" && one.shards > 0) ?? [];
    const owned = owners.reduce((sum, one) => sum + one.shards, 0);
    return owners.length === count && owned === shards ? owners : undefined;
  }, { what: `a cluster of ${count}` });
}

/** Waits until a node logs that it isn't ready, with these words. */
export function notReady(node: NodeProcess, why: RegExp): Promise<unknown> {
  return node.line(
    ({ event, message }) => event === "node.not-ready" && why.test(String(message)),
    { what: String(why) },
  );
}

async function folderWithNewKey(): Promise<Workspace> {
  const workspace = await Workspace.create({ inline: ["ledger"], config: CONFIG });
  await Deno.writeTextFile(workspace.path("cluster.key"), keyFileText(await newKeyPair()));
  return workspace;
}

/** `store` is reachable from the machines of `network`. */
export async function checkSameConfiguration(
  test: Deno.TestContext,
  network: TestNetwork,
  store: string,
): Promise<void> {
  await using workspace = await folderWithNewKey();
  await using otherKey = await folderWithNewKey();
  const launch = ({ through, address }: TestMachine, folder = workspace) => ({
    process: folder.launch({ http: false, store, through }),
    client: new Client(() => `http://${address}:8080`),
    peer: `${address}:7400`,
  });
  let nodes: ReturnType<typeof launch>[] = [];
  const startThree = async () => {
    // The last has a further address, as with Docker's bridge.
    const machines = [await network.add(), await network.add(), await network.add("10.214.0.1")];
    nodes = machines.map((machine) => launch(machine));
    await Promise.all(nodes.map(({ process }) => process.ready()));
    for (const { client } of nodes) {
      const seen = await clusterSeenBy(client, 3);
      assert.deepEqual(seen.map(({ peer }) => peer).sort(), nodes.map(({ peer }) => peer));
    }
  };
  /** Jobs that run on all nodes during `fault` complete after it. */
  const survives = async (until: string, fault: () => Promise<unknown>) => {
    const jobs = Array.from(
      { length: 20 },
      (_, n) => ({ id: `${until}-${n}`, name: "ledger", payload: { until } }),
    );
    await nodes[0]!.client.submitAll(jobs);
    for (const { id } of jobs) await nodes[0]!.client.reach(id, "running");
    await fault();
    await workspace.open(until);
    await nodes[0]!.client.complete(jobs);
  };

  await test.step("three that start at once are one cluster", startThree);
  await test.step("a node with another key stays out, also when a killed node's shards are free", async () => {
    await using stranger = launch(await network.add(), otherKey).process;
    await notReady(stranger, /another cluster key: .*security\.curve/);
    await survives("kill", () => nodes.pop()!.process.end("SIGKILL"));
    await clusterSeenBy(nodes[0]!.client, 2);
    assert.deepEqual(await otherKey.ledger(), []);
  });
  await test.step("all are killed, and start on new addresses", () =>
    survives("restart", async () => {
      await Promise.all(nodes.map(({ process }) => process.end("SIGKILL")));
      await startThree();
    }));
}
