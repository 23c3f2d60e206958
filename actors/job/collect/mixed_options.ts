/**
 * MixedOptions: what follows when items join a list with other options than it has, and how that is announced.
 *
 * Invariant: collect.M1. A list remembers the options in which its items have differed. So its log names each of them
 * once, however many items come, and from wherever.
 * @module
 */
import type { JobSpec } from "../spec.ts";
import { withTagsOf } from "./later_tags.ts";
import type { Differences, OpenSpec } from "./list.ts";
import { differencesOf, ITEM_OPTION_ROWS, withLatestExpiry } from "./option_table.ts";

/** An item's spec without what is large and never compared. */
export function optionsOfItem({ traceContext: _, ...spec }: OpenSpec): OpenSpec {
  return { ...spec, payload: "null" };
}

/** The list after items with these options have joined it (collect.M1). It is the same object if nothing changes. */
export function withOptionsOf(
  list: OpenSpec,
  items: readonly OpenSpec[],
): { readonly list: OpenSpec; readonly differences: Differences } {
  const ofItems = items.map((item) => {
    const options = differencesOf(item, list);
    list = withTagsOf(withLatestExpiry(list, item), item);
    return options;
  });
  const { mixed = [] } = list.collect;
  const news = [...new Set(ofItems.flat())].filter((option) => !mixed.includes(option));
  if (news.length > 0) list = { ...list, collect: { ...list.collect, mixed: [...mixed, ...news] } };
  return { list, differences: { ofItems, news } };
}

/** Stands among a list's mixed options once an item has overtaken another list. */
const ORDER = "order";

/** The list after such an item (collect.M1). It is the same object if that wasn't its first. */
export function withOvertaking(list: OpenSpec): OpenSpec {
  // If its mixed options are unknown, its tags may have differed.
  const { mixed = ["tags"] } = list.collect;
  if (mixed.includes(ORDER)) return list;
  return { ...list, collect: { ...list.collect, mixed: [...mixed, ORDER] } };
}

/** Tells whether the job is a list whose items may have had different tags. */
export function mayHaveMixedTags({ collect }: JobSpec): boolean {
  return !!collect && collect.count > 1 && (collect.mixed?.includes("tags") ?? true);
}

/** The warning for whoever has submitted an item that differs in these options. */
export function warningOfItem(options: readonly string[]): string {
  return `the item has joined a list that has another ${explained(options)}`;
}

/** The line for the log of a list in which these options differ for the first time. */
export function warningOfList(options: readonly string[]): string {
  return `an item has joined this list, which has another ${explained(options)}`;
}

function explained(options: readonly string[]): string {
  const rows = ITEM_OPTION_ROWS.filter(([option]) => options.includes(option));
  const names = options.map((option) => option === "tags" ? "set of tags" : option);
  const why = rows.some(([, { kind }]) => kind === "first")
    ? ", because a list has the options of its first item"
    : "";
  return [
    names.join(" and ") + why,
    ...rows.flatMap(([, row]) => "effect" in row ? row.effect : []),
    "To keep such items apart, give them another collect.key",
  ].join(". ");
}
