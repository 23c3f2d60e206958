/**
 * VisiblePage: a page of a list of which a caller sees a part.
 *
 * Intuition: the store finds things by the queues of the caller, and so hardly any but his own. Others come along where it
 * can't: flows that go on in another team's queue, more queues than one search takes, a store whose flows and schedules
 * are not found by queue yet. Then it is read on here: the caller gets what he sees, and a cursor behind what was read.
 *
 * Bounds: {@link READS_MAX} pages of the list, and {@link CHARS_MAX} of what was passed over.
 * @module
 */
import { LIST_STEP } from "../../limits.ts";

/** Pages that are read for one: 2,000 jobs of others. */
const READS_MAX = 40;
/** Characters of others' things that are read for one page. */
const CHARS_MAX = 16 * 1024 * 1024;

interface Page<Item> {
  readonly records: readonly Item[];
  readonly cursor: string | null;
}

interface PageQuery {
  readonly limit: number;
  readonly cursor?: string;
  readonly backwards?: boolean;
}

/** What of a list is the caller's. */
export interface FilteredList<Query, Item> {
  readonly read: (query: Query) => Promise<Page<Item>>;
  readonly isVisible: (item: Item) => boolean;
  /** Characters of an item, about; absent: few. */
  readonly size?: (item: Item) => number;
  /** For lists whose pages take long. */
  readonly readsMax?: number;
}

/** Up to `query.limit` items that the caller sees, in the list's order. */
export async function visiblePage<Query extends PageQuery, Item>(
  query: Query,
  { read, isVisible, size = () => 0, readsMax = READS_MAX }: FilteredList<Query, Item>,
): Promise<Page<Item>> {
  const records: Item[] = [];
  let asked = query;
  let passed = 0;
  let limit = LIST_STEP;
  for (let reads = 1;; reads++) {
    const room = query.limit - records.length;
    const page = await read({ ...asked, limit });
    const own = page.records.filter(isVisible);
    if (own.length > room) {
      // A cursor stands behind a whole page: one that holds no more than there is room for is read instead.
      limit = room;
      continue;
    }
    limit = LIST_STEP;
    passed += page.records.reduce((sum, item) => sum + (isVisible(item) ? 0 : size(item)), 0);
    if (query.backwards === true) records.unshift(...own);
    else records.push(...own);
    const { cursor } = page;
    const enough = records.length >= query.limit || reads >= readsMax || passed >= CHARS_MAX;
    if (cursor === null || enough) return { records, cursor };
    asked = { ...query, cursor };
  }
}
