/**
 * NewsSender: passes the progress, the status and the steps that have begun from running attempts to their jobs.
 *
 * Invariants: dispatch.X3. An attempt's are sent at most once per `PROGRESS_EVERY_MS`; the latest values win.
 * dispatch.NS1. A status, or a list of steps, is sent until its job has it, and again with the attempt's end.
 * dispatch.NS2. The attempt's end has its latest progress, whether or not that was sent before.
 * @module
 */
import type { AttemptNews } from "../actors/job/attempt/attempt.ts";
import { begunStepOf } from "../actors/job/attempt/step_starts.ts";
import type { JobMessage } from "../actors/job/messages.ts";
import type { JobNews } from "../actors/job/state.ts";
import type { Clock } from "../runtime/clock.ts";

/** How often an attempt's progress is sent to its job, ms. */
export const PROGRESS_EVERY_MS = 250;

/** What the sender needs of an attempt. */
export interface NewsSource {
  readonly key: { readonly token: string };
  readonly state: string;
  /** The latest ones. */
  news: JobNews | undefined;
}

/** Sends a message to an attempt's job, and calls `failed` if it may not have arrived. */
type Send<Attempt> = (attempt: Attempt, message: JobMessage, failed: () => void) => void;

export class NewsSender<Attempt extends NewsSource> {
  readonly #progress = new Map<Attempt, number>();
  readonly #latestProgress = new WeakMap<Attempt, number>();
  readonly #unsent = new Set<Attempt>();
  #isTimed = false;

  constructor(private readonly clock: Clock, private readonly send: Send<Attempt>) {}

  progress(attempt: Attempt, percent: number): void {
    this.#progress.set(attempt, percent);
    this.#latestProgress.set(attempt, percent);
    this.#sendLater();
  }

  news(attempt: Attempt, { status, beforeError, begun }: AttemptNews): void {
    const nowMs = this.clock.wallMs();
    attempt.news = {
      ...attempt.news,
      ...(status !== undefined && { status }),
      ...(beforeError !== undefined && { beforeError }),
      ...(begun && { begun: begun.map((step) => begunStepOf(step, nowMs)) }),
    };
    this.#repeat(attempt);
  }

  /** The attempt has ended. A postponed job's progress is also sent ahead, for owners that ignore the news of an end. */
  ended(attempt: Attempt, { isPostponed }: { readonly isPostponed: boolean }): void {
    if (isPostponed) this.#sendProgress(attempt);
    else if (this.#progress.size > 0) this.#progress.delete(attempt);
    if (attempt.news !== undefined) this.#unsent.delete(attempt);
    const progress = this.#latestProgress.get(attempt);
    if (progress !== undefined) attempt.news = { ...attempt.news, progress }; // (dispatch.NS2)
  }

  #repeat(attempt: Attempt): void {
    if (attempt.state === "ended") return;
    this.#unsent.add(attempt);
    this.#sendLater();
  }

  #sendLater(): void {
    if (this.#isTimed) return;
    this.#isTimed = true;
    this.clock.after(PROGRESS_EVERY_MS, () => {
      this.#isTimed = false;
      for (const attempt of [...this.#progress.keys()]) this.#sendProgress(attempt);
      for (const attempt of [...this.#unsent]) this.#sendNews(attempt);
    });
  }

  #sendProgress(attempt: Attempt): void {
    const percent = this.#progress.get(attempt);
    if (percent === undefined) return;
    this.#progress.delete(attempt);
    this.send(attempt, { kind: "progress", token: attempt.key.token, percent }, () => {});
  }

  #sendNews(attempt: Attempt): void {
    this.#unsent.delete(attempt);
    const message = { kind: "news", token: attempt.key.token, news: attempt.news! } as const;
    this.send(attempt, message, () => this.#repeat(attempt)); // (dispatch.NS1)
  }
}
