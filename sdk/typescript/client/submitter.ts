/**
 * Submitter: one call of `submit`, from its arguments to its job.
 *
 * Intuition: a job whose id the client chose can't be made twice, and costs the store no more than any other. So a job
 * that has no id, Idempotency-Key or shared key gets an id here. If a retry finds that id taken, the job is there. For
 * an item, that id only lets the node recognise a repetition, and the answer has the id of its list. A signal gets an
 * Idempotency-Key instead, because its repetition may meet another job of its unique key. Any other unique job gets a
 * token, after which the node names it.
 *
 * Not here: gathering calls (batcher.ts), what is retried when (requester.ts).
 * @module
 */
import { parseValue } from "../../../runtime/json/values.ts";
import { declaredRule } from "../../../handler/attempt/declared.ts";
import { withDeclaredRule } from "../../../handler/attempt/item_options.ts";
import { handlerName } from "../../../handler/attempt/names.ts";
import { sentSignalOf } from "../../../handler/attempt/sent_signal.ts";
import { withWholeDelay } from "../../../runtime/whole_delay.ts";
import { segment } from "./address.ts";
import { Batcher, type Deduplicated, type SubmitRequest } from "./batcher.ts";
import {
  ageOfGivenId,
  keyOfError,
  keyOfUnsentSignal,
  readKeyOfError,
  readKeyOfSignal,
} from "./error_keys.ts";
import type { RetryAge } from "./retry_age.ts";
import { isIdTaken, RefusedError, unknownOutcome, UnreachableError } from "./failures.ts";
import type { Submission } from "./job_handle.ts";
import { newJobId } from "./job_ids.ts";
import { writeJob, writeJson } from "./json_text.ts";
import { keyForSignal, newKey } from "./random_key.ts";
import { checkHeaders, type Requester } from "./requester.ts";
import type { FirstAttempt } from "./serial_batches.ts";
import type { Job, SubmitOptions } from "./shapes.ts";
import { activeTraceContext } from "./trace_context.ts";

const MINIMAL = { prefer: "return=minimal" };

/** A job as it was asked for. */
export interface Submitted {
  readonly name: string;
  readonly payload: unknown;
  readonly signal: AbortSignal | undefined;
}

/** How a call's repetitions are recognised: by a generated id, or by an Idempotency-Key. */
interface Naming {
  readonly id?: string;
  readonly key?: string;
  readonly retryAge?: RetryAge;
}

/** Submits the jobs of one client. */
export class Submitter {
  readonly #requester: Requester;
  readonly #batcher: Batcher;
  /** The handlers that have turned out to collect, although a call had only their name. */
  readonly #collecting = new Set<string>();

  constructor(requester: Requester) {
    this.#requester = requester;
    this.#batcher = new Batcher(requester);
  }

  /** True while calls wait or are under way. */
  get isBusy(): boolean {
    return this.#batcher.isBusy;
  }

  /** Tells whether a call is unfinished that a job with these options must follow. */
  hasCallBefore(options: SubmitOptions): boolean {
    return this.#batcher.hasCallOf(orderKeyOf(options));
  }

