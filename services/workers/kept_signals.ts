/**
 * KeptSignals: names in the node's log each job whose worker is too old to hand back the signals of its unique key.
 *
 * Intuition: only a library knows that a wait has taken a signal which the handler never got. Those before 0.10.0 say so
 * in a line of the job's log when it completes, and return such a signal without its mark when it continues as new. They
 * are released, so that line never changes.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { parseWorkerToken, type Report, type WorkerInfo } from "../../dispatch/workers/protocol.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import { isActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

const OLD_LIBRARY = /^orrery-(js|python|go)\/0\.\d\./;
const OLD_LINE = "the job ends with unread signals, wh";

interface Deps {
  readonly system: Pick<ActorSystem, "readAll">;
  readonly log?: Log | undefined;
}

/** Undefined: these reports tell of no such signal. Never rejects. */
export function announceKeptSignals(
  deps: Deps,
  worker: WorkerInfo,
  reports: readonly Report[],
): Promise<unknown> | undefined {
  if (!reports.some(fateOf) || !OLD_LIBRARY.test(worker.sdk ?? "")) return undefined;
  return Promise.all(
    reports.filter(fateOf).map((report) => announce(deps, worker, report).catch(reportIfBug)),
  );
}

/** What becomes of the signals that this report calls unread, if it does. */
function fateOf(report: Report): string | undefined {
  if (report.kind === "log" && report.lines.some((line) => line.includes(OLD_LINE))) {
    return "no new job gets them: send them again";
  }
  if (
    report.kind === "end" && report.outcome.kind === "ok" && report.outcome.continues?.unread.length
  ) {
    return "its next run gets them, but no new job does if that run leaves them unread";
  }
}

async function announce({ system, log }: Deps, worker: WorkerInfo, report: Report): Promise<void> {
  const { jobId, token } = parseWorkerToken(report.token);
  const [found] = isActorId(jobId) ? await system.readAll([jobId]) : [];
  if (found?.kind !== JOB_KIND) return;
  const { running, waits, spec } = decodeJob(found);
  if (running?.token !== token || !waits?.readByKey) return;
  log?.(
    "warn",
    "waits of the job have taken signals that its handler never awaited, and its worker's library " +
      `is too old to hand them back. If they were sent to the job's unique key, ${
        fateOf(report)
      }. ` +
      "Upgrade the worker to 0.10.0 or later",
    { event: "job.signals-unread", job: jobId, handler: spec.name, worker: worker.id },
  );
}
