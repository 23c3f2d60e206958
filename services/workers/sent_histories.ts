/**
 * SentHistories: leaves out of an attempt the steps and outcomes that its worker has kept from an earlier one.
 *
 * Intuition: the node compares the history with the one that it sent last, item by item. So it knows how far each
 * earlier one still agrees, whatever has happened to the job.
 *
 * Invariant: worker.SH1. What a worker has kept and what it gets are together the whole history.
 * @module
 */
import type { History, NumberedLine } from "../../dispatch/history.ts";
import type { KeptPart } from "../../actors/job/attempt/waits.ts";

/** The earlier attempts of one job that are remembered. */
const ATTEMPTS_MAX = 32;

/** A history as a worker gets it. */
export interface SentHistory extends History {
  /** The worker may keep it under this id. */
  readonly keepAs?: string;
  /** It comes before `steps` and `waits.ended`. */
  readonly kept?: KeptPart;
}

export interface Sending {
  /** The attempt's token. */
  readonly id: string;
  readonly lines: readonly NumberedLine[];
  /** The `keepAs` of those that the worker has. */
  readonly keptIds: readonly string[] | undefined;
}

/** One per node. */
export class SentHistories {
  /** By the history's first line, so an entry lasts as long as the cache has its lines. `parts`: the latest first. */
  readonly #sent = new WeakMap<object, { history: History; parts: readonly KeptPart[] }>();

  toSend(history: History, { id, lines: [first], keptIds }: Sending): SentHistory {
    if (first === undefined || history.waits === undefined) return history;
    const { steps, waits } = history;
    const { ended } = waits;
    const last = this.#sent.get(first);
    const same = {
      steps: commonLength(last?.history.steps ?? [], steps, isSameStep),
      ended: commonLength(last?.history.waits?.ended ?? [], ended, hasSameFields),
    };
    const parts = (last?.parts ?? []).slice(0, ATTEMPTS_MAX).map((part) => ({
      id: part.id,
      steps: Math.min(part.steps, same.steps),
      ended: Math.min(part.ended, same.ended),
    }));
    this.#sent.set(first, {
      history,
      parts: [{ id, steps: steps.length, ended: ended.length }, ...parts],
    });
    const kept = parts.find(({ id }) => keptIds?.includes(id));
    if (kept === undefined) return { ...history, keepAs: id };
    const rest = { ...waits, ended: ended.slice(kept.ended) };
    return { steps: steps.slice(kept.steps), waits: rest, keepAs: id, kept };
  }
}

/** A step that has to run again is a copy of its line's. */
function isSameStep(one: object, other: object): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

function hasSameFields<Item extends object>(one: Item, other: Item): boolean {
  for (const name in one) if (one[name] !== other[name]) return false;
  for (const name in other) if (one[name] !== other[name]) return false;
  return true;
}

function commonLength<Item>(
  one: readonly Item[],
  other: readonly Item[],
  isSame: (one: Item, other: Item) => boolean,
): number {
  const at = one.findIndex((item, at) => at === other.length || !isSame(item, other[at]!));
  return at === -1 ? one.length : at;
}
