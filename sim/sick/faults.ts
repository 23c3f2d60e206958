/**
 * Faults: makes a node sick as planned, and heals it.
 * @module
 */
import { REDIS_CALL_MS } from "../../runtime/limits.ts";
import type { FaultPlan } from "../../runtime/store/faulty_store.ts";
import { resendMs, smallOnly } from "../../runtime/transport/testing/bad_links.ts";
import { addressOf } from "../node/cluster_node.ts";
import type { Machine } from "../node/machine.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import { failingCommits } from "../world/store_faults.ts";
import type { Link, SickPlan } from "./plan.ts";
import type { WorkerNetwork } from "./worker_network.ts";
import { streamOf } from "./workload.ts";

const LOST_SHARE = 0.1;

/** Returns the cure. */
export function sicken(plan: SickPlan, cluster: WorkerCluster, network: WorkerNetwork): () => void {
  const { machines, time } = cluster;
  const sick = machines[plan.sick]!;
  const own = addressOf(sick.name);
  const others = machines.filter((one) => one !== sick).map(({ name }) => addressOf(name));
  const lateMs = () => resendMs(LOST_SHARE, () => cluster.random.next());
  const isBlocked = smallOnly();
  sick.storeLink = storeLinkOf(plan.store);
  if (plan.half === "failing-commits") sick.storeLink = failingCommits;
  if (plan.half === "lossy-store") {
    sick.storeLink = () => ({ delayMs: lateMs(), replyDelayMs: 1 + lateMs() });
  }
  network.links.set(sick, plan.workers);
  // ZeroMQ hides a refused connection, so its messages are lost as on a silent one.
  const mendPeers = cluster.delay((message) => {
    const { from, to } = message;
    if (from !== own && to !== own) return 0;
    if (plan.half === "small-only-peers" && isBlocked(message)) return Infinity;
    if (plan.half === "lossy-peers") return lateMs();
    const link = plan.peers[others.indexOf(from === own ? to : from)] ?? 0;
    return typeof link === "number" ? link / 2 : Infinity;
  });
  let { processor } = plan;
  const pause = () => {
    if (processor === null) return;
    for (const machine of plan.isCausedByJob ? machines.filter(runsHeavyJob) : [sick]) {
      machine.pause(processor.stillMs);
    }
    time.after(processor.stillMs + processor.runMs, pause);
  };
  pause();
  return () => {
    sick.storeLink = undefined;
    network.links.delete(sick);
    mendPeers();
    processor = null;
  };
}

function runsHeavyJob({ process }: Machine): boolean {
  return process?.executor.begun().some(({ key }) => streamOf(key.jobId) === "heavy") === true;
}

function storeLinkOf(link: Link): FaultPlan | undefined {
  if (link === "refused") return { delayMs: 1, fault: "unavailable" };
  if (link === "silent") return { replyDelayMs: REDIS_CALL_MS, fault: "timeout-before" };
  return link === 0 ? undefined : { delayMs: link / 2, replyDelayMs: link / 2 };
}
