/**
 * Probation: when a worker that keeps failing a handler's jobs gets its next one from this node, as a probe.
 *
 * Invariant: worker.PB1. A probe is a retry only if the other workers have left that waiting, and the worker has had
 * nothing to fail for twice as long as its probation had lasted. A shorter time suffices if the job has attempts to
 * spare, and the longest applies once it has failed `LOST_JOBS_MAX` last attempts.
 * So a worker that has recovered can always show it, and a broken one costs few jobs.
 * @module
 */
import type { RefusedRetries } from "../../actors/job/messages.ts";
import { laneWithoutKey } from "../../runtime/snapshot.ts";
import type { Blame } from "./failure_streaks.ts";
import type { WorkerEnd } from "./worker_ends.ts";

/** The pause after a probe, which doubles with each, ms. */
const PAUSE_MS = { min: 1_000, max: 8_000 } as const;
/** How long a retry is left to the other workers, ms. */
const RETRY_WAIT_MS = 5_000;
/**
 * The longest time without a failure that a retry requires, ms: one with attempts to spare, and one that may be the last.
 * Both exceed the longest pause, so first attempts are preferred.
 */
const QUIET_MS_MAX = { spare: 10_000, last: 240_000 } as const;
/** One job that a probe has failed for good may have been a bad one, but so many point to the worker. */
const LOST_JOBS_MAX = 2;
/** The pause after a search that found only retries is this much longer for each, which bounds their wake-ups, ms. */
const PASSED_RETRY_MS = 10;

/** The attempts that a worker gets only as probes. `last` stands for retries whose failure may be final (worker.PB4). */
export type Withheld = "all" | "last" | "none";

/** Of one worker with one handler. Times are of the monotonic clock. */
export class Probation {
  readonly workerId: string;
  readonly name: string;
  #withheld: Withheld = "all";
  readonly #beganMs: number;
  #nextProbeMs: number;
  #failedMs: number;
  #lostJobs = 0;
  #search: "none" | "waking" | "passed" = "none";
  #pauseMs: number = PAUSE_MS.min;

  constructor(
    { workerId, name }: Pick<WorkerEnd, "workerId" | "name">,
    public blame: Blame,
    private readonly nowMs: () => number,
  ) {
    this.workerId = workerId;
    this.name = name;
    this.#beganMs = nowMs();
    this.#nextProbeMs = nowMs() + PAUSE_MS.min;
    this.#failedMs = nowMs();
  }

  get withheld(): Withheld {
    return this.#withheld;
  }

  /** The worker gets jobs without pauses for now (worker.PB2). */
  get isSuspended(): boolean {
    return this.#withheld !== "all";
  }

  get isSearching(): boolean {
    return this.#search !== "none";
  }

  get isPausing(): boolean {
    return this.nowMs() < this.#nextProbeMs;
  }

  get isProbeDue(): boolean {
    return !this.isPausing && this.#search !== "waking";
  }

  withhold(withheld: Withheld): void {
    if (!this.isSuspended && withheld !== "all") this.#nextProbeMs = this.nowMs();
    this.#withheld = withheld;
  }

  covers(baseLane: string): boolean {
    return this.blame.lanes.has(this.blame.hasAllKeys ? laneWithoutKey(baseLane) : baseLane);
  }

  /** A job that has been due for so long is woken as a probe. Returns which retries must not start (worker.PB1). */
  reserveProbe({ dueForMs }: { readonly dueForMs: number }): RefusedRetries {
    this.#search = "waking";
    const quietMs = this.nowMs() - this.#failedMs;
    const isLeft = Math.min(dueForMs, quietMs) >= RETRY_WAIT_MS;
    const quietMsForLast = this.#lostJobs >= LOST_JOBS_MAX
      ? QUIET_MS_MAX.last
      : Math.min(QUIET_MS_MAX.last, 2 * (this.#failedMs - this.#beganMs));
    if (isLeft && quietMs >= quietMsForLast) return "none";
    return this.isSuspended || isLeft && quietMs >= QUIET_MS_MAX.spare ? "last" : "all";
  }

  /** That job was a retry, so the next one is tried at once. */
  retryPassed(): void {
    this.#search = "passed";
  }

  /** That job has started during a suspension. The next one is tried at once, but must not be a last attempt too. */
  jobStarted(): void {
    this.#search = "passed";
    this.#failedMs = this.nowMs();
  }

  searchEnded({ passed }: { readonly passed: number }): void {
    this.#search = "none";
    if (this.isSuspended && passed === 0) return;
    this.#nextProbeMs = this.nowMs() + PAUSE_MS.min + passed * PASSED_RETRY_MS;
  }

  probeStarted(): void {
    this.#pauseMs = Math.min(PAUSE_MS.max, 2 * this.#pauseMs);
    this.#nextProbeMs = this.nowMs() + this.#pauseMs;
  }

  /** The probe has reached a wait before the place where the worker fails, so it doesn't count. */
  probeShowedNothing(): void {
    this.#pauseMs = Math.max(PAUSE_MS.min, this.#pauseMs / 2);
    this.#nextProbeMs = this.nowMs();
  }

  /** The worker has failed another attempt, at any node. */
  failed({ wasLastRetry }: WorkerEnd): void {
    // An earlier failure can't be that of a probe.
    if (wasLastRetry && this.nowMs() - this.#beganMs >= RETRY_WAIT_MS) this.#lostJobs++;
    this.#failedMs = this.nowMs();
  }
}
