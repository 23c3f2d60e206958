/**
 * The functions of `ctx` that wait: checks their arguments, and turns outcomes into their values.
 *
 * Not here: when a wait is reported, and when its job is suspended (waits.ts).
 * @module
 */
import { optionsProblem } from "../../runtime/arguments.ts";
import { SUBMIT_REQUEST_CHARS_MAX } from "../../actors/job/submitting/submit_call.ts";
import {
  checkOf,
  FAN_OUT_CONCURRENCY,
  FAN_OUT_ITEMS_MAX,
  NO_ITEMS,
  SIGNAL_NAME,
  SIGNAL_NAME_RULE,
  type StoredWaits,
  WAIT_NAME_CHARS_MAX,
  type WaitOutcome,
  type WaitTime,
} from "../../actors/job/attempt/waits.ts";
import { firstChars } from "../../runtime/cut.ts";
import type { CallEachOptions, CallOptions, WaitOptions } from "../define.ts";
import { DURATION_FORMS, DURATION_MS_MAX, parseDelay } from "../../runtime/duration.ts";
import { withWholeDelay } from "../../runtime/whole_delay.ts";
import { INSTANT_MS_END, parseInstant } from "../../runtime/instant.ts";
import { type BigIntChoice, parseValue } from "../../runtime/json/values.ts";
import { reportOf } from "../attempt/error_report.ts";
import { failureOf } from "../attempt/failure.ts";
import {
  encodeJson,
  type EncodeOptions,
  encodeValue,
  lostIfRepeated,
  type ValueLimit,
} from "../attempt/json.ts";
import { Date, JSON, Promise } from "../attempt/primordials.ts";
import { withKey, withoutKey } from "../../actors/job/attempt/keys.ts";
import { undoOf } from "../steps/options.ts";
import type { Backoff } from "../steps/parts.ts";
import type { DeliveryListener } from "./delivery_queue.ts";
import { storedError, WaitRefusedError } from "./errors.ts";
import { fanOutOf, keptLimitWarning, sendItems } from "./fan_out.ts";
import { formerText } from "./former_text.ts";
import { type WaitCall, type WaitParts, Waits } from "./waits.ts";
import { Watched } from "./watched.ts";

export interface WaitFunctionParts extends WaitParts, ValueLimit {
  readonly warnOfUnit: (path: string, value: unknown) => void;
  readonly warnOfUnits: (method: string, options: Pick<CallOptions, "timeout" | "sla">) => void;
  readonly bigint?: BigIntChoice;
}

/** Created with an attempt's first wait. */
export class WaitFunctions {
  readonly #parts: WaitFunctionParts;
  readonly #waits: Waits;
  readonly #emptyBelow: number | undefined;

  constructor(stored: StoredWaits | undefined, parts: WaitFunctionParts) {
    this.#parts = parts;
    this.#waits = new Waits(stored, parts);
    this.#emptyBelow = stored?.emptyBelow;
  }

  get listener(): DeliveryListener {
    return this.#waits;
  }

  /** See {@link Waits.returned}. */
  returned(end: { readonly continues: boolean }): void {
    this.#waits.returned(end);
  }

  /** See {@link Waits.finish}. */
  finish(): Promise<void> {
    return this.#waits.finish();
  }

