/**
 * RateReserves: decides which requests of workers are admitted although their key's rate is used up.
 *
 * Intuition: a refused poll only delays a job, but refused heartbeats cost a running one its lease. So heartbeats and
 * reports have reserves: further token buckets of the key's size, from which no other request takes.
 *
 * Invariant: worker.RR1. Polls use up no reserve that running attempts need. That includes the heartbeat which
 * a worker may send after each refused poll.
 * @module
 */
import { heartbeatMsOf } from "../../dispatch/workers/limits.ts";
import type { Heartbeat, WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { OverRate } from "../auth/access_requirements.ts";

/** So many heartbeats of one worker may come at once, because a failed one is repeated. */
const HEARTBEAT_BURST = 3;

interface OverRateRequest {
  readonly worker: Pick<WorkerInfo, "id" | "leaseMs">;
  /** Only connected workers get a bucket of their own, so that the key's rate limits the number of buckets. */
  readonly isConnected: boolean;
  readonly heartbeat: Heartbeat | undefined;
  readonly hasReports: boolean;
}

/** Tells whether a reserve had a token for the request. The caller must then leave out its poll (worker.RR1). */
export async function takeReserve(overRate: OverRate, request: OverRateRequest): Promise<boolean> {
  return await takeForHeartbeat(overRate, request) ||
    request.hasReports && await overRate.take("reports");
}

async function takeForHeartbeat(
  { take }: OverRate,
  { worker, isConnected, heartbeat }: OverRateRequest,
): Promise<boolean> {
  if (heartbeat === undefined) return false;
  // These give back lost answers, but idle workers may send many of them (worker.RR1).
  if (heartbeat.held.length === 0) return await take("empty heartbeats");
  const usualRate = { requests: 1, perMs: heartbeatMsOf(worker.leaseMs), burst: HEARTBEAT_BURST };
  if (isConnected && !await take(`heartbeats of ${worker.id}`, usualRate)) return false;
  return await take("heartbeats");
}
