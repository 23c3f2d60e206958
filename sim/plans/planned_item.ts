/**
 * An item of a collected job.
 * @module
 */

/** The handler that passes items to `ctx.submit`, and the size of their lists. */
export const GATHERER = "gatherer";
export const GATHERED_SIZE = 6;
/** How the ids of those of its jobs begin that submit for an ordered key. */
export const ORDERED_GATHERER = "gather-ordered";

/** The payload of an item. `group` is the same exactly for the items that may share a list. */
export interface ItemPayload {
  readonly sender: string;
  readonly number: number;
  readonly group: string;
  readonly size: number;
  /** It is sent as a job of its own, among the items of an ordered key. */
  readonly isPlain?: true;
}
