/**
 * Trial: replays a cluster's waiting jobs page by page, with reports that store nothing, and judges how each ends.
 *
 * Not here: where a replay stops (handler/replay/trial_guard.ts), and how handlers are run (inline.ts, node/replay/).
 * @module
 */
import type { AttemptOrder, AttemptOutcome } from "../../../actors/job/attempt/attempt.ts";
import { type ErrorReport, REPLAY_WARNING } from "../../../actors/job/attempt/error.ts";
import { SubmissionRefused, type SubmitCall } from "../../../actors/job/submitting/submit_call.ts";
import type { ReportsWithSubmit } from "../../../handler/inline_runner.ts";
import { TRIAL_SKIPPED } from "../../../handler/replay/trial_guard.ts";
import { DURATION_FORMS, parseDuration } from "../../../runtime/duration.ts";
import { orderOf } from "../worker/order.ts";
import type { Attempt, Report, Verdict } from "../worker/protocol.ts";
import type { ReplayOptions, ReplayReport } from "./report.ts";
import type { TrialSource } from "./source.ts";

const TIMEOUT_MS = 10_000;
/** No wait ends during a trial. */
const NO_NEWS = { askInMs: 100 };
const NO_HANDLER = "this code has no handler of that name";

/** The code on trial. */
export interface TrialCode {
  readonly names: readonly string[];
  /** Absent: it takes jobs from all. */
  readonly queues?: readonly string[] | undefined;
  /** Begins an attempt that reports to {@link Trial.reports}. */
  readonly start: (order: AttemptOrder) => void;
}

interface Replay {
  readonly warnings: string[];
  readonly end: (outcome: AttemptOutcome) => void;
  /** A request has failed, which says nothing about the handler. */
  readonly fail: (error: unknown) => void;
  isGone?: true;
}

/** Runs once. */
export class Trial {
  readonly reports: ReportsWithSubmit = {
    progress() {},
    news() {},
    step: () => Promise.resolve(),
    checkpoint: () => Promise.resolve(),
    log: ({ token }, lines) =>
      this.#running.get(token)?.warnings.push(
        ...lines.filter((line) => line.startsWith(REPLAY_WARNING)),
      ),
    submit: ({ token }, call) => this.#idOf(token, call),
    wait: async ({ token }, request) =>
      request.kind === "outcomes" ? await this.#ask(token, request) : NO_NEWS,
    ended: ({ token }, outcome) => this.#running.get(token)?.end(outcome),
  };
  readonly #source: TrialSource;
  readonly #timeoutMs: number;
  readonly #running = new Map<string, Replay>();
  readonly #report: ReplayReport = { replayed: 0, strayed: [], warned: [], skipped: [] };

  constructor(source: TrialSource, { timeout = TIMEOUT_MS }: ReplayOptions) {
    const timeoutMs = parseDuration(timeout);
    if (!timeoutMs) {
      throw new TypeError(
        `the timeout of a trial replay must be a duration above 0 (${DURATION_FORMS})`,
      );
    }
    this.#source = source;
    this.#timeoutMs = timeoutMs;
  }

  /** Rejects if a request fails. */
  async run({ names, queues, start }: TrialCode): Promise<ReplayReport> {
    const { skipped } = this.#report;
    // A job that changes its state meanwhile is listed again.
    const seen = new Set<string>();
    const takes = ({ jobId, queue }: Pick<Attempt, "jobId" | "queue">) =>
      queues?.includes(queue) !== false && !seen.has(jobId) && seen.add(jobId);
    for (const handler of names) {
      for await (const page of this.#source.replaysOf(handler)) {
        for (const { jobId: id, reason } of page.skipped.filter(takes)) {
          skipped.push({ id, handler, reason });
        }
        await Promise.all(page.attempts.filter(takes).map((one) => this.#replay(one, start)));
      }
    }
    for await (const { jobs } of this.#source.waitingJobs()) {
      for (const { id, name: handler, queue } of jobs) {
        if (!takes({ jobId: id, queue })) continue;
        const reason = names.includes(handler) ? "it began to wait during the trial" : NO_HANDLER;
        skipped.push({ id, handler, reason });
      }
    }
    return this.#report;
  }

  async #replay(attempt: Attempt, start: TrialCode["start"]): Promise<void> {
    const { token, jobId: id, name: handler } = attempt;
    const { trace: _, ...order } = orderOf(attempt);
    const outcome = await new Promise<AttemptOutcome>((end, fail) => {
      this.#running.set(token, { warnings: [], end, fail });
      start({ ...order, timeoutMs: this.#timeoutMs, waits: { ...attempt.waits!, isTrial: true } });
    });
    const { warnings, isGone } = this.#running.get(token)!;
    this.#running.delete(token);
    const report = this.#report;
    const reason = isGone ? "the node no longer finds it" : this.#whySkipped(outcome);
    if (reason !== undefined) return void report.skipped.push({ id, handler, reason });
    report.replayed++;
    if (outcome.kind === "error") report.strayed.push({ id, handler, error: brief(outcome.error) });
    else report.warned.push(...warnings.map((warning) => ({ id, handler, warning })));
  }

  #whySkipped(outcome: AttemptOutcome): string | undefined {
    if (outcome.kind === "ok") return undefined;
    if (!("error" in outcome)) return NO_HANDLER;
    if (outcome.error.code === TRIAL_SKIPPED) return outcome.error.message;
    if (outcome.kind === "error" || "waits" in outcome) return undefined;
    if (outcome.kind === "timeout") return `its replay took longer than ${this.#timeoutMs} ms`;
    return "postponedToMs" in outcome ? "its handler postponed it" : outcome.error.message;
  }

  async #idOf(token: string, asked: SubmitCall): Promise<string> {
    if (asked.kind === "unfit") throw new SubmissionRefused(asked.problem);
    if (asked.restored) return ""; // An earlier attempt got its id.
    const { kind, ...call } = asked;
    const { id, message = "" } = await this.#ask(token, { kind, call });
    if (id === undefined) throw new SubmissionRefused(message);
    return id;
  }

  async #ask(token: string, report: Report): Promise<Verdict> {
    const replay = this.#running.get(token);
    try {
      const answer = await this.#source.verdictOf(token, report);
      if (replay && (answer.verdict === "stale" || answer.outcomes?.length === 0)) {
        replay.isGone = true;
      }
      return answer;
    } catch (error) {
      replay?.fail(error);
      throw error;
    }
  }
}

/** Without stacks, which would fill the memory. A mismatch has what the handler threw as its cause. */
function brief({ name, message, cause }: ErrorReport): Pick<ErrorReport, "name" | "message"> {
  return {
    name,
    message: cause ? `${message}. Caused by ${cause.name}: ${cause.message}` : message,
  };
}
