/**
 * BesideItems: keeps the order between the items and the other jobs that one attempt submits for an ordered key.
 *
 * Intuition: items go through relays, one after another, and a job that joined the key at once would get ahead of them.
 * So such a job is held, and the relay of the item next to it has it join.
 *
 * Invariant: order.BI1. The jobs and items that an attempt submits for one ordered key take their places in the order of
 * the calls.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, draftOfState, JOB_KIND, queueOfLane } from "../job/codec.ts";
import { isItem } from "../job/collect/list.ts";
import type { JobChange, JobStep } from "../job/step.ts";
import { isChildId } from "../job/submitting/child_ids.ts";
import { RELAY_QUEUE, relayTaskOf, withNeighbours } from "../job/submitting/relay.ts";
import { ticketOf } from "./ids.ts";
import { draftOfNews } from "./outbox.ts";
import type { Place } from "./page.ts";
import { heldDraft, type IsOrdered, keyIdOf, takesPlace } from "./turns.ts";

/** When such jobs join by themselves, ms: their relay may have been cancelled, or run by a version before 0.10.0. */
const JOIN_ANYWAY_AFTER_MS = 300_000;

type NewActor = Omit<Draft, "shard">;

/** A job, or the relay of an item, that is to take a place in `key`. `at` is its index among the commit's inserts. */
interface Call {
  readonly at: number;
  readonly key: ActorId;
  readonly isItem: boolean;
}

/** (order.BI1) The new jobs must have their keys, and no places yet. */
export function holdBesideItems(
  step: JobStep,
  { context: { id: owner, nowMs, unique } }: JobChange,
  { isOrdered }: { readonly isOrdered: IsOrdered },
): JobStep {
  const drafts = step.carries?.inserts;
  if (!drafts?.some(({ index }) => queueOfLane(index.lane) === RELAY_QUEUE)) return step;
  // The relays need an outbox entry too.
  if (drafts.length + 2 > ATOMIC_INSERTS_MAX) return step;
  const calls = drafts.flatMap((draft, at) => callOf(draft, { at, isOrdered }) ?? []);
  const ticket = ticketOf(`${unique} beside`);
  const inserts = [...drafts];
  const news: { readonly key: ActorId; readonly join: readonly Place[] }[] = [];
  for (const key of new Set(calls.flatMap((call) => call.isItem ? call.key : []))) {
    const items = calls.filter((call) => call.key === key && call.isItem);
    const jobs = calls.filter((call) => call.key === key && !call.isItem);
    if (jobs.length === 0) continue;
    const placesBetween = (from: number, to = Infinity) =>
      jobs.filter(({ at }) => from < at && at < to).map((
        { at },
      ): Place => [drafts[at]!.id, ticket]);
    for (const { at } of jobs) inserts[at] = heldDraft(drafts[at]!, ticket);
    for (const [number, { at }] of items.entries()) {
      const relay = decodeJob(drafts[at] as Snapshot);
      const spec = withNeighbours(relay.spec, {
        before: number === 0 ? placesBetween(-1, at) : [],
        after: placesBetween(at, items[number + 1]?.at),
      });
      inserts[at] = draftOfState({ ...relay, spec }, drafts[at]!.id);
    }
    news.push({ key, join: placesBetween(-1) });
  }
  if (news.length === 0) return step;
  inserts.push(draftOfNews(news, { owner, ticket, nowMs, afterMs: JOIN_ANYWAY_AFTER_MS }));
  return { ...step, carries: { ...step.carries, inserts } };
}

/** Jobs with an id or a unique key of their own have relays that keep no order. */
function callOf(
  draft: NewActor,
  { at, isOrdered }: { readonly at: number; readonly isOrdered: IsOrdered },
): Call | undefined {
  if (draft.kind !== JOB_KIND || isChildId(draft.id)) return undefined;
  const own = decodeJob(draft as Snapshot).spec;
  const spec = relayTaskOf(own)?.spec ?? own;
  const isInLine = (spec === own || isItem(spec)) && takesPlace(spec) && isOrdered(spec.queue);
  return isInLine ? { at, key: keyIdOf(spec), isItem: spec !== own } : undefined;
}
