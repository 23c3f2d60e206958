/**
 * Fan-out: `ctx.callEach` on the handler's side: sends its items to the node, and reads its outcomes, in pages.
 * @module
 */
import {
  FAN_OUT_CHARS_MAX,
  FAN_OUT_ITEMS_MAX,
  type FanOutResult,
  isSkipped,
  type ItemOutcome,
  ITEMS_PER_PAGE_MAX,
  OUTCOMES_PER_PAGE,
  SKIPPED_ERROR_NAME,
  WAIT_PAYLOAD_CHARS_MAX,
  type WaitAnswer,
  type WaitKey,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
import { largeChars, VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import type { ChildOutcome, FanOut } from "../define.ts";
import { WaitRefusedError } from "./errors.ts";

type Ask = (request: WaitRequest) => Promise<WaitAnswer | undefined>;

/** Stores the items. Resolves with their number and the first one's payload; rejects if the attempt is to fail. */
export async function sendItems(
  items: Iterable<unknown> | AsyncIterable<unknown>,
  { key: { name, turn }, request, encode, ask }: {
    readonly key: WaitKey;
    readonly request: string;
    readonly encode: (item: unknown, what: string) => string;
    readonly ask: Ask;
  },
): Promise<{ readonly total: number; readonly payload: string }> {
  let [total, allChars, page, chars] = [0, 0, 0, 0];
  let first: string | undefined;
  let payloads: string[] = [];
  const send = async () => {
    const answer = await ask({ kind: "items", name, turn, request, page: page++, payloads });
    if (answer === undefined) throw new Error("the items of the fan-out could not be stored");
    [payloads, chars] = [[], 0];
  };
  const tooMany = () =>
    new WaitRefusedError(
      `ctx.callEach takes ${FAN_OUT_ITEMS_MAX} items at most, with ${FAN_OUT_CHARS_MAX} characters in all`,
    );
  if (Array.isArray(items) && items.length > FAN_OUT_ITEMS_MAX) throw tooMany();
  for await (const item of items) {
    if (total === FAN_OUT_ITEMS_MAX) throw tooMany();
    const payload = encode(item, `item ${total++}`);
    if ((allChars += payload.length) > FAN_OUT_CHARS_MAX) throw tooMany();
    first ??= payload;
    chars += payload.length;
    const isFull = payloads.push(payload) === ITEMS_PER_PAGE_MAX || chars >= WAIT_PAYLOAD_CHARS_MAX;
    if (isFull) await send();
  }
  if (payloads.length > 0) await send();
  return { total, payload: first ?? "null" };
}

/**
 * A page of outcomes, which are stored in the order of their ends, and taken in that of their items. Of large results
 * it holds only the next one and `VALUE_BYTES_MAX` characters: others that come too early are read again.
 */
class OutcomePage {
  /** By the index of their items. */
  readonly #held = new Map<number, ItemOutcome>();
  readonly #places = new Map<number, number>();
  #read = 0;
  #largeChars = 0;

  constructor(private next: number, readonly count: number) {}

  /** The place from which to read before `take`; undefined: there is no need. */
  get wanted(): number | undefined {
    const read = this.#read;
    if (!this.#held.has(this.next)) return this.#places.get(this.next) ?? read;
    return read < this.count && this.#largeChars === 0 ? read : undefined;
  }

  add(outcomes: readonly ItemOutcome[], place: number): void {
    this.#read = Math.max(this.#read, place + outcomes.length);
    for (const outcome of outcomes) {
      const { index, result = "" } = outcome;
      this.#places.set(index, place++);
      if (index < this.next || this.#held.has(index)) continue;
      const chars = largeChars(result);
      if (chars > 0 && index > this.next && this.#largeChars + chars > VALUE_BYTES_MAX) continue;
      this.#held.set(index, outcome);
      this.#largeChars += chars;
    }
  }

  take(): ItemOutcome {
    const outcome = this.#held.get(this.next)!;
    this.#held.delete(this.next++);
    this.#largeChars -= largeChars(outcome.result ?? "");
    return outcome;
  }
}

/** What the handler gets of a fan-out that has ended. */
export function fanOutOf(
  { batch, total, failed, skipped, revoked = 0 }: FanOutResult,
  { ask, parse }: { readonly ask: Ask; readonly parse: (text: string) => unknown },
): FanOut {
  const fill = async (outcomes: OutcomePage, page: number): Promise<void> => {
    for (let after; (after = outcomes.wanted) !== undefined;) {
      const answer = await ask({ kind: "outcomes", batch, page, after });
      if (!answer?.outcomes?.length) throw new Error("the fan-out's outcomes could not be read");
      outcomes.add(answer.outcomes, after);
    }
  };
  const children = total - (skipped ?? 0) + revoked;
  return {
    total,
    completed: total - failed,
    failed,
    ...(skipped !== undefined && { skipped }),
    async *[Symbol.asyncIterator]() {
      for (let page = 0; page * OUTCOMES_PER_PAGE < children; page++) {
        const first = page * OUTCOMES_PER_PAGE;
        const outcomes = new OutcomePage(first, Math.min(OUTCOMES_PER_PAGE, children - first));
        for (let left = outcomes.count; left > 0; left--) {
          if (outcomes.wanted !== undefined) await fill(outcomes, page);
          const { result, ...outcome } = outcomes.take();
          yield (result === undefined
            ? isSkipped(outcome) ? { ...outcome, skipped: true } : outcome
            : { ...outcome, result: parse(result) }) as ChildOutcome;
        }
      }
      for (let index = children; index < total; index++) yield skippedOutcome(index);
    },
  };
}

/** For a fan-out that began with another `maxFailures` than the code's `wanted`, if its failures have reached either. */
export function keptLimitWarning(
  name: string,
  { failed, maxFailures: kept }: FanOutResult,
  wanted: number | undefined,
): string | undefined {
  if (kept === wanted || failed < Math.min(kept ?? Infinity, wanted ?? Infinity)) return undefined;
  return `the fan-out ${JSON.stringify(name)} has kept the maxFailures with which it began ` +
    `(${kept ?? "none"}), although the code now has another (${wanted ?? "none"}). ` +
    "Only fan-outs that begin with the new code get its value";
}

function skippedOutcome(index: number): ChildOutcome {
  const message = `item ${index} was skipped, because its fan-out had reached maxFailures`;
  const error = { name: SKIPPED_ERROR_NAME, message };
  return { index, jobId: "", state: "cancelled", error, skipped: true };
}
