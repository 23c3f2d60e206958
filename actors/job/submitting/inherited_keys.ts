/**
 * InheritedKeys: gives a job's new children and submitted jobs its concurrency key, as a stage of its decision.
 *
 * Intuition: it is decided when each is inserted, by the settings of its own queue. So it doesn't matter who ran the
 * handler, and a fan-out that is under way follows a change of the setting.
 *
 * Invariants: submit.IK1. A key that a handler has named or declined stays. submit.IK2. A child that has inherited its
 * key takes no place in that key's order, because whoever has the turn may be waiting for it. Nor does one that names a
 * key whose turn one of its callers has, nor the job of such a child's `onFailure`.
 * submit.IK3. A job's log says once that its new jobs wait behind a job that goes on.
 * submit.IK4. In a queue that was stored without `perKey.inherit`, new jobs get their key's limits and pause, but no place
 * in its order, and items get no key. 0.10.0 stored a chosen false so too, and these two could block a key or split a list.
 * Not here: when a submitted job takes its place (order.T7).
 * @module
 */
import type { Draft, Snapshot } from "../../../runtime/snapshot.ts";
import { takesPlaceAtOnce } from "../../order/turns.ts";
import { decodeJob, draftOfState, JOB_KIND } from "../codec.ts";
import { isItem } from "../collect/list.ts";
import type { JobSpec, JobTemplate } from "../spec.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { childrenOf } from "../waits/outbox.ts";
import { holdsKey } from "../waits/winding_down.ts";
import { orderedKeyOf, turnOf, uniqueTurnOf } from "./callers_turns.ts";
import { isChildId } from "./child_ids.ts";
import { relayJob, relayTaskOf } from "./relay.ts";

/** What the queues' settings say now. */
export interface KeyRules {
  /** The queue's `perKey.inherit`; undefined: it was stored without (submit.IK4). */
  inherits(queue: string): boolean | undefined;
  isOrdered(queue: string): boolean;
}

interface KeyTerms {
  readonly keyRules: KeyRules;
}

type NewActor = Omit<Draft, "shard">;

/** Gives the jobs that this commit creates the key that they inherit. */
export function passOnKey(step: JobStep, change: JobChange, terms: KeyTerms): JobStep {
  return step.carries?.inserts === undefined ? step : withKeys(step, change, terms);
}

/**
 * For a job that a handler submits through a client. It exists at once, so like a child it may be waited for, and takes
 * no place (submit.IK2). A list always has one, because other items may name its key.
 */
export function withParentKey(job: JobTemplate, key: string, rules: KeyRules): JobTemplate {
  const isForList = job.collect !== undefined;
  if (job.concurrencyKey !== null || !(rules.inherits(job.queue) ?? !isForList)) return job; // (submit.IK4)
  const heir = { ...job, concurrencyKey: key };
  if (!isForList) return { ...heir, keyOrigin: "caller" };
  return rules.isOrdered(job.queue) ? { ...heir, keyOrigin: "submitter" } : heir;
}

/** A job that creates others in one commit. */
interface Creator {
  readonly spec: JobSpec;
  readonly nowMs: number;
  /** The keys that wait for it after this commit: its own, and those of its callers. */
  readonly turns: readonly string[];
}

/** A new job with its key, and the rest of a sentence about it for its creator's log. */
interface Keyed {
  readonly spec: JobSpec;
  readonly warning?: string | undefined;
}

