/**
 * WaitingFor: finds and counts jobs by what they wait for, which is a term of `actors/job/stored/wait_labels.ts`.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import {
  LABEL_WAITS,
  LABEL_WAITS_FOR_MORE,
  namedLabelsOf,
  TERM_KINDS,
  WAIT_LABELS,
  waitLabel,
} from "../../../actors/job/stored/wait_labels.ts";
import type { Indexing, Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

export { NAMED_LABELS_MAX, TERM_KINDS } from "../../../actors/job/stored/wait_labels.ts";

/** The filter for jobs that don't wait. They have no label for that. */
export const NOTHING = "nothing";

/** Names of one kind that the store is asked to count. */
export const NAMES_COUNTED_MAX = 1_000;

type Counter = Pick<ActorSystem, "labelCounts">;

/** A job that waits for `term` has one of these labels. If there are two, {@link waitsFor} needs whole jobs. */
export async function labelsFor(system: Counter, term = NOTHING): Promise<readonly string[]> {
  if (term === NOTHING) return [];
  const more = { kind: JOB_KIND, prefix: LABEL_WAITS_FOR_MORE, limit: 1 } as const;
  const mayLackLabel = term.includes(":") && (await system.labelCounts(more)).size > 0;
  return mayLackLabel ? [waitLabel(term), LABEL_WAITS_FOR_MORE] : [waitLabel(term)];
}

/** Tells whether a stored job waits for `term`. */
export function waitsFor(snapshot: Snapshot, term: string): boolean {
  const { labels } = snapshot.index;
  if (term === NOTHING) return !labels.includes(LABEL_WAITS);
  const wanted = waitLabel(term);
  return labels.includes(wanted) ||
    labels.includes(LABEL_WAITS_FOR_MORE) && namedLabelsOf(decodeJob(snapshot)).includes(wanted);
}

/** The kinds and names that a job's index entry has. */
export function termsIn({ labels }: Indexing): readonly string[] {
  return labels.filter((one) =>
    one.startsWith(WAIT_LABELS) && one !== LABEL_WAITS && one !== LABEL_WAITS_FOR_MORE
  ).map(termOf);
}

/** How many of all jobs wait for each kind and name. No job is read. */
export async function countTerms(system: Counter): Promise<Map<string, number>> {
  const terms = new Map<string, number>();
  for (const kind of TERM_KINDS) {
    // The kind's own label sorts before those with a name.
    const query = { prefix: `${WAIT_LABELS}${kind}`, limit: 1 + NAMES_COUNTED_MAX } as const;
    for (const [label, count] of await system.labelCounts({ kind: JOB_KIND, ...query })) {
      terms.set(termOf(label), count);
    }
  }
  return terms;
}

function termOf(label: string): string {
  return label.slice(WAIT_LABELS.length);
}
