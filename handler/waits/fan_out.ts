/**
 * Fan-out: `ctx.callEach` on the handler's side: sends its items to the node, and reads its outcomes, in pages.
 * @module
 */
import {
  FAN_OUT_CHARS_MAX,
  FAN_OUT_ITEMS_MAX,
  type FanOutResult,
  type ItemOutcome,
  ITEMS_PER_PAGE_MAX,
  OUTCOMES_PER_PAGE,
  WAIT_PAYLOAD_CHARS_MAX,
  type WaitAnswer,
  type WaitKey,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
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

/** What the handler gets of a fan-out that has ended. */
export function fanOutOf(
  { batch, total, failed }: FanOutResult,
  { ask, parse }: { readonly ask: Ask; readonly parse: (text: string) => unknown },
): FanOut {
  const readPage = async (page: number): Promise<ItemOutcome[]> => {
    const count = Math.min(OUTCOMES_PER_PAGE, total - page * OUTCOMES_PER_PAGE);
    const found: ItemOutcome[] = [];
    while (found.length < count) {
      const answer = await ask({ kind: "outcomes", batch, page, after: found.length });
      if (!answer?.outcomes?.length) throw new Error("the fan-out's outcomes could not be read");
      found.push(...answer.outcomes);
    }
    return found.sort((one, other) => one.index - other.index);
  };
  return {
    total,
    completed: total - failed,
    failed,
    async *[Symbol.asyncIterator]() {
      for (let page = 0; page * OUTCOMES_PER_PAGE < total; page++) {
        for (const { result, ...outcome } of await readPage(page)) {
          yield (result === undefined
            ? outcome
            : { ...outcome, result: parse(result) }) as ChildOutcome;
        }
      }
    },
  };
}