  /**
   * Resolves when the job is durable (client.C2). Rejects as `Requester.send` does. `abort` gives up a call whose option
   * `signal` is one for its job.
   */
  async submit(
    handler: unknown,
    payload: unknown,
    options: SubmitOptions,
    first?: FirstAttempt,
    abort?: AbortSignal,
  ): Promise<Submission & { readonly id: string }> {
    const name = handlerName(handler);
    const { idempotencyKey, signal: given, ...how } = withDeclaredRule(handler, options);
    const sent = sentSignalOf(options);
    const isSignal = sent !== undefined;
    const signal = isSignal ? abort : given;
    const isNamed = how.id !== undefined || sharesKey(how) || isSignal;
    const { id: generated, key, retryAge = ageOfGivenId(how.id) }: Naming = idempotencyKey == null
      ? isSignal ? { key: keyForSignal() } : isNamed ? {} : { id: newJobId() }
      : isSignal
      ? readKeyOfSignal(idempotencyKey)
      : !isNamed && readKeyOfError(idempotencyKey) || { key: idempotencyKey };
    const headers = key === undefined ? MINIMAL : { ...MINIMAL, "idempotency-key": key };
    if (key !== undefined) checkHeaders(headers);
    const id = generated ?? how.id;
    const { text, bigint } = writeJob({ name, payload, ...withWholeDelay(how), id, signal: sent });
    const repeatable = isSignal || isSafeToRepeat(how);
    const hasOnlyKey = id === undefined && sharesKey(how) && !isSignal;
    const token = first?.token ?? (hasOnlyKey && repeatable ? newKey() : undefined);
    const request: SubmitRequest = {
      method: "POST",
      path: "/job",
      text,
      headers: token === undefined ? headers : { ...headers, "batch-token": token },
      repeatable,
      // A token stops a late first try for ten minutes only, and the key may be free again.
      isHarmfulLate: hasOnlyKey,
      retryAges: [retryAge],
      signal,
      trace: activeTraceContext(),
      orderKey: orderKeyOf(options) ?? this.#listOf(handler, how),
      sharesKey: sharesKey(how),
      alone: "schedule" in how || first !== undefined,
    };
    try {
      const answer = await this.#batcher.send(request, first);
      const { id, warnings, deduplicated } = answer.body;
      const header = answer.headers.get("deduplicated") as Deduplicated | null;
      const merged = deduplicated ?? header;
      const isItem = merged === "collected" || generated !== undefined && id !== generated;
      if (isItem && how.collect === undefined) this.#collecting.add(name);
      return { id, bigint, deduplicated: merged, warnings, isSignal };
    } catch (error) {
      if (isSignal) {
        const isFailure = error instanceof UnreachableError || error instanceof RefusedError;
        if (isFailure && error.idempotencyKey !== undefined && retryAge.ageS === 0) {
          error.idempotencyKey = keyOfUnsentSignal(error.idempotencyKey);
        }
        throw error;
      }
      const isNew = generated !== undefined && idempotencyKey == null;
      if (isNew && error instanceof RefusedError && isIdTaken(error.problem)) {
        return { id: generated, bigint, deduplicated: null };
      }
      const isRepeatable = error instanceof UnreachableError ||
        error instanceof RefusedError && error.problem.repeatable !== false;
      if (generated !== undefined && isRepeatable) {
        error.idempotencyKey = keyOfError(generated, { mayExist: retryAge.ageS > 0 });
      }
      const asked = { name, payload, signal };
      const earlier = await this.#earlierJob(error, {
        ...asked,
        id,
        isRetry: generated !== undefined,
      });
      if (earlier === undefined) throw error;
      return { id: earlier, bigint, deduplicated: null };
    }
  }

  /** The order key of a call that is known to be an item (client.Q3). Lists of different queues share it. */
  #listOf(handler: unknown, { collect }: SubmitOptions): string | undefined {
    const name = handlerName(handler);
    const isItem = collect ?? (this.#collecting.has(name) || declaredRule(handler));
    return isItem ? `\n${name}\n${collect && collect.key || ""}` : undefined;
  }

  /** Tells whether the job is the one that was submitted, by its name and payload; undefined: it was deleted since. */
  async isSame(id: string, { name, payload, signal }: Submitted): Promise<boolean | undefined> {
    const path = `/job/${segment(id)}`;
    const found = await this.#requester.send<Job>({ path, signal, bigint: true }).catch((error) => {
      if (!(error instanceof RefusedError && error.status === 404)) throw error;
    });
    if (found === undefined) return undefined;
    const { body } = found;
    const asked = parseValue(writeJson(payload), true);
    return body.name === name && writeJson(body.payload) === writeJson(asked);
  }

  /**
   * The id of the job that an attempt without an answer has made, when a retry finds its id or key taken; undefined
   * when it is another's. `isRetry`: the application retries, with the `idempotencyKey` of an error.
   */
  async #earlierJob(
    error: unknown,
    { id, isRetry, ...asked }: Submitted & { readonly id: string | undefined; isRetry: boolean },
  ): Promise<string | undefined> {
    if (!(error instanceof RefusedError && error.status === 409)) return;
    const { problem, doubtful } = error;
    if (isRetry ? !isIdTaken(problem) : !doubtful || problem.takenBy !== undefined) return;
    // With an id of its own, a job that holds its unique key under another id is not ours.
    if (id !== undefined && (problem.id ?? id) !== id) return;
    const taken = id ?? problem.id;
    if (typeof taken !== "string") return;
    const isSame = await this.isSame(taken, asked).catch((failure) => {
      // A key that may only write can't compare, and nobody else knows a generated id.
      if (isRetry && failure instanceof RefusedError && failure.status === 403) return true;
      throw failure;
    });
    if (isSame === undefined && !isRetry) throw new RefusedError(unknownOutcome(409), true);
    return isSame === false ? undefined : taken;
  }
}

/** The order key (client.Q3) that a call's options give it. No concurrency key or handler's name has a line break. */
function orderKeyOf(options: SubmitOptions): string | undefined {
  return sentSignalOf(options) ? `\n\n${options.unique?.key}` : options.concurrencyKey;
}

/** Tells whether the job shares a key with others. */
export function sharesKey({ unique, debounce, throttle }: SubmitOptions): boolean {
  return (unique ?? debounce ?? throttle) !== undefined;
}

/** A repetition counts as a new submission for `debounce`, `throttle`, `replace` and `queue-one`, and may run too. */
function isSafeToRepeat({ unique, debounce, throttle }: SubmitOptions): boolean {
  const onConflict = unique?.ifDelayed ?? unique?.ifRunning ?? unique?.onConflict ?? "reject";
  return (debounce ?? throttle) === undefined && (onConflict === "reject" || onConflict === "keep");
}
