/**
 * ListWarnings: says that a command hits all items of a list, although it may be meant for one. Whoever submits an item
 * gets the id of its list, so the node can't tell which of the two is meant.
 * @module
 */
import { mayHaveMixedTags } from "../../actors/job/collect/mixed_options.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { BulkRequest, CommandOutcome } from "./requests.ts";

const APART = "To act on items separately, give them different values of collect.key";

/** Those of bulk actions. */
const LIST_WARNINGS = {
  byTag: "this includes lists whose items had different tags. A list has the tags of its first " +
    `item, and this applies to all its items. ${APART}`,
  byContent: "this includes lists of several items, and applies to all their items, also to " +
    `those that don't match the search. ${APART}`,
  byId: `this includes lists of several items, and applies to all their items. ${APART}`,
} as const;

/** Tells whether the text is a warning of this file. They show no data, so a key that may not read gets them too. */
export function isListWarning(text: string): boolean {
  return text.endsWith(APART);
}

/** For a command that names this job by its id. */
export function listWarningsOf({ collect }: JobSpec): string[] {
  if (!collect || collect.count < 2) return [];
  return [`the job is a list of ${collect.count} items, and this applies to all of them. ${APART}`];
}

/** The outcome of such a command, with its warning. */
export function withListWarning(outcome: CommandOutcome): CommandOutcome {
  if (!("record" in outcome)) return outcome;
  const warnings = [...outcome.warnings ?? [], ...listWarningsOf(outcome.record.job.spec)];
  return warnings.length === 0 ? outcome : { ...outcome, warnings };
}

/** For a job that takes a bulk command. Filters by what all items share, such as their queue, need none. */
export function bulkListWarningsOf(spec: JobSpec, { command, filter, ids }: BulkRequest): string[] {
  const changesItems = command !== "dismiss" && command !== "restore";
  if (!spec.collect || spec.collect.count < 2 || !changesItems) return [];
  if (filter.tag !== undefined && mayHaveMixedTags(spec)) return [LIST_WARNINGS.byTag];
  if ((filter.search ?? filter.where) !== undefined) return [LIST_WARNINGS.byContent];
  return ids === undefined ? [] : [LIST_WARNINGS.byId];
}