/** For a step with inserts. */
function withKeys(
  step: JobStep,
  { before: job, context: { id, nowMs } }: JobChange,
  terms: KeyTerms,
): JobStep {
  const { spec: parent, keyWarning, finishedAtMs, waits } = step.state;
  const { concurrencyKey, callersTurns = [] } = parent;
  if (concurrencyKey === null && !holdsKey(job)) return step;
  // What a job creates after its end are its undos, and its keys wait for those too.
  const keepsKeys = finishedAtMs === null || job.finishedAtMs !== null;
  const turns = [
    ...callersTurns,
    ...keepsKeys && job.turn !== undefined ? [turnOf(orderedKeyOf(parent))] : [],
    ...keepsKeys && parent.uniqueKey !== undefined ? [uniqueTurnOf(parent.uniqueKey)] : [],
  ];
  const detached = new Set(childrenOf(waits).filter((one) => one.detached).map((one) => one.id));
  let warning: string | undefined;
  const inserts = step.carries!.inserts!.map((draft) =>
    withSpec(draft, (spec) => {
      if (spec.submittedBy !== id) return spec;
      const isAwaited = isChildId(draft.id);
      // No caller waits for a detached child, so it keeps the order of any key that it names.
      const creator = { spec: parent, nowMs, turns: detached.has(draft.id) ? [] : turns };
      const keyed = keyedJob(spec, { creator, terms, isAwaited });
      warning ??= keyed.warning && `this job creates jobs of ${spec.name} ${keyed.warning}`;
      return isAwaited && creator.turns.length > 0
        ? { ...keyed.spec, callersTurns: turns }
        : keyed.spec;
    })
  );
  const keyed = { ...step, carries: { ...step.carries, inserts } };
  if (keyWarning !== undefined || warning === undefined) return keyed; // (submit.IK3)
  const line = `${new Date(nowMs).toISOString()} ${warning}`;
  return withState(keyed, { ...step.state, keyWarning: line });
}

function keyedJob(
  spec: JobSpec,
  { creator, terms: { keyRules: rules }, isAwaited }: {
    readonly creator: Creator;
    readonly terms: KeyTerms;
    readonly isAwaited: boolean;
  },
): Keyed {
  const { concurrencyKey: key, keyOrigin } = creator.spec;
  if (spec.keyOrigin === "declined") return { spec }; // (submit.IK1)
  if (spec.concurrencyKey !== null) {
    const isPassedOn = keyOrigin === "caller" && turnOf(spec) === turnOf(creator.spec);
    const isInTurn = isAwaited && (isPassedOn || creator.turns.includes(turnOf(spec)));
    return { spec: isInTurn ? { ...spec, keyOrigin: "caller" } : spec }; // (submit.IK2)
  }
  if (key === null) return { spec };
  const inherits = rules.inherits(spec.queue);
  if (!(inherits ?? !isItem(spec))) return { spec }; // (submit.IK4)
  const heir = { ...spec, concurrencyKey: key };
  // (submit.IK2, submit.IK4)
  const followsChild = spec.failedHandlers && creator.turns.includes(turnOf(heir));
  if (isAwaited || followsChild || !inherits) return { spec: { ...heir, keyOrigin: "caller" } };
  if (!rules.isOrdered(heir.queue)) return { spec: heir };
  const withPlace = { ...heir, keyOrigin: "submitter" } as const;
  return { spec: withPlace, warning: whyHeldUp(withPlace, creator) };
}

/** For a submitted job that takes a place with its inherited key; undefined: no unfinished creator is ahead of it. */
function whyHeldUp(spec: JobSpec, { turns, nowMs }: Creator): string | undefined {
  if (!turns.includes(turnOf(spec)) || !takesPlaceAtOnce(spec, nowMs)) return undefined;
  return `that inherit its ordered key "${spec.concurrencyKey}" in the queue ${spec.queue}, so ` +
    "they can't start before the job that has the key's turn has ended, with all its waits and " +
    "rounds. If they need no order, submit them with inheritKey: false (Python: " +
    "concurrency_key=orrery.NO_KEY, Go: NoConcurrencyKey), or start them as detached children, " +
    "which keep the key and its limits. If you mean it, name the key in the call";
}

/** The draft with a changed spec: its own, or for a relay, that of the job which it is to make. */
function withSpec(draft: NewActor, change: (spec: JobSpec) => JobSpec): NewActor {
  if (draft.kind !== JOB_KIND) return draft;
  const job = decodeJob(draft as Snapshot);
  const task = relayTaskOf(job.spec);
  const before = task?.spec ?? job.spec;
  const after = change(before);
  if (after === before) return draft;
  const spec = task ? relayJob(after, { id: task.id, gate: task.gate, nowMs: task.atMs }) : after;
  return draftOfState({ ...job, spec }, draft.id);
}