  sleep(when: unknown, options?: WaitOptions): Promise<void> {
    return this.#use("ctx.sleep", () => {
      const given = optionsOf(options, ["name", "key"]);
      const name = nameOf(given, "sleep");
      const time = timeOf(when, "the time");
      this.#parts.warnOfUnit("ctx.sleep", when);
      return { kind: "sleep", name, terms: () => ({ kind: "sleep", ...time }), valueOf: () => {} };
    });
  }

  backOff({ name, delayMs, ...backoff }: Backoff): Promise<void> {
    const terms = () => ({ kind: "sleep", delayMs } as const);
    return this.#waits.use({ kind: "sleep", name, backoff, terms, valueOf: () => {} });
  }

  waitFor(
    signal: string,
    options?: WaitOptions & { timeout?: unknown; keylessSignals?: unknown },
  ): Promise<unknown> {
    return this.#use("ctx.waitFor", () => {
      const { timeout, keylessSignals = false, ...given } = optionsOf(options, [
        "name",
        "key",
        "timeout",
        "keylessSignals",
      ]);
      if (typeof signal !== "string" || !SIGNAL_NAME.test(signal)) {
        throw new TypeError(`the name of a signal ${SIGNAL_NAME_RULE}`);
      }
      if (typeof keylessSignals !== "boolean") {
        throw new TypeError("keylessSignals must be true or false");
      }
      if (keylessSignals && given.key === undefined) {
        throw new TypeError(
          "keylessSignals needs the option `key`: a wait without a key takes such signals anyway",
        );
      }
      const time = timeout === undefined ? {} : timeOf(timeout, "timeout");
      this.#parts.warnOfUnit("the timeout of ctx.waitFor", timeout);
      return {
        kind: "signal",
        name: nameOf(given, signal),
        check: signal,
        takesKeyless: keylessSignals,
        terms: () => ({ kind: "signal", signal, ...time }),
        valueOf: (outcome) => this.#valueOf(outcome),
      };
    });
  }

  call(handler: string, value: unknown, options?: CallOptions): Promise<unknown> {
    return this.#use("ctx.call", () => {
      const { name: own, key, detached = false, undo: undoing, ...job } = optionsOf(options);
      const name = childNameOf({ own, key }, handler);
      const isNamed = own !== undefined || key !== undefined;
      if (typeof detached !== "boolean") throw new TypeError("detached must be true or false");
      const lost = lostIfRepeated(this.#waits.hasBegun("call", name));
      const request = requestOf(handler, job, lost);
      this.#parts.warnOfUnits("ctx.call", job);
      // The payload of a call that has begun only serves to recognise it.
      const nonFinite = lost && (() => "null");
      const payload = encodeValue(value, this.#parts, { what: "the payload", lost, nonFinite });
      const undo = undoing === undefined ? undefined : undoOf(undoing);
      if (undo?.payloadOf) throw new TypeError("undo takes no payload: it gets the child's result");
      return {
        kind: "call",
        name,
        // Without a name, only its payload tells a call from another one that new code has put before it.
        check: checkOf(isNamed ? handler : payload),
        payloadCheck: key === undefined ? () => checkOf(payload) : undefined,
        formerCheck() {
          const text = isNamed ? undefined : formerText(value);
          return text && checkOf(text);
        },
        terms: () => ({
          kind: "call",
          request,
          payload,
          detached,
          ...(undo && { undo: undo.request }),
        }),
        valueOf: (outcome) => {
          if (outcome.error !== undefined) this.#parts.steps.noteFailure(name);
          return this.#valueOf(outcome);
        },
      };
    });
  }

  callEach(handler: string, items: unknown, options?: CallEachOptions): Promise<unknown> {
    return this.#use("ctx.callEach", () => {
      const { standard, max } = FAN_OUT_CONCURRENCY;
      const { name: own, key, concurrency = standard, maxFailures, ...job } = optionsOf(options);
      const name = childNameOf({ own, key }, handler);
      checkCount("concurrency", concurrency, max);
      const limit = maxFailures !== undefined && { maxFailures };
      if (limit) checkCount("maxFailures", maxFailures, FAN_OUT_ITEMS_MAX);
      if (!isIterable(items)) throw new TypeError("the items must be an array or another iterable");
      const lost = lostIfRepeated(this.#waits.hasBegun("each", name));
      const request = requestOf(handler, job, lost);
      this.#parts.warnOfUnits("ctx.callEach", job);
      const { deliveries, guard } = this.#parts;
      const ask: Waits["ask"] = (asked) => deliveries.request(() => this.#waits.ask(asked));
      const encode = (item: unknown, what: string) => encodeValue(item, this.#parts, { what });
      const parse = (text: string) => parseValue(text, this.#parts.bigint);
      return {
        kind: "each",
        name,
        check: checkOf(handler),
        terms: async (key) => {
          if (deliveries.isBefore(this.#emptyBelow ?? -Infinity)) return null;
          const fits = guard.before(key);
          if (fits !== undefined) await fits;
          const sent = await sendItems(items, { key, request, encode, ask });
          return { kind: "each", request, concurrency, ...limit, ...sent };
        },
        valueOf: ({ result, error }) => {
          if (error !== undefined) throw storedError(error);
          const ended = result === undefined ? NO_ITEMS : JSON.parse(result);
          const warning = keptLimitWarning(withoutKey(name), ended, maxFailures);
          if (warning !== undefined) this.#parts.warn(warning);
          return fanOutOf({ ...(limit && { skipped: 0 }), ...ended }, { ask, parse });
        },
      };
    });
  }

  #use<Value>(title: string, describe: () => WaitCall<Value>): Promise<Value> {
    let call: WaitCall<Value>;
    try {
      const step = this.#parts.steps.current;
      if (step !== undefined) {
        throw new TypeError(
          `it was called inside the step ${JSON.stringify(step)}, but a step can't wait: ` +
            "call it before or after the step",
        );
      }
      if (globalThis.Promise !== Promise) {
        throw new TypeError(
          "a library such as zone.js or Bluebird has replaced the global Promise, so a " +
            "handler can't tell which wait has lost a race: run it in a process without that",
        );
      }
      call = describe();
    } catch (cause) {
      const error = new WaitRefusedError(`${title}: ${reportOf(cause).message}`);
      this.#parts.fail(failureOf(error));
      return Watched.of(Promise.reject(error));
    }
    return this.#waits.use(call);
  }

  #valueOf({ result, error }: WaitOutcome): unknown {
    if (error !== undefined) throw storedError(error);
    return result === undefined ? undefined : parseValue(result, this.#parts.bigint);
  }
}

function checkCount(option: string, value: number, max: number): void {
  if (!Number.isInteger(value) || value < 1 || value > max) {
    throw new TypeError(`${option} must be a whole number from 1 to ${max}`);
  }
}

/** The name under which a wait is stored. */
function nameOf(options: WaitOptions, standard: string): string {
  const { name = standard, key } = options;
  if (typeof name !== "string" || name === "" || name.length > WAIT_NAME_CHARS_MAX) {
    throw new TypeError(`name must be a string of 1 to ${WAIT_NAME_CHARS_MAX} characters`);
  }
  return "key" in options ? withKey(name, key) : name;
}

/** Like any option of a job, a child's may be undefined. */
function childNameOf(
  { own, key }: { own: string | undefined; key: WaitOptions["key"] },
  handler: unknown,
): string {
  if (typeof handler !== "string") throw new TypeError("the handler's name must be a string");
  return nameOf(key === undefined ? {} : { key }, own ?? handler);
}

/** `known`: all options that there are; absent: the node checks them. */
function optionsOf<Options extends object>(
  options: Options | undefined,
  known?: readonly string[],
): Partial<Options> {
  if (options === undefined) return {};
  const problem = optionsProblem(options, known);
  if (problem !== undefined) throw new TypeError(problem);
  return options;
}

function timeOf(when: unknown, what: string): WaitTime {
  const delayMs = parseDelay(when);
  if (delayMs !== undefined) return { delayMs };
  const untilMs = typeof when === "string"
    ? parseInstant(when)
    : when instanceof Date
    ? when.getTime()
    : undefined;
  if (untilMs !== undefined && untilMs < INSTANT_MS_END) return { untilMs: Math.max(0, untilMs) };
  const shown = typeof when === "string" ? JSON.stringify(firstChars(when, 100)) : String(when);
  throw new TypeError(
    `${what} must be a duration of up to ${DURATION_MS_MAX / 86_400_000} days ` +
      `(${DURATION_FORMS}), a Date, or a time like "2027-01-01T00:00:00Z", but is ${shown}`,
  );
}

function requestOf(name: string, options: object, lost: EncodeOptions["lost"]): string {
  const bounds = { charsMax: SUBMIT_REQUEST_CHARS_MAX, what: "the options argument" };
  return encodeJson({ ...withWholeDelay(options), name }, { ...bounds, lost });
}

function isIterable(value: unknown): value is Iterable<unknown> | AsyncIterable<unknown> {
  return typeof value === "object" && value !== null &&
    (Symbol.iterator in value || Symbol.asyncIterator in value);
}
