/**
 * StepWriter: stores the results and errors of an attempt's steps, each at its position in the job's history.
 *
 * Not here: whether a step runs, and what undoes it (steps.ts).
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { StepEffects } from "../../actors/job/attempt/attempt.ts";
import { POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import { isMarker } from "../../actors/job/attempt/waits.ts";
import { decideRetry } from "../../actors/job/backoff.ts";
import { read } from "../attempt/error_report.ts";
import { failureOf } from "../attempt/failure.ts";
import { marksOf } from "../attempt/retry_classes.ts";
import type { CallPlace } from "../../actors/job/submitting/submit_call.ts";
import { withSubmitOrder } from "../../actors/job/submitting/submit_order.ts";
import type { DeliveryQueue } from "../waits/delivery_queue.ts";
import { storedReportOf } from "./error_copies.ts";
import { StepRefusedError, type StepRetry } from "./options.ts";
import type { StepParts } from "./parts.ts";
import type { StepScope } from "./scope.ts";
import { errorsIn, type ThrownStep } from "./step_errors.ts";
import type { StepHistory } from "./step_history.ts";

/** A step outside of others that has thrown, and is not stored. */
interface UnstoredError {
  readonly scope: StepScope;
  readonly thrown: ThrownStep;
  readonly position: number;
}

export class StepWriter {
  readonly #parts: StepParts;
  readonly #history: StepHistory;
  readonly #deliveries: DeliveryQueue;
  readonly #places: readonly CallPlace[];
  #unstored: UnstoredError[] = [];

  constructor(parts: StepParts, { history, deliveries, places }: {
    readonly history: StepHistory;
    readonly deliveries: DeliveryQueue;
    /** Of the attempt's calls of `ctx.submit`. It grows with them. */
    readonly places: readonly CallPlace[];
  }) {
    this.#parts = parts;
    this.#history = history;
    this.#deliveries = deliveries;
    this.#places = places;
  }

  get hasErrorsToStore(): boolean {
    return this.#unstored.length > 0 && !this.#deliveries.isClosed;
  }

  /** Tells whether a step has really failed, whose error the attempt's end keeps from being stored. */
  get losesError(): boolean {
    const isPostponement = (error: unknown) => read(error, "name") === POSTPONED_NAME;
    return this.hasErrorsToStore && this.#parts.host.isEnding() &&
      this.#unstored.some(({ thrown }) => ![...errorsIn(thrown.error)].some(isPostponement));
  }

  /** It is stored if the handler goes on. */
  noteError(error: UnstoredError): void {
    this.#unstored.push(error);
  }

  /** Stores the errors of steps, each at the position at which the handler got it. */
  async storeErrors(): Promise<void> {
    const unstored = this.#unstored;
    this.#unstored = [];
    // The handler may end before they are.
    for (const { thrown } of unstored) thrown.stored = "yes";
    for (const [earlier, { scope, thrown, position }] of unstored.entries()) {
      const retryable = read(thrown.error, "retryable") !== false;
      const effects = {
        ...withSubmitOrder(await scope.effects(), this.#places),
        ...(retryable && { retryable }),
        error: storedReportOf(thrown.error, this.#parts.retry),
        position: position + earlier,
      };
      this.assertRoom();
      this.#history.length++;
      const times = this.#parts.host.begun.storing(scope);
      await this.#parts.keep(scope.name, "null", scope.turn, effects, times);
      this.#deliveries.length++;
    }
  }

  /** Resolves when it is the turn of this result. `stored` is called before, as soon as it is durable. */
  async store(
    scope: StepScope,
    result: string,
    { failure, stored }: { failure?: Pick<StepEffects, "error" | "backoffMs">; stored: () => void },
  ): Promise<void> {
    const { name, turn, tries, submitted, inner } = scope;
    const { keep, waits, host } = this.#parts;
    const nested = scope.outer !== undefined;
    const isPlain = submitted.length + inner.length === 0 && tries === 1 && failure === undefined;
    const emitted = failure === undefined && scope.emitted;
    const effects = isPlain && !nested && !emitted
      ? { submitted: [], inner: [], ...scope.record }
      : {
        ...withSubmitOrder(await scope.effects(), this.#places),
        ...failure,
        ...(nested && { nested }),
        ...(emitted && { emitted }),
      };
    const isReceived = failure?.backoffMs === undefined && !isMarker(name);
    this.#history.length++;
    await this.#deliveries.append(async (position) => {
      const times = host.begun.storing(scope);
      // The outcome of a wait may reach the journal first.
      const isPlaced = waits !== undefined || this.#deliveries.hasWaits;
      await keep(name, result, turn, isPlaced ? { ...effects, position } : effects, times);
      if (failure === undefined) await host.stepCompleted(scope);
      stored();
    }, isReceived ? scope.id : undefined);
  }

  /** Stores a failed try. Resolves with its backoff, ms; with undefined if no further try follows. */
  async storeFailure(
    scope: StepScope,
    error: unknown,
    { retry, failures, stored }: { retry: StepRetry; failures: number; stored: () => void },
  ): Promise<number | undefined> {
    const { error: report, ...judged } = failureOf(error, { log: this.#parts.log });
    const bases = [...report.bases ?? [], ...marksOf(error, retry.rules)];
    const next = decideRetry(
      retry.policy,
      { ...judged, errorName: report.name, bases, failures },
      Math.random(),
    );
    const failure = {
      error: storedReportOf(error, this.#parts.retry),
      ...(next.kind === "retry" && { backoffMs: next.delayMs }),
    };
    await this.store(scope, "null", { failure, stored });
    return failure.backoffMs;
  }

  assertRoom(): void {
    const { ended = [], open = [] } = this.#parts.waits ?? {};
    if (this.#history.length + ended.length + open.length < JOURNAL_LINES_MAX) return;
    const rule = `a job can have ${JOURNAL_LINES_MAX} steps at most, waits included: use a ` +
      "checkpoint to track progress instead, or go on with ctx.continueAsNew";
    throw new StepRefusedError(rule);
  }
}
