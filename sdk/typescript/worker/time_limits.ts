/**
 * TimeLimits: how long polls wait, and when a poll or a batch of reports is given up.
 *
 * Intuition: only a missing answer shows a frozen node, so waits and limits are short. If they run out again and again,
 * then all nodes or the link are slow, and only longer ones let anything finish.
 * @module
 */

/** Alone: less than the 15 s after which some proxies give up. With reports: it fits into their time limit. */
const WAIT_MS_MAX = { alone: 10_000, withReports: 5_000 } as const;
/** How long an answer may take at most, beyond the wait of a poll that goes alone. */
export const ANSWER_MS = 10_000;
/** How long it may take beyond the wait that nodes advise. */
const PROMPT_MS = 3_000;
const UPLOAD_BYTES_PER_MS = 100;
const PATIENT_AFTER = { silences: 3, withinMs: 30_000 } as const;

export class TimeLimits {
  /** The latest answer's `pollWaitMs`. */
  advisedWaitMs: number | undefined;
  #silencesMs: readonly number[] = [];

  /** A node was left because it didn't answer. */
  noteSilence(nowMs: number): void {
    this.#silencesMs = [nowMs, ...this.#silencesMs].slice(0, PATIENT_AFTER.silences);
  }

  /** One that would have missed the short limit keeps the long ones. */
  noteSmallAnswer(tookMs: number, nowMs: number): void {
    if (tookMs > (this.advisedWaitMs ?? Infinity) + PROMPT_MS && this.isPatient(nowMs)) {
      this.#silencesMs = this.#silencesMs.map(() => nowMs);
    }
  }

  isPatient(nowMs: number): boolean {
    const { silences, withinMs } = PATIENT_AFTER;
    return nowMs - (this.#silencesMs[silences - 1] ?? -Infinity) < withinMs;
  }

  waitMs(poll: keyof typeof WAIT_MS_MAX): number {
    return Math.min(WAIT_MS_MAX[poll], this.advisedWaitMs ?? Infinity);
  }

  /** For a request with reports of this size; 0: a poll alone. */
  limitMs(bytes: number, nowMs: number): number {
    const longMs = ANSWER_MS + (bytes === 0 ? this.waitMs("alone") : 0);
    if (this.advisedWaitMs === undefined || this.isPatient(nowMs)) return longMs;
    // Whole tenths of a second, because Node keeps a list of timers for each duration.
    const uploadMs = 100 * Math.floor(bytes / UPLOAD_BYTES_PER_MS / 100);
    return Math.min(longMs, this.advisedWaitMs + PROMPT_MS + uploadMs);
  }
}
