/**
 * ShortLists: for the batches on a job's path, which have one item or none unless the node is busy.
 *
 * Intuition: the first `push` gives an array room for 17 items, and so does `filter`. A job passes through dozens of
 * batches, so that room would be kilobytes of garbage.
 * @module
 */

/** `list` with `item` at its end. It may be the same array or a new one, so the caller keeps only the result. */
export function pushed<Item>(list: Item[], item: Item): Item[] {
  if (list.length === 0) return [item];
  list.push(item);
  return list;
}

/** Like `filter`, but returns `items` itself if all are kept. `keeps` is called once for each, in their order. */
export function filtered<Item, Kept extends Item>(
  items: readonly Item[],
  keeps: (item: Item, at: number) => item is Kept,
): readonly Kept[];
export function filtered<Item>(
  items: readonly Item[],
  keeps: (item: Item, at: number) => boolean,
): readonly Item[];
export function filtered<Item>(
  items: readonly Item[],
  keeps: (item: Item, at: number) => boolean,
): readonly Item[] {
  let kept: Item[] | undefined;
  for (let at = 0; at < items.length; at++) {
    if (!keeps(items[at]!, at)) kept ??= items.slice(0, at);
    else if (kept !== undefined) kept = pushed(kept, items[at]!);
  }
  return kept ?? items;
}
