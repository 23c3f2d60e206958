/**
 * ListWarnings: says that a command hits all items of a list, although it may be meant for one, or that it misses some. Whoever submits an item
 * gets the id of its list, so the node can't tell which of the two is meant.
 * @module
 */
import { label, queueOfTally } from "../../actors/job/codec.ts";
import { MANY_TAGS } from "../../actors/job/collect/later_tags.ts";
import { mayHaveMixedTags } from "../../actors/job/collect/mixed_options.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { findJobs } from "./find/find_jobs.ts";
import type { BulkRequest, CommandOutcome } from "./requests.ts";

const APART = "To act on items separately, give them different values of collect.key";

/** Those of bulk actions. */
const LIST_WARNINGS = {
  byTag: "this includes lists whose items had different tags. A list has the tags of its first " +
    `item, and this applies to all its items. ${APART}`,
  byContent: "this includes lists of several items, and applies to all their items, also to " +
    `those that don't match the search. ${APART}`,
  byId: `this includes lists of several items, and applies to all their items. ${APART}`,
  laterTag: "this leaves out lists in which only a later item has this tag, because a list has " +
    `the tags of its first item. Find them by a search in their payloads. ${APART}`,
  manyTags: "this may leave out items with this tag, because some lists have items with many " +
    `different tags, and a list has only the tags of its first item. ${APART}`,
} as const;

/** How many lists are looked at, to find one that a bulk action leaves out. */
const MISSED_LISTS_MAX = 100;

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
  if (!spec.collect || spec.collect.count < 2 || !changesItems(command)) return [];
  if (filter.tag !== undefined && mayHaveMixedTags(spec)) return [LIST_WARNINGS.byTag];
  if ((filter.search ?? filter.where) !== undefined) return [LIST_WARNINGS.byContent];
  return ids === undefined ? [] : [LIST_WARNINGS.byId];
}

/** For a bulk command by a tag that later items of lists have. Only its first call asks. Rejects with `Fault`. */
export async function missedItemWarningsOf(
  system: Parameters<typeof findJobs>[0],
  { command, filter: { tag, ...filter }, ids, cursor, onBehalfOf }: BulkRequest,
): Promise<string[]> {
  if (tag === undefined || (ids ?? cursor) !== undefined || !changesItems(command)) return [];
  const within = onBehalfOf?.namespaces;
  const hasList = async (laterTag: string) => {
    const { snapshots } = await findJobs(system, {
      filter: { ...filter, laterTag },
      ...(within && { within }),
      order: "newest",
      limit: MISSED_LISTS_MAX,
      indexOnly: true,
    });
    return snapshots.some(({ index: { labels, tally } }) =>
      !labels.includes(label.tag(tag)) && covers(within ?? null, queueOfTally(tally) ?? "")
    );
  };
  if (await hasList(tag)) return [LIST_WARNINGS.laterTag];
  return await hasList(MANY_TAGS) ? [LIST_WARNINGS.manyTags] : [];
}

function changesItems(command: BulkRequest["command"]): boolean {
  return command !== "dismiss" && command !== "restore";
}
