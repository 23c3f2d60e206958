import assert from "node:assert/strict";
import type { NodeName } from "../../runtime/ids.ts";
import { type Bounds, boundsOf } from "../../runtime/ring/placement.ts";
import { hasRedis } from "../../tools/redis.ts";
import { type LedgerLine, readLedger } from "../support/reconciliation.ts";
import { runCli } from "../support/cli.ts";
import type { JobView } from "../support/client.ts";
import { ClusterRig, type ClusterView, type RigNode, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { openEvents, type ServerEvent } from "../support/event_source.ts";
import { clusterSuite } from "../support/suite.ts";

/** Without a Redis there is no cluster to test; the test command explains how to install one. */
const ignore = !await hasRedis();
const SLOTS: Readonly<Record<string, number>> = { gate: 0, light: 2, heavy: 5 };

/** How many shards each node owns, by name. */
function sharesOf(nodes: ClusterView["nodes"]): Record<string, number> {
  return Object.fromEntries(nodes.map(({ id, shards }) => [id, shards]));
}

/** The output of `cli nodes`, word by word. */
async function cliNodes(url: string): Promise<string[][]> {
  const { code, out } = await runCli("nodes", "--url", url);
  assert.equal(code, 0);
  return out.trim().split("\n").map((line) => line.split(/\s+/));
}

/** The most simultaneous attempts on each node, by the handlers' ledger. */
function mostAtOnce(jobs: readonly JobView[], ledger: readonly LedgerLine[]): Map<string, number> {
  const nodes = new Map(jobs.map(({ id, attempts }) => [id, attempts[0]?.node ?? "none"]));
  const running = new Map<string, number>();
  const most = new Map<string, number>();
  for (const { what, jobId } of ledger) {
    const node = nodes.get(jobId) ?? "unknown";
    const now = (running.get(node) ?? 0) + (what === "start" ? 1 : -1);
    running.set(node, now);
    most.set(node, Math.max(now, most.get(node) ?? 0));
  }
  return most;
}

clusterSuite("a gateway, and two workers of which one weighs twice as much", {
  names: ["gate", "light", "heavy"],
  handlers: ["ledger"],
  args: {
    gate: ["--roles", "gateway"],
    light: ["--roles", "worker", "--slots", "2"],
    heavy: ["--roles", "worker", "--slots", "5", "--weight", "2"],
  },
}, {
  "a gateway owns and runs nothing, a worker answers health alone, weights are shares": async (
    rig,
  ) => {
    const [gate, light, heavy] = rig.nodes as [RigNode, RigNode, RigNode];
    const weighed = [[light, 1], [heavy, 2]] as const;
    const [{ floor, cap }] = boundsOf(
      weighed.map(([{ name }, weight]) => ({ name: name as NodeName, weight })),
      SHARDS,
    ) as [Bounds];
    const nodes = await eventually(async () => {
      const { nodes } = await rig.view(gate);
      const { gate: none, light: third = 0, heavy: rest = 0 } = sharesOf(nodes);
      const fair = none === 0 && third >= floor && third <= cap;
      return fair && third + rest === SHARDS ? nodes : undefined;
    }, { what: () => "shares of a third and two thirds", everyMs: 50 });
    const of = (name: string) => nodes.find(({ id }) => id === name) ?? assert.fail(name);
    assert.deepEqual(nodes.map(({ id, roles }) => [id, ...roles]).sort(), [
      ["gate", "gateway"],
      ["heavy", "worker"],
      ["light", "worker"],
    ]);
    assert.deepEqual([of("gate").http, of("light").http], [gate.process.url, null]);
    for (const { id, load } of nodes) assert.equal(load.slots, SLOTS[id], id);
    const rows = await cliNodes(gate.process.url);
    assert.deepEqual(rows.slice(1).map(([id, , roles]) => `${id} ${roles}`).sort(), [
      "gate gateway",
      "heavy worker",
      "light worker",
    ]);
    for (const worker of [light, heavy]) {
      const statusOf = async (path: string) => (await worker.client.request(path)).status;
      assert.deepEqual([await statusOf("/healthz"), await statusOf("/readyz")], [200, 200]);
      for (const path of ["/", "/cluster", "/jobs", "/events", "/openapi.json"]) {
        assert.equal(await statusOf(path), 404, path);
      }
      assert.equal((await worker.client.post({ name: "noop" })).status, 404);
      assert.ok((await worker.process.children()).length > 0);
    }
    assert.deepEqual(await gate.process.children(), [], "hosts of handlers on a gateway");
  },

  "jobs that a gateway takes in run on the workers, within the slots of each": async (rig) => {
    const gate = rig.nodes[0] as RigNode;
    const jobs = Array(14).fill({ name: "ledger", payload: { ms: 200, until: "full" } });
    const { body } = await gate.client.bulk(jobs);
    assert.equal(body.accepted, jobs.length);
    const slots = Object.values(SLOTS).reduce((sum, count) => sum + count);
    await eventually(async () => (await rig.workspace.ledger()).length >= slots || undefined, {
      what: "a job in every slot",
    });
    await rig.workspace.open("full");
    const ended = await Array.fromAsync(body.jobs, ({ id }) => gate.client.finish(id));
    assert.ok(ended.every(({ state }) => state === "completed"));
    const most = mostAtOnce(ended, readLedger(await rig.workspace.ledger()));
    assert.deepEqual([...most].sort(), [["heavy", SLOTS["heavy"]], ["light", SLOTS["light"]]]);
  },

  "a worker is drained through a gateway; a gateway that dies takes no attempt with it": async (
    rig,
  ) => {
    const [gate, light] = rig.nodes as [RigNode, RigNode, RigNode];
    const { status } = await gate.client.send("/cluster/node/light/drain");
    assert.equal(status, 202);
    assert.equal((await light.process.exit()).code, 0);
    const { id } = await gate.client.submit({ name: "ledger", payload: { until: "back" } });
    await gate.client.reach(id, "running");
    await gate.process.end("SIGKILL");
    await rig.restart(gate);
    await rig.workspace.open("back");
    const { attempts } = await gate.client.finish(id);
    assert.deepEqual(attempts.map(({ node, outcome }) => [node, outcome]), [["heavy", "ok"]]);
  },
});

Deno.test(
  "a gateway accepts jobs before there is a worker; the first one runs them, and every gateway shows it",
  { ignore },
  async () => {
    await using rig = await ClusterRig.start(["gate"], { args: { gate: ["--roles", "gateway"] } });
    const gate = rig.nodes[0] as RigNode;
    const { id } = await gate.client.submit({ name: "echo", payload: 1 });
    const url = `${gate.process.url}/job/${id}/events`;
    const over = (events: readonly ServerEvent[]) => events.at(-1)?.data.state === "completed";
    const { all: following } = await openEvents(url, { enough: over });
    await rig.add("late", { args: ["--roles", "worker"] });
    const events = await following;
    assert.deepEqual(events.map(({ data }) => data.state), ["pending", "running", "completed"]);
    assert.deepEqual((await gate.client.job(id)).attempts.map(({ node }) => node), ["late"]);
  },
);
