/**
 * MapSome: makes a request for each item, a few at a time.
 * @module
 */

const REQUESTS_AT_ONCE = 16;

export async function mapSome<Item, Result>(
  items: readonly Item[],
  map: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += REQUESTS_AT_ONCE) {
    results.push(...await Promise.all(items.slice(at, at + REQUESTS_AT_ONCE).map(map)));
  }
  return results;
}
