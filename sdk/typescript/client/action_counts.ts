/**
 * ActionCounts: adds up the answers of a command on many jobs.
 * @module
 */
import type {
  ActionPreview,
  JobActionAnswer,
  PurgedDescendants,
  RefusalGroup,
} from "./api_types.ts";

const EXAMPLES_MAX = 5;
/** The counts that answers have only if they aren't 0. */
const OPTIONAL_COUNTS = [
  "spared",
  "alreadyRerun",
  "withoutStep",
  "outsidePeriod",
  "withoutFailedItems",
  "handled",
  "flowJobs",
] as const;

/** The lists that answers have only if they aren't empty. Several answers may have the same entry. */
const TEXT_LISTS = ["warnings", "starts", "cancels"] as const;

/** What became of a command on many jobs. */
export interface ActionCounts extends
  Pick<
    JobActionAnswer,
    | "refusals"
    | "undos"
    | typeof TEXT_LISTS[number]
    | "preview"
    | "descendants"
    | typeof OPTIONAL_COUNTS[number]
  > {
  readonly matched: number;
  readonly done: number;
  readonly refused: number;
}

export const NO_COUNTS: ActionCounts = { matched: 0, done: 0, refused: 0 };

export function sumOf(earlier: ActionCounts, next: ActionCounts): ActionCounts {
  const refusals = refusalsOf([...earlier.refusals ?? [], ...next.refusals ?? []]);
  const lists = TEXT_LISTS.map((name) =>
    [name, [...new Set([...earlier[name] ?? [], ...next[name] ?? []])]] as const
  );
  const undos = merged(earlier.undos, next.undos, undoKeyOf);
  const optional = OPTIONAL_COUNTS.map((name) => [name, (earlier[name] ?? 0) + (next[name] ?? 0)]);
  return {
    matched: earlier.matched + next.matched,
    done: earlier.done + next.done,
    refused: earlier.refused + next.refused,
    ...(refusals.length > 0 && { refusals }),
    ...(undos.length > 0 && { undos }),
    ...Object.fromEntries(lists.filter(([, list]) => list.length > 0)),
    ...Object.fromEntries(optional.filter(([, count]) => count !== 0)),
    ...(next.preview && { preview: previewOf(earlier.preview, next.preview) }),
    ...(next.descendants && { descendants: descendantsOf(earlier.descendants, next.descendants) }),
  };
}

function undoKeyOf({ name, step }: ActionPreview["undos"][number]): string {
  return `${name} ${step}`;
}

function refusalsOf(groups: readonly RefusalGroup[]): RefusalGroup[] {
  return merged([], groups, ({ reason }) => reason).map((sum) => {
    const ids = groups.flatMap(({ reason, ids = [] }) => reason === sum.reason ? ids : []);
    return ids.length === 0 ? sum : { ...sum, ids };
  });
}

function descendantsOf(
  earlier: PurgedDescendants | undefined,
  next: PurgedDescendants,
): PurgedDescendants {
  return {
    total: (earlier?.total ?? 0) + next.total,
    refused: (earlier?.refused ?? 0) + next.refused,
    unfinished: [...earlier?.unfinished ?? [], ...next.unfinished],
  };
}

function previewOf(earlier: ActionPreview | undefined, next: ActionPreview): ActionPreview {
  return {
    total: (earlier?.total ?? 0) + next.total,
    states: merged(earlier?.states, next.states, ({ state }) => state),
    examples: [...earlier?.examples ?? [], ...next.examples].slice(0, EXAMPLES_MAX),
    children: (earlier?.children ?? 0) + next.children,
    parents: [
      ...new Map([...earlier?.parents ?? [], ...next.parents].map((one) => [one.id, one])).values(),
    ],
    undos: merged(earlier?.undos, next.undos, undoKeyOf),
    ...(next.rerun && {
      rerun: merged(earlier?.rerun, next.rerun, ({ effect, name }) => `${effect} ${name}`),
    }),
  };
}

/** Adds up the groups with the same key; the largest first. */
export function merged<Group extends { readonly count: number }>(
  earlier: readonly Group[] | undefined,
  next: readonly Group[] | undefined,
  keyOf: (group: Group) => string,
): Group[] {
  const groups = new Map<string, Group>();
  for (const group of [...earlier ?? [], ...next ?? []]) {
    const known = groups.get(keyOf(group));
    groups.set(keyOf(group), known ? { ...known, count: known.count + group.count } : group);
  }
  return [...groups.values()].sort((one, other) => other.count - one.count);
}
