/**
 * An item of a collected job.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";

/** The handler that passes items to `ctx.submit`, and the size of their lists. */
export const GATHERER = "gatherer";
export const GATHERED_SIZE = 6;
/** How the ids of those of its jobs begin that submit for an ordered key. */
export const ORDERED_GATHERER = "gather-ordered";

/** The payload of an item. `group` is the same for the items that may share a list. */
export interface ItemPayload {
  readonly sender: string;
  readonly number: number;
  readonly group: string;
  readonly size: number;
  /** As {@link optionsText} gives them; absent: a handler has submitted it, without any. */
  readonly options?: string;
  /** It is sent as a job of its own, among the items of an ordered key. */
  readonly isPlain?: true;
}

/** The options in which the items of a plan differ. */
export function optionsText(spec: Omit<JobSpec, "runAtMs" | "payload">): string {
  const { priority, delivery, tags, retry, expiry, retention } = spec;
  const expires = Object.values(expiry ?? {});
  return [priority, delivery, tags, retry.attempts, expires, retention.failedMs].join("/");
}
