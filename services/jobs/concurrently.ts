/**
 * Concurrently: many commands at once, enough to fill the store's commits.
 * @module
 */

/** Commands of one bulk request that wait for their commit. */
export const BULK_COMMANDS_IN_FLIGHT_MAX = 128;

/** Does `work` for each of `items`, a bounded number at a time; the results are in their order. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
  inFlightMax = BULK_COMMANDS_IN_FLIGHT_MAX,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const queue = items.entries();
  const lane = async () => {
    for (const [at, item] of queue) results[at] = await work(item);
  };
  const lanes = Math.min(inFlightMax, items.length);
  await Promise.all(Array.from({ length: lanes }, lane));
  return results;
}
