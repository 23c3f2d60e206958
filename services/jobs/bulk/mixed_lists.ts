/**
 * MixedLists: the lists that a search in payloads finds by only some of their items.
 *
 * Invariants: services.BK2. A command by a search leaves a list alone that it finds with an item that doesn't match,
 * unless the request has the list's id. services.BK3. Nor does such a command, or one with `asOf`, hit an item that has
 * joined the list since that was read.
 * @module
 */
import { hasList, isOpen } from "../../../actors/job/collect/list.ts";
import type { IfItems } from "../../../actors/job/messages.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { parseExact } from "../../../runtime/json/numbers.ts";
import { textTest } from "../find/text.ts";
import { meetsAll } from "../find/where.ts";
import type { BulkRequest, Unmet } from "../requests.ts";

const HITS_OTHERS = "its list also has items that don't match the search. To act on all of them, " +
  "name the job by its id. To keep items apart, give them different values of collect.key";

/** For a job of the request's filter; undefined: it is no such list (services.BK2). */
export function refusalOfMixedList(
  id: string,
  job: JobState,
  { command, ids, filter: { search, where } }: BulkRequest,
): Unmet | undefined {
  const { spec, state } = job;
  if (ids !== undefined || (search ?? where) === undefined) return undefined;
  if (command === "dismiss" || command === "restore") return undefined;
  if (!spec.collect || spec.collect.count < 2 || !hasList(spec)) return undefined;
  const hasText = search === undefined ? undefined : textTest(search);
  // A path begins with the item's place in the list.
  const conditions = where?.map((one) => ({ ...one, path: one.path.with(0, null) }));
  const allMatch = (parseExact(spec.payload) as unknown[]).every((item) => {
    const payload = JSON.stringify([item]);
    return (hasText?.(id, { ...job, spec: { ...spec, payload } }) ?? true) &&
      (conditions === undefined || meetsAll(payload, conditions));
  });
  return allMatch ? undefined : { kind: "refused", state, why: HITS_OTHERS };
}

/** The condition of the request's command on the job, as that was read (services.BK3). */
export function ifItemsOf({ spec }: JobState, { ids, filter, asOfMs }: BulkRequest): IfItems {
  const dependsOnItems = ids === undefined &&
    (filter.search ?? filter.where ?? asOfMs) !== undefined;
  return dependsOnItems && isOpen(spec) ? { ifItems: spec.collect.count } : {};
}
