/**
 * BesideRelays: keeps the order of what one attempt submits for an ordered key, if some of it goes through relays: items,
 * and jobs with an id or a unique key.
 *
 * Intuition: those relays run one after another, and a job that joined the key at once would get ahead of them. So such a
 * job is held, and the relay next to it has it join.
 *
 * Invariant: order.BI1. The jobs and items that an attempt submits for one ordered key take their places in the order of
 * the calls. If its job continues as new, the next round may get ahead of the relays, and the job's log says so.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, draftOfState, JOB_KIND, queueOfLane } from "../job/codec.ts";
import { isItem } from "../job/collect/list.ts";
import { type JobChange, type JobStep, withState } from "../job/step.ts";
import { isChildId } from "../job/submitting/child_ids.ts";
import { inLine, RELAY_QUEUE, relayTaskOf } from "../job/submitting/relay.ts";
import { ticketOf } from "./ids.ts";
import { draftOfNews } from "./outbox.ts";
import type { Place } from "./page.ts";
import { heldDraft, type IsOrdered, keyIdOf, takesPlace } from "./turns.ts";

/** When such jobs join by themselves, ms: their relay may have been cancelled, or run by a version before 0.10.0. */
const JOIN_ANYWAY_AFTER_MS = 300_000;

const ROUNDS_WARNING =
  "this job continues as new, and submits plain jobs for an ordered key beside " +
  "items or jobs with an id or unique. Those take their places later, so the key's jobs may not " +
  "run in the order of the calls. For strict order, submit only one of the two kinds for that key";

type NewActor = Omit<Draft, "shard">;

/** A job, or a relay with something, that is to take a place in `key`. `at` is its index among the commit's inserts. */
interface Call {
  readonly at: number;
  readonly key: ActorId;
  readonly kind: "job" | "item" | "other-relay";
}

/** (order.BI1) The new jobs must have their keys, and no places yet. */
export function holdBesideRelays(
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
  let { state } = step;
  for (const key of new Set(calls.flatMap((call) => call.kind === "job" ? [] : call.key))) {
    const relays = calls.filter((call) => call.key === key && call.kind !== "job");
    const others = calls.filter((call) => call.key === key && call.kind === "job");
    const continues = state.finishedAtMs === null;
    if (!continues && relays.length + others.length === 1) continue;
    if (continues && others.length > 0 && state.keyWarning === undefined) {
      state = { ...state, keyWarning: `${new Date(nowMs).toISOString()} ${ROUNDS_WARNING}` };
    }
    // A job that isn't held stays ahead of the next round's jobs (order.T4).
    const jobs = continues && !relays.some(({ kind }) => kind === "item") ? [] : others;
    const placesBetween = (from: number, to = Infinity) =>
      jobs.filter(({ at }) => from < at && at < to).map((
        { at },
      ): Place => [drafts[at]!.id, ticket]);
    for (const { at } of jobs) inserts[at] = heldDraft(drafts[at]!, ticket);
    for (const [number, { at }] of relays.entries()) {
      const relay = decodeJob(drafts[at] as Snapshot);
      const spec = inLine(relay.spec, {
        before: number === 0 ? placesBetween(-1, at) : [],
        after: placesBetween(at, relays[number + 1]?.at),
      });
      inserts[at] = draftOfState({ ...relay, spec }, drafts[at]!.id);
    }
    if (jobs.length > 0) news.push({ key, join: placesBetween(-1) });
  }
  if (news.length > 0) {
    inserts.push(draftOfNews(news, { owner, ticket, nowMs, afterMs: JOIN_ANYWAY_AFTER_MS }));
  }
  return withState({ ...step, carries: { ...step.carries, inserts } }, state);
}

function callOf(
  draft: NewActor,
  { at, isOrdered }: { readonly at: number; readonly isOrdered: IsOrdered },
): Call | undefined {
  if (draft.kind !== JOB_KIND || isChildId(draft.id)) return undefined;
  const own = decodeJob(draft as Snapshot).spec;
  const spec = relayTaskOf(own)?.spec ?? own;
  if (!takesPlace(spec) || !isOrdered(spec.queue)) return undefined;
  const kind = spec === own ? "job" : isItem(spec) ? "item" : "other-relay";
  return { at, key: keyIdOf(spec), kind };
}
