/**
 * OptionTable: what each option of a job means on an item. The refusals, the key of a list and the warnings come from it.
 *
 * Invariant: collect.O1. Every option of a submission has a row (gateway/jobs/job_request.ts lets the compiler
 * check that), and the reference shows the same rows (tests/virtual/item_options_test.ts).
 * @module
 */
import { expiresAtMs } from "../deadlines/expiry.ts";
import type { JobSpec } from "../spec.ts";
import { dueAtMs, type OpenSpec } from "./list.ts";

type Differs = (item: OpenSpec, list: OpenSpec) => boolean;

/** What an option means on an item. */
export type ItemMeaning =
  /** An item can't have it. */
  | { readonly kind: "refused"; readonly instead: string }
  /** Only items with the same value share a list. */
  | { readonly kind: "separates"; readonly of: (item: OpenSpec) => unknown }
  /** The list has that of its first item, and a later item that differs is announced, with `effect` if there is one. */
  | { readonly kind: "first"; readonly differs: Differs; readonly effect?: string }
  /** The list has the latest time of all its items, and an item that differs is announced. */
  | { readonly kind: "latest"; readonly differs: Differs; readonly effect: string }
  /** The list has that of its first item. Libraries set it anew for each call, so a difference is no mistake. */
  | { readonly kind: "first-unannounced" }
  /** It concerns only the item itself. */
  | { readonly kind: "own" };

/** Waits that were computed for one moment end this close together, ms: a tenth of the list's wait, within these bounds. */
const SAME_MOMENT_MS_MIN = 500;
const SAME_MOMENT_MS_MAX = 60_000;

const AFTER_WAIT = "a list is due after collect.wait";

/** The order of the rows that separate is part of stored ids (`listKeyHash`). */
export const ITEM_OPTIONS = {
  "name": separates(({ name }) => name),
  "queue": separates(({ queue }) => queue),
  "concurrencyKey": separates(({ concurrencyKey }) => concurrencyKey),
  "collect.key": separates(({ collect }) => collect.key),

  "payload": { kind: "own" },

  "collect.wait": { kind: "first", differs: isDueAtOtherTime },
  "collect.size": first(({ collect }) => collect.size),
  "priority": first(({ priority }) => priority),
  "retry": first(({ retry: { attempts, backoff, baseMs, factor, maxMs, jitter, on, notOn } }) => [
    [attempts, backoff, baseMs, factor, maxMs, jitter],
    [setOf(on), setOf(notOn)],
  ]),
  "timeout": first(({ timeoutMs }) => timeoutMs),
  "sla": first(({ sla }) => [sla.startWithinMs, sla.finishWithinMs, sla.succeedWithinMs]),
  "delivery": first(({ delivery }) => delivery),
  "retention": first(({ retention }) => [retention.completedMs, retention.failedMs]),
  "maxPostponements": first(({ maxPostponements }) => maxPostponements),
  "metadata": first(({ metadata = {} }) =>
    Object.keys(metadata).sort().map((name) => [name, metadata[name]])
  ),
  "tags": {
    ...first(({ tags }) => setOf(tags)),
    effect: "A search or a purge by tag finds the whole list, and only by the first item's tags",
  },
  "traceContext": { kind: "first-unannounced" },

  "expires": {
    ...first(({ expiry }) => expiry),
    kind: "latest",
    effect: "The list expires only when all its items have, so an item can run after its expiry",
  },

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

const SEPARATING = ITEM_OPTION_ROWS.flatMap(([, row]) => row.kind === "separates" ? row.of : []);
const ANNOUNCED = ITEM_OPTION_ROWS.flatMap(([option, row]) =>
  "differs" in row ? { option, differs: row.differs } : []
);

/** The values of the options that items must have in common to share a list. */
export function separatingValuesOf(item: OpenSpec): unknown[] {
  return SEPARATING.map((of) => of(item));
}

/** The announced options in which the item differs from the list, or from that list's first item. */
export function differencesOf(item: OpenSpec, list: OpenSpec): ItemOption[] {
  return ANNOUNCED.filter(({ differs }) => differs(item, list)).map(({ option }) => option);
}

/** The list with the expiry that it has once the item has joined, so that no item is dropped before its own time. */
export function withLatestExpiry<List extends JobSpec>(list: List, { expiry }: JobSpec): List {
  if (list.expiry === undefined) return list;
  const { expiry: _, ...unlimited } = list;
  if (expiry === undefined) return unlimited as List;
  const isLater = expiresAtMs({ expiry, runAtMs: list.runAtMs })! > expiresAtMs(list)!;
  return isLater ? { ...list, expiry } : list;
}

/** A digest for nine o'clock gets another `wait` with each item, and they all mean the same. */
function isDueAtOtherTime(item: OpenSpec, list: OpenSpec): boolean {
  const { waitMs } = list.collect;
  if (item.collect.waitMs === waitMs) return false;
  const closeMs = Math.min(Math.max(waitMs / 10, SAME_MOMENT_MS_MIN), SAME_MOMENT_MS_MAX);
  return Math.abs(dueAtMs(item) - dueAtMs(list)) > closeMs;
}

function refused(instead: string): Extract<ItemMeaning, { kind: "refused" }> {
  return { kind: "refused", instead };
}

function separates(of: (item: OpenSpec) => unknown): Extract<ItemMeaning, { kind: "separates" }> {
  return { kind: "separates", of };
}

/** `of` gives the same JSON for values that mean the same. */
function first(of: (spec: OpenSpec) => unknown): Extract<ItemMeaning, { kind: "first" }> {
  return {
    kind: "first",
    differs: (item, list) => JSON.stringify(of(item)) !== JSON.stringify(of(list)),
  };
}

function setOf(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort();
}
