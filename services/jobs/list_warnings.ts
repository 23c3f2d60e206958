/**
 * ListWarnings: says that a bulk action by a search in payloads takes whole lists. A list matches if one of its items does.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import type { BulkRequest } from "./requests.ts";

/** It shows no data, so a key that may not read gets it too. */
export const WHOLE_LISTS =
  "this includes lists of several items, and applies to all their items, " +
  "also to those that don't match the search. To act on items separately, give them different " +
  "values of collect.key";

/** For a job that takes a bulk command. */
export function bulkListWarningsOf(spec: JobSpec, { command, filter }: BulkRequest): string[] {
  if (!spec.collect || spec.collect.count < 2) return [];
  const changesItems = command !== "dismiss" && command !== "restore";
  return changesItems && (filter.search ?? filter.where) !== undefined ? [WHOLE_LISTS] : [];
}
