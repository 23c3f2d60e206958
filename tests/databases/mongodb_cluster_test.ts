/** Nodes on a MongoDB replica set of three members, while a node dies inside a transaction and primaries fail. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { insert, outcomes, read, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import {
  FAIL_POINTS,
  HAS_MONGODB,
  type MongoProcess,
  MongoReplicaSet,
} from "../support/mongo_process.ts";
import { readLedger } from "../support/reconciliation.ts";
import { assertRecovers } from "../support/running_jobs.ts";
import { LONG } from "../support/test_length.ts";
import { FailoverLoad } from "./failover_load.ts";

type Rig = ClusterRig<MongoReplicaSet>;

/** Without help from a node, the server would keep a dead node's transaction until the test hangs. */
const LONG_TRANSACTIONS = ["--setParameter", "transactionLifetimeLimitSeconds=3600"];
const RUNS_AGAIN_MS_MAX = 5_000;

Deno.test("a cluster on MongoDB", { ignore: !HAS_MONGODB }, async (test) => {
  const set = await MongoReplicaSet.start([...FAIL_POINTS, ...LONG_TRANSACTIONS]);
  await using rig = await ClusterRig.on(set, ["a", "b"], { inline: ["ledger"] });
  await rig.untilBalanced();
  for (const signal of LONG ? ["SIGKILL", "SIGSTOP"] as const : ["SIGKILL"] as const) {
    await test.step(`loses no job when the primary gets ${signal}`, () => failOver(rig, signal));
  }
  const primary = await set.keepPrimary();
  await test.step("runs the jobs of a node that was killed inside a transaction", () =>
    killInside(rig, primary));
  for (const { process } of rig.nodes) await process.end("SIGKILL");
  await test.step("a new primary hides no commit of another node (mongodb.C2)", () =>
    readAfterElection(set, primary));
});

async function failOver(rig: Rig, signal: "SIGKILL" | "SIGSTOP"): Promise<void> {
  const load = new FailoverLoad(rig.anyone, signal.toLowerCase());
  await load.moreAccepted();
  const primary = await rig.redis.primary();
  if (signal === "SIGKILL") await primary.kill();
  else primary.signal(signal);
  await load.moreAccepted();
  await load.stop();
  if (signal === "SIGKILL") await primary.restart();
  else primary.signal("SIGCONT");

  await load.assertCompletedOnce(rig.workspace);
  await assertRecovers(rig);
}

async function killInside(rig: Rig, primary: MongoProcess): Promise<void> {
  await rig.untilBalanced();
  const [victim, survivor] = rig.nodes as [RigNode, RigNode];
  const ids = await rig.idsOf(victim, { prefix: "held", count: 8 });
  const linesOf = async (wanted: string) =>
    readLedger(await rig.workspace.ledger())
      .filter(({ what, jobId }) => what === wanted && ids.includes(jobId));
  await victim.client.bulk(ids.map((id) => ({ id, name: "ledger", payload: { until: "end" } })));
  await eventually(async () => {
    const jobs = await Promise.all(ids.map((id) => victim.client.job(id)));
    return jobs.every(({ state }) => state === "running") || undefined;
  }, { what: "the jobs run" });

  // The commit of the first job's end stalls after it has changed the job and its fence.
  const kills = async () =>
    (await primary.command({ serverStatus: 1 })).metrics.commands.killSessions.total;
  const killsBefore = await kills();
  const nss = "orrery.orrery_count_changes";
  await primary.failPoint("hangDuringBatchInsert", "alwaysOn", { nss });
  await rig.workspace.open("end");
  await eventually(async () => (await linesOf("end"))[0], { what: "a job ends" });
  // A commit of the survivor may stall first.
  await eventually(async () => {
    const { inprog } = await primary.command({ currentOp: 1, active: true, op: "insert", ns: nss });
    const ports = localPortsOf(victim.process.pid);
    return inprog.find(({ client }: { client: string }) => ports.has(Number(client.split(":")[1])));
  }, { what: "a commit of the victim stalls" });
  const killedMs = Date.now();
  await victim.process.end("SIGKILL");
  await primary.failPoint("hangDuringBatchInsert", "off");

  for (const id of ids) assert.equal((await survivor.client.finish(id)).state, "completed");
  assert.ok(await kills() > killsBefore, "the dead node's transaction was ended");
  const again = (await linesOf("start")).filter(({ atMs }) => atMs > killedMs);
  assert.ok(again.length > 0 && again.every(({ node }) => node === survivor.name));
  if (!LONG) return;
  const tookMs = Math.max(...again.map(({ atMs }) => atMs)) - killedMs;
  console.log(`${again.length} jobs ran again within ${tookMs} ms of the kill`);
  assert.ok(tookMs <= RUNS_AGAIN_MS_MAX);
}

/** The ports of a process's ends of its TCP connections. */
function localPortsOf(pid: number): Set<number> {
  const files = Array.from(Deno.readDirSync(`/proc/${pid}/fd`), ({ name }) => {
    try {
      return Deno.readLinkSync(`/proc/${pid}/fd/${name}`);
    } catch {
      return "closed meanwhile";
    }
  });
  const sockets = Deno.readTextFileSync("/proc/net/tcp").split("\n").map((line) =>
    line.trim().split(/ +/)
  );
  return new Set(
    sockets.filter((fields) => files.includes(`socket:[${fields[9]}]`))
      .map(([, local = ""]) => parseInt(local.split(":")[1]!, 16)),
  );
}

/** A new primary has every commit, but for a moment it doesn't know that a majority has the last ones. */
async function readAfterElection(set: MongoReplicaSet, primary: MongoProcess): Promise<void> {
  const url = set.url.replace("/orrery?", "/election?");
  const open = () => openStore(url, { shards: SHARDS }, { clock: systemClock });
  await using stores = new AsyncDisposableStack();
  const writer = stores.adopt(await open(), (store) => store.close());
  const reader = stores.adopt(await open(), (store) => store.close());
  assert.equal(await read(reader, "a"), undefined);
  const successor = set.members.find((member) => member !== primary)!;
  // Makes that moment last.
  await successor.failPoint("disableSnapshotting", "alwaysOn");
  assert.deepEqual(await outcomes(writer, [insert("a")]), ["applied"]);
  // It is refused until it has caught up.
  await eventually(() => successor.command({ replSetStepUp: 1 }).catch(() => undefined), {
    what: "an election",
  });
  const leads = async (member: MongoProcess) =>
    (await member.command({ hello: 1 })).isWritablePrimary;
  await eventually(async () => await leads(successor) && !await leads(primary) || undefined, {
    what: "the new primary",
  });

  const version = () =>
    read(reader, "a").then((snapshot) => snapshot?.version ?? "missing", (error) => {
      if (!(error instanceof Fault) || error.code !== "unavailable") throw error;
      return undefined;
    });
  assert.notEqual(await version(), "missing");
  await successor.failPoint("disableSnapshotting", "off");
  assert.equal(await eventually(version, { what: "an answer" }), 1);
}
