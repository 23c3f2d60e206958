/**
 * OptionTable: what each option of a job means on an item. The refusals, and which items share a list, come from it.
 *
 * Invariants: collect.O1. Every option of a submission has a row (gateway/jobs/job_request.ts lets the compiler
 * check that), and the reference shows the same rows (tests/virtual/item_options_test.ts). collect.O2. An item joins only
 * a list that has its value in every row that is a key or separates.
 * @module
 */
import { ownRulesOf } from "../retry_policy.ts";
import type { JobTemplate } from "../spec.ts";
import type { OpenSpec } from "./list.ts";

/** What an option means on an item. `of` gives the same JSON for values that mean the same. */
export type ItemMeaning =
  /** An item can't have it. */
  | { readonly kind: "refused"; readonly instead: string }
  /** Only items with the same value share a list, or count as repetitions of each other. */
  | { readonly kind: "key"; readonly of: (item: OpenSpec) => unknown }
  /** Only items with the same value share a list. */
  | { readonly kind: "separates"; readonly of: (item: JobTemplate) => unknown }
  /** The list has that of its first item. Senders set it anew for each item, so it would end all batching. */
  | { readonly kind: "first" }
  /** It concerns only the item itself. */
  | { readonly kind: "own" };

const AFTER_WAIT = "a list is due after collect.wait";

/** The order of the keys is part of stored ids (`listKeyHash`). */
export const ITEM_OPTIONS = {
  "name": key(({ name }) => name),
  "queue": key(({ queue }) => queue),
  "concurrencyKey": key(({ concurrencyKey }) => concurrencyKey),
  "collect.key": key(({ collect }) => collect.key),

  "priority": separates(({ priority }) => priority),
  "retry": separates(({ retry, exhausted }) => [
    ...ownRulesOf(retry).map((
      [rule, value],
    ) => [rule, typeof value === "object" ? setOf(value) : value]),
    ...exhausted === undefined ? [] : [["exhausted", exhausted]],
  ]),
  "timeout": separates(({ timeoutMs }) => timeoutMs),
  "idleTimeout": separates(({ idleTimeoutMs }) => idleTimeoutMs),
  "sla": separates(({ sla }) => [sla.startWithinMs, sla.finishWithinMs, sla.succeedWithinMs]),
  "delivery": separates(({ delivery, hasOwnDelivery }) => [delivery, hasOwnDelivery]),
  "retention": separates(({ retention }) => [retention.completedMs, retention.failedMs]),
  "maxPostponements": separates(({ maxPostponements }) => maxPostponements),
  "tags": separates(({ tags }) => setOf(tags)),
  "expires": separates(({ expiry }) => expiry),

  "collect.wait": { kind: "first" },
  "collect.size": { kind: "first" },
  "metadata": { kind: "first" },
  "traceContext": { kind: "first" },

  "payload": { kind: "own" },

  "id": refused(
    "an item has no job of its own. To make it safe to repeat, give it an idempotency key",
  ),
  "unique": refused("to add an item only once, give it an idempotency key"),
  "signal": refused("to bring events to one job that is under way, use a handler without collect"),
  "debounce": refused("a list has all items, and is due after collect.wait"),
  "throttle": refused("to limit how often lists run, give their queue a rate"),
  "delay": refused(AFTER_WAIT),
  "runAt": refused(AFTER_WAIT),
  "keepPlace": refused(AFTER_WAIT),
  "keyInherited": refused(AFTER_WAIT),
  "schedule": refused("schedule a handler that passes the item to ctx.submit"),
} as const satisfies Record<string, ItemMeaning>;

export type ItemOption = keyof typeof ITEM_OPTIONS;

/** The rows of {@link ITEM_OPTIONS}, in their order. */
export const ITEM_OPTION_ROWS = Object.entries(ITEM_OPTIONS) as [ItemOption, ItemMeaning][];

const KEYS = ITEM_OPTION_ROWS.flatMap(([, row]) => row.kind === "key" ? row.of : []);
const SEPARATING = ITEM_OPTION_ROWS.flatMap(([option, row]) =>
  row.kind === "separates" ? { option, of: row.of } : []
);

/** The values of the options that are the key of the item's lists. */
export function separatingValuesOf(item: OpenSpec): unknown[] {
  return KEYS.map((of) => of(item));
}

/** Tells whether the request of an item names an option that separates. */
export function namesSeparatingOption(
  request: { readonly [Name in ItemOption]?: unknown },
): boolean {
  return SEPARATING.some(({ option }) => request[option] !== undefined);
}

/** The separating options in which `item` differs from `other`, with its values. */
export function departuresOf(item: JobTemplate, other: JobTemplate): [ItemOption, unknown][] {
  return SEPARATING.filter(({ of }) => JSON.stringify(of(item)) !== JSON.stringify(of(other)))
    .map(({ option, of }) => [option, of(item)]);
}

/** How many of the first of these items of its key may join the list (collect.O2). */
export function countAlike(list: JobTemplate, items: readonly JobTemplate[]): number {
  const textOf = (spec: JobTemplate) => JSON.stringify(SEPARATING.map(({ of }) => of(spec)));
  const own = textOf(list);
  const end = items.findIndex((item) => textOf(item) !== own);
  return end < 0 ? items.length : end;
}

function refused(instead: string): Extract<ItemMeaning, { kind: "refused" }> {
  return { kind: "refused", instead };
}

function key(of: (item: OpenSpec) => unknown): Extract<ItemMeaning, { kind: "key" }> {
  return { kind: "key", of };
}

function separates(
  of: (item: JobTemplate) => unknown,
): Extract<ItemMeaning, { kind: "separates" }> {
  return { kind: "separates", of };
}

function setOf(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort();
}
