/**
 * Items: tells whether a step or wait that follows an item's error belongs to another item, or reacts to that error.
 *
 * Intuition: JavaScript doesn't show which branch calls a step. But a step that ran beside those of other keys was in
 * one, and a new key that begins as the failed one did is the next round of a loop. A handler that goes back to earlier
 * keys after a step that ran alone is cleaning up. So is one that uses a new name right after the error, or after
 * the last of the other items.
 * @module
 */
import { keyOf } from "../../actors/job/attempt/keys.ts";
import { Map } from "../attempt/primordials.ts";
import { changeOf, type Use } from "../replay/entries.ts";
import type { Listeners } from "../waits/watched.ts";

/** A step or wait with a key. */
export interface ItemUse {
  readonly key: string;
  readonly listeners: Pick<Listeners, "interest">;
  /** Another item was under way at some time during it. */
  isInBranch: boolean;
  /** Its kind and name, without the key. */
  readonly change: string;
  readonly follows: ItemEnd | undefined;
}

/** The last step or wait with a key that has ended. */
interface ItemEnd {
  readonly key: string;
  /** Other ones were still under way. */
  readonly hadOthers: boolean;
}

/** The error of such a step. */
export interface ItemError extends Pick<ItemUse, "key" | "isInBranch"> {
  /** How many keys had been used before. */
  readonly keysBefore: number;
  /** The kinds and names that had been used before. */
  readonly changes: ReadonlySet<string>;
}

export class Items {
  /** By key: its number, and the kinds and names that it has used, in order. */
  readonly #keys = new Map<string, { readonly number: number; readonly changes: string[] }>();
  readonly #underWay = new Set<ItemUse>();
  readonly #changes = new Set<string>();
  #lastEnd: ItemEnd | undefined;

  /** Undefined: it has no key. */
  begin(named: Pick<Use, "kind" | "name">, listeners: ItemUse["listeners"]): ItemUse | undefined {
    const key = keyOf(named.name);
    if (key === undefined) return undefined;
    if (!this.#keys.has(key)) this.#keys.set(key, { number: this.#keys.size, changes: [] });
    const change = changeOf(named);
    this.#keys.get(key)!.changes.push(change);
    this.#changes.add(change);
    const use = { key, listeners, isInBranch: false, change, follows: this.#lastEnd };
    // Of several that are under way, all but the first know it already.
    for (const other of this.#underWay) {
      if (other.key === key || other.listeners.interest === "lost") continue;
      use.isInBranch = other.isInBranch = true;
      break;
    }
    this.#underWay.add(use);
    return use;
  }

  end(use: ItemUse | undefined): void {
    if (use === undefined) return;
    this.#underWay.delete(use);
    this.#lastEnd = { key: use.key, hadOthers: this.#underWay.size > 0 };
  }

  errorOf({ key, isInBranch }: ItemUse): ItemError {
    return { key, isInBranch, keysBefore: this.#keys.size, changes: new Set(this.#changes) };
  }

  /** What shows that `later` is another item's; undefined: nothing. */
  otherness(error: ItemError, later: ItemUse): "round" | "branch" | undefined {
    if (later.key === error.key || cleansUp(later, error)) return undefined;
    const { number, changes: [first] } = this.#keys.get(later.key)!;
    const isRound = number >= error.keysBefore &&
      this.#keys.get(error.key)!.changes.includes(first!);
    return isRound ? "round" : error.isInBranch ? "branch" : undefined;
  }
}

function cleansUp({ key, change, follows }: ItemUse, error: ItemError): boolean {
  if (follows === undefined || error.changes.has(change)) return false;
  return follows.key !== key && (follows.key === error.key || !follows.hadOthers);
}
