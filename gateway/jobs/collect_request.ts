/**
 * CollectRequest: the option `collect`, and what it can't be combined with.
 * @module
 */
import { AS_LIST, LIST_ITEMS_MAX, NO_ITEMS, notCollected } from "../../actors/job/collect/list.ts";
import { ITEM_OPTION_ROWS, type ItemOption } from "../../actors/job/collect/option_table.ts";
import { isClientsId } from "../../actors/job/collect/receipts_driver.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { z } from "../../deps.ts";
import { exceedsBytes } from "../../runtime/json/text.ts";
import { SHARED_KEY_CHARS_MAX } from "../limits.ts";
import { duration, whole } from "../schemas/fields.ts";
import { type Checked, type FieldError, refused } from "../schemas/validate.ts";

const KEY_RULE =
  `must be a string of 1 to ${SHARED_KEY_CHARS_MAX} characters. Leave it out only if all items are to share a list, which a handler with requireKey forbids`;
const DECLARED_RULE =
  'must be an object such as {"wait":"5m","size":100}; to collect nothing, leave it out';

const rule = z.strictObject({
  key: z.string(KEY_RULE).min(1, KEY_RULE).max(SHARED_KEY_CHARS_MAX, KEY_RULE).optional().meta({
    description: "Only items with the same key share a list, such as those of one user.",
  }),
  wait: duration({ about: "The list is due this long after its first item" }).optional(),
  size: whole(1, LIST_ITEMS_MAX).optional().meta({
    description: `A list with so many items is due at once. Defaults to ${LIST_ITEMS_MAX}.`,
  }),
});

/** The option of a job. */
export const collectOption = z.union(
  [rule, z.literal(false)],
  {
    // A union reports a field of the wrong type as a fault of the whole.
    error: ({ errors }) => {
      const wrong = errors?.[0]?.find(({ path }) => path.length > 0);
      return wrong
        ? `${String(wrong.path[0])} ${wrong.message}`
        : 'must be false, or an object such as {"key":"user-7","wait":"5m","size":100}';
    },
  },
).optional().meta({
  description:
    "Adds the payload as an item to a list, which runs as one job. What is left out comes from the " +
    "handler's `collect`. With false, the payload is a whole list for a handler that collects.",
});

/** The option of a handler. Its items name their keys themselves. */
export const declaredCollectOption = z.strictObject({
  ...rule.shape,
  key: z.never("can't be declared: give it with each item, as its collect.key").optional(),
  wait: rule.shape.wait.unwrap(),
  requireKey: z.boolean().optional().meta({
    description: "Refuses items without a `collect.key`, which would all share one list.",
  }),
}, { error: ({ code }) => code === "invalid_type" ? DECLARED_RULE : undefined }).optional();

/** The option of a handler's schedule. */
export const scheduledCollectOption = z.literal(
  false,
  `can only be false, because a schedule's job can't be collected: ${AS_LIST}`,
).optional();

/** Why neither an item nor a handler that collects can have `sla.cancelAfter`. */
export const NO_CANCEL_AFTER_RULE =
  "can't be used with collect: it would cancel the list's later items before their time. Use " +
  "expires and timeout instead";

/** What a job of this request has as its `collect`. `takesItems`: as in `JobDefaults`. */
export function collectOf(
  { name, collect, payload }: {
    readonly name: string;
    /** With the fields that the handler declares. */
    readonly collect: false | z.output<typeof rule> & { readonly requireKey?: boolean };
    /** JSON text. */
    readonly payload: string;
  },
  { takesItems, valueBytesMax: bytesMax = SMALL_VALUE_BYTES_MAX }: {
    readonly takesItems?: boolean | undefined;
    readonly valueBytesMax?: number | undefined;
  },
): Checked<NonNullable<JobSpec["collect"]>> {
  if (collect === false) {
    return payload.startsWith("[")
      ? { ok: true, value: false }
      : refused("collect", "is false, so the payload must be a list of items");
  }
  if (!takesItems) {
    return refused("collect", notCollected(name, "a flow or a schedule"));
  }
  const { key = null, wait: waitMs, size = LIST_ITEMS_MAX } = collect;
  if (key === null && collect.requireKey) {
    return refused(
      "collect.key",
      `is required, because the handler ${name} declares requireKey: give the key of the item's list, such as a user's id`,
    );
  }
  if (waitMs === undefined) {
    return refused(
      "collect.wait",
      `is required, because no handler ${name} that declares collect is known: give a duration such as "5m"`,
    );
  }
  if (exceedsBytes(payload, bytesMax - 2)) {
    return refused(
      "payload",
      `must be at most ${bytesMax - 2} bytes of JSON, to fit into a list`,
      "too-large",
    );
  }
  return {
    ok: true,
    value: { key, waitMs, size, bytesMax, count: 0, open: NO_ITEMS },
  };
}

const REFUSED = ITEM_OPTION_ROWS.flatMap(([path, row]) =>
  row.kind === "refused" ? { path, instead: row.instead } : []
);

/** What is wrong with the request of an item. An id that one of our clients or `orrery.submit` has generated only names the item. */
export function errorsOfItem(
  request:
    & { readonly name: string; readonly id?: string | undefined; readonly collect?: unknown }
    & { readonly [Name in Exclude<ItemOption, "name" | "id">]?: unknown },
): FieldError[] {
  const why = request.collect === undefined ? `, which the handler ${request.name} declares` : "";
  return REFUSED
    .filter(({ path }) => request[path] !== undefined && request[path] !== false)
    .filter(({ path }) => path !== "id" || !isGenerated(request.id!))
    .map(({ path, instead }) => ({
      path,
      message: `can't be used with collect${why}: ${instead}. For a job of its own, ${AS_LIST}`,
      code: "not-for-items",
    }));
}

function isGenerated(id: string): boolean {
  return isClientsId(id) || /^s[0-9a-f]{27}$/.test(id);
}
