/**
 * Variant: lets items of one key with different options fill their lists side by side.
 *
 * Intuition: a list that meets an item with other options closes (additions.ts), so two senders that take turns would
 * get a list for each item. Items that depart from their handler's options in the same way therefore have a latest list of
 * their own. Only the departures count, so that naming the handler's value separates nothing. All variants of a key share
 * its shard and its receipts.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { JobTemplate } from "../spec.ts";
import { departuresOf } from "./option_table.ts";

/** In base64url. Two that are equal by chance only close each other's lists. Items' ids have another length. */
const VARIANT_CHARS = 12;

/** The latest list of a key, and of a variant if there is one. */
export interface ListLine {
  /** As `listKeyHash` gives it. */
  readonly hash: string;
  readonly variant?: string | undefined;
}

/** `plain`: the same item without options of its own. Undefined: they mean the same. */
export function variantOf(item: JobTemplate, plain: JobTemplate): string | undefined {
  const departures = departuresOf(item, plain);
  if (departures.length === 0) return undefined;
  return sha256(JSON.stringify(departures), "base64url").slice(0, VARIANT_CHARS);
}

/** What stands for the hash in the id of the actor that knows the line's latest list. */
export function nameOfLine({ hash, variant }: ListLine): string {
  return variant === undefined ? hash : `${hash}@${variant}`;
}

/** `unique` has no dot. */
export function listIdIn({ hash, variant }: ListLine, unique: string): ActorId {
  return actorId(`${hash}@${unique}${variant === undefined ? "" : `.${variant}`}`);
}

/** Reverses {@link listIdIn}. */
export function lineOfList(id: string): ListLine {
  const [hash, , variant] = id.split(/[@.]/);
  return { hash: hash!, variant };
}
