/**
 * The guarantees of queue settings, which change during the run: concurrency, rates and pauses.
 *
 * Jobs with a lost attempt are left out. Such an attempt holds no permit while it runs on; that it is stopped soon is
 * checked during the run.
 * @module
 */
import type { SettingsChange } from "./application.ts";
import { countOf, type Evidence, type ProgramJob, type Report } from "./evidence.ts";
import { type QueueSettings, TEAM_SLOTS } from "./plan.ts";

/** The documented burst after idle time, by which starts may exceed a rate on a busy machine. */
const RATE_BURST = 10;

interface Run {
  readonly job: ProgramJob;
  readonly fromMs: number;
  readonly toMs: number;
}

export function checkLimits(evidence: Evidence, report: Report): void {
  const runs = evidence.jobs.filter((job) => countOf(job, "lost") === 0).flatMap((job) =>
    evidence.attemptsOf(job.id).map(({ begin, entries }): Run => ({
      job,
      fromMs: begin.atMs,
      toMs: entries.findLast(({ what }) => what !== "signalled")?.atMs ?? begin.atMs,
    }))
  );
  for (const { job, fromMs } of runs) {
    const beside = runs.filter((run) => run.fromMs <= fromMs && run.toMs > fromMs);
    const inQueue = beside.filter((run) => run.job.queue === job.queue);
    const loosest = (limitOf: LimitOf) => loosestLimit(evidence, { job, fromMs, limitOf });
    const exceeds = (what: string, count: number, limit: number) => {
      if (count <= limit) return;
      const when = new Date(fromMs).toISOString();
      report(
        "limit exceeded",
        `${what} ${job.queue}: ${count} of ${limit} with ${job.id}, ${when}`,
      );
    };
    exceeds("running in", inQueue.length, loosest(({ concurrency }) => concurrency));
    exceeds(
      "running for one key of",
      inQueue.filter((run) => run.job.concurrencyKey === job.concurrencyKey).length,
      loosest(({ perKey }) => perKey === undefined ? undefined : perKey?.concurrency ?? null),
    );
    exceeds(
      "running in the namespace of",
      beside.filter((run) => run.job.queue.startsWith("team.")).length,
      job.queue.startsWith("team.") ? TEAM_SLOTS : Infinity,
    );
    exceeds(
      "starts within a second in",
      runs.filter((run) =>
        run.job.queue === job.queue && run.fromMs <= fromMs && run.fromMs > fromMs - 1_000
      ).length,
      RATE_BURST + loosest(({ rate }) => rate === undefined ? undefined : rate?.limit ?? null),
    );
    exceeds(
      "starts during a pause of",
      1,
      loosest(({ paused }) => paused === undefined ? undefined : paused ? 0 : null),
    );
  }
}

/** A limit in some settings; null: they remove it; undefined: they leave it as it is. */
type LimitOf = (settings: QueueSettings) => number | null | undefined;

/** The highest value of a limit that a node may rightly have believed in when the job began. */
function loosestLimit(
  { application, faults, patienceMs }: Evidence,
  { job, fromMs, limitOf }: { job: ProgramJob; fromMs: number; limitOf: LimitOf },
): number {
  // A change reaches all nodes within seconds, counted from the end of any fault that holds it up.
  const knownMs = ({ answeredMs }: SettingsChange) =>
    faults.reduce(
      (ms, fault) => fault.fromMs < ms ? Math.max(ms, fault.toMs + patienceMs / 5) : ms,
      answeredMs + patienceMs / 5,
    );
  let limits = [Infinity];
  for (const change of application.settings) {
    const limit = limitOf(change.settings);
    if (change.queue !== job.queue || limit === undefined || change.askedMs > fromMs) continue;
    const initial = change.answeredMs < (faults[0]?.fromMs ?? 0) && limits[0] === Infinity;
    limits = [...(initial || knownMs(change) < fromMs ? [] : limits), limit ?? Infinity];
  }
  return Math.max(...limits);
}
