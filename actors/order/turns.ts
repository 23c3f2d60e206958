/**
 * Turns: the job's side of ordered keys, as stages of a job's decision, and a wrapper for other actors that create jobs.
 *
 *     no ticket ──joins──▶ held ──called by its key──▶ has the turn ──ends, or moves to another key──▶ no ticket
 *
 * Intuition: a held job is not in the due index, so a backlog costs nothing and delays no other key. A job joins when
 * it is submitted (services/jobs/submit/ordered_submissions.ts), created by another actor, retried by hand, moved, or
 * released by its upfront flow.
 * One that has not joined, because it is older than the setting or has only now become due, does so instead of starting.
 *
 * Invariants: order.T1. A held job doesn't start. order.T2. A job keeps its turn until it moves, or has ended and wound down
 * (waits.WD1), through retries and lost attempts. order.T3. Joining and leaving are committed with the job's change (outbox.OB1), and a
 * ticket that a job has given up never returns. order.T4. The jobs that one actor creates join in the order of their
 * creation, also across its commits: each entry is told after the one before. order.T5. A job leaves without an entry only
 * while its key still repeats its call: the last call, whose answer the key stores, ends that time.
 * order.T6. A job that waits for its parents has no place, because they may need its key; only one that has begun keeps
 * its turn. The jobs that a flow releases together join in the flow's order. order.T7. A job that has inherited its key
 * has no place before it is due, because nobody has asked for the key to wait. It lines up in a waiting room
 * (waiting_room.ts). Its deadline actor tells it that time, since nothing else may look at it while its key is paused or its queue is full.
 * order.T8. A job that is called before the
 * one that it follows under its unique key takes the last place, because neither could finish. order.T9. A list that has
 * inherited its key takes its place at once, because its items keep the order of their calls. But it is due as soon as a
 * job waits for it. order.T10. A job that ends without a place takes one for its undos. order.T11. A job that is older than
 * the setting has a ticket that follows from it and its key, so a node can give it a place without asking it
 * (node/older_jobs.ts). order.T12. A job that is replaced takes the place of the submission that replaces it: the last one,
 * or the one that its relay has reserved (heir_driver.ts). Otherwise that submission would overtake earlier ones. If
 * there are none, it keeps its place, or steady replacements would never let it start.
 * @module
 */
import { isBlockedBy } from "../job/blockers.ts";
import type { Behaviour, ReducerContext, Step } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import { type Draft, hasKey, type Snapshot } from "../../runtime/snapshot.ts";
import { draftOfMoment } from "../deadline/behaviour.ts";
import { decodeJob, encodeJob, JOB_KIND, newJob, queueOfLane } from "../job/codec.ts";
import { dueWithin } from "../job/commands/commands.ts";
import { withBody } from "../job/commands/respec.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import type { JobSpec } from "../job/spec.ts";
import { isWaiting } from "../job/start.ts";
import type { JobState } from "../job/state.ts";
import {
  DONE,
  type JobChange,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withInserts,
  withLogLine,
  withState,
} from "../job/step.ts";
import {
  callersOrderedKeys,
  orderedKeyOf,
  turnOf,
  uniqueKeyOf,
} from "../job/submitting/callers_turns.ts";
import { outOfCallersTurn, withRetaken } from "../job/submitting/retried_undo.ts";
import { RELAY_QUEUE, relayTaskOf } from "../job/submitting/relay.ts";
import { isUndoing } from "../job/waits/state.ts";
import { isWindingDown } from "../job/waits/winding_down.ts";
import { entryId, leavingTicket, orderedKeyId, ticketOf, ticketOfNewJobs } from "./ids.ts";
import { type AddressedNews, draftOfNews } from "./outbox.ts";
import type { Place } from "./page.ts";
import { type Seat, seatOf } from "./waiting_room.ts";

/** How long after taking its turn a job can leave without an outbox entry, ms. */
export const WATCHED_MS = 1_000;
/** When the entry of a job's end wakes, ms. Usually the key has been told directly by then (order_driver.ts). */
const LEAVE_ANYWAY_AFTER_MS = 1_000;
/** When jobs join by themselves whose sender or flow was to tell their key, ms. It has usually tried again by then. */
export const JOIN_ANYWAY_AFTER_MS = 30_000;

const AWAITS_OTHER_KEY: JobReply = { kind: "done", awaitsOtherKey: true };

/** Tells whether a queue keeps its keys in order now. */
export type IsOrdered = (queue: string) => boolean;

/** The state of an actor that creates jobs. */
export interface CreatesJobs {
  /** The ticket with which its latest jobs have joined their keys; absent: none has. */
  readonly lastJoin?: string;
}

export interface TurnTerms {
  readonly isOrdered: IsOrdered;
}

/** The id of the ordered key of a job that has a concurrency key. */
export function keyIdOf(spec: JobSpec): ActorId {
  const { queue, concurrencyKey } = orderedKeyOf(spec);
  return orderedKeyId(queue, concurrencyKey ?? "");
}

/** The turns that a retried undo has beside its place (../job/submitting/retried_undo.ts). */
export function retakenTurnsOf(
  spec: JobSpec,
): { readonly key: ActorId; readonly ticket: string }[] {
  return callersOrderedKeys(spec).flatMap(({ queue, concurrencyKey }, at) => {
    const ticket = spec.retakenTickets?.[at];
    return ticket ? { key: orderedKeyId(queue, concurrencyKey!), ticket } : [];
  });
}

/** Tells whether such a job takes a place if its queue is ordered (submit.IK2). */
export function takesPlace({ concurrencyKey, keyOrigin, retakesTurn }: JobSpec): boolean {
  return retakesTurn ?? (concurrencyKey !== null && keyOrigin !== "caller");
}

/** Tells whether such a job, or the list that such an item begins, takes that place when it is created at `nowMs`. */
export function takesPlaceAtOnce(spec: JobSpec, nowMs: number): boolean {
  return takesPlace(spec) && !isTooEarlyForPlace(newJob(spec, nowMs), nowMs);
}

/** Tells whether the job has inherited its key, and is scheduled for its first start (order.T7). */
export function joinsWhenDue(job: JobState): boolean {
  return isWaitingHeir(job) && !job.spec.collect;
}

/** Tells whether it is such a list instead (order.T9). */
function yieldsToFollowers(job: JobState): boolean {
  return isWaitingHeir(job) && Boolean(job.spec.collect);
}

function isWaitingHeir({ spec, state, startedAtMs }: JobState): boolean {
  return spec.keyOrigin === "submitter" && state === "scheduled" && startedAtMs === null;
}

/** Tells whether such a job is not due yet, and so has no place. It counts as due as soon as it may be woken for its start. */
export function isTooEarlyForPlace(job: JobState, nowMs: number): boolean {
  return joinsWhenDue(job) && job.runAtMs > nowMs + ARM_AHEAD_MS;
}

/** Undefined: the job is none that would have lined up in a waiting room. */
function seatOfJob(id: ActorId, job: JobState): Seat | undefined {
  const isWaiting = job.turn === undefined && joinsWhenDue(job);
  return isWaiting ? seatOf(id, keyIdOf(job.spec), job.runAtMs) : undefined;
}

/** (order.T6) */
function mayHavePlace(job: JobState): boolean {
  if (job.finishedAtMs !== null) return job.turn !== undefined && isWindingDown(job);
  const keepsTurn = job.startedAtMs !== null && job.turn?.isHeld === false;
  return keepsTurn || !isBlockedBy(job, "parents") && !isBlockedBy(job, "schedule");
}

/** For a job of an ordered queue: tells whether it should have got a place when it was created, and didn't (order.T11). */
export function isOlderThanOrder(job: JobState): boolean {
  if (job.turn !== undefined) return job.turn.ticket === ticketOfOlderJob(job);
  return takesPlace(job.spec) && mayHavePlace(job) && !joinsWhenDue(job);
}

export function ticketOfOlderJob({ spec, createdAtMs }: JobState): string {
  return ticketOf(`${keyIdOf(spec)} ${createdAtMs}`);
}

/** `your-turn`: the key calls a place. Refused if the job no longer has that ticket. */
export function takeTurn(
  called: JobState,
  { ticket, callsAgain, isAwaited }: Extract<JobMessage, { readonly kind: "your-turn" }>,
  { id, nowMs }: ReducerContext,
): JobStep {
  if (called.spec.retakenTickets?.includes(ticket)) {
    return unchanged(called, called.turn?.isHeld ? AWAITS_OTHER_KEY : DONE);
  }
  // Its room can be faster than its deadline.
  const isFromRoom = seatOfJob(id, called)?.ticket === ticket && mayHavePlace(called) &&
    !isTooEarlyForPlace(called, nowMs);
  const isOlder = called.turn === undefined && isOlderThanOrder(called) &&
    ticketOfOlderJob(called) === ticket;
  const job = isFromRoom || isOlder ? { ...called, turn: { ticket, isHeld: true } } : called;
  if (job.turn?.ticket !== ticket) return refused(job, "it no longer has that place");
  const turn = { ticket, isHeld: false };
  if (job.finishedAtMs !== null) {
    // It is winding down, so this is no event. Its key hears from an entry when it leaves.
    const isKnown = !job.turn.isHeld && job.turn.watchedToMs === undefined;
    return unchanged(isKnown ? job : { ...job, turn });
  }
  const yields = yieldsToFollowers(job);
  if (yields && isAwaited) { // (order.T9)
    return transitionTo(job, { ...dueWithin(job, { nowMs, atMs: 0 }), turn }, { nowMs });
  }
  const reply: JobReply = isBlockedBy(job, "unique-key")
    ? { kind: "done", isFollower: true }
    : yields
    ? { kind: "done", yields }
    : DONE;
  if (!job.turn.isHeld) {
    // (order.T5)
    return callsAgain || nowMs >= (job.turn.watchedToMs ?? -Infinity)
      ? unchanged(job, reply)
      : transitionTo(job, { turn }, { nowMs, reply });
  }
  const state = job.runAtMs <= nowMs && job.state !== "running" ? "pending" : job.state;
  const watched = callsAgain && { watchedToMs: nowMs + WATCHED_MS };
  return transitionTo(job, { state, turn: { ...turn, ...watched } }, { nowMs, reply });
}

/**
 * `go-ahead`: from now on the job takes no place, like a child with the key of its caller. One that has ended, or
 * retakes a caller's key, only takes its turn.
 */
export function goAhead(
  job: JobState,
  { ticket }: Extract<JobMessage, { readonly kind: "go-ahead" }>,
  { nowMs }: ReducerContext,
): JobStep {
  if (job.turn?.ticket !== ticket || !job.turn.isHeld) return refused(job, "it no longer waits");
  const callersTurns = [...job.spec.callersTurns ?? [], turnOf(job.spec)];
  const spec = { ...job.spec, keyOrigin: "caller", callersTurns } as const;
  const turn = { ticket, isHeld: false };
  return withLogLine(
    job.finishedAtMs !== null
      ? unchanged({ ...job, turn })
      : job.spec.retakesTurn
      ? transitionTo(job, { turn }, { nowMs })
      : withBody(transitionTo({ ...job, spec }, {}, { nowMs })),
    `${new Date(nowMs).toISOString()} this job goes ahead of the others of its key ` +
      `"${orderedKeyOf(job.spec).concurrencyKey}", because the first of them waits for it`,
  );
}

/**
 * Tells whether the job's key would find out by itself, within seconds, that it has left. A time before its turn began
 * comes from a clock that was set back, and says nothing of that.
 */
export function isWatched({ turn }: Pick<JobState, "turn">, nowMs: number): boolean {
  const leftMs = (turn?.watchedToMs ?? -Infinity) - nowMs;
  return leftMs > 0 && leftMs <= WATCHED_MS;
}

/** The draft of a job, held with this ticket. */
export function heldDraft(draft: Omit<Draft, "shard">, ticket: string): Omit<Draft, "shard"> {
  const job = decodeJob(draft as Snapshot);
  return { ...draft, ...encodeJob({ ...job, turn: { ticket, isHeld: true } }) };
}

/** The answer to a message that comes out of the job's turn; undefined: the job may receive it. */
export function awaitTurn(
  job: JobState,
  message: JobMessage,
  context: ReducerContext,
  terms: TurnTerms,
): JobStep | undefined {
  const isKeyedStart = message.kind === "start" && orderedKeyOf(job.spec).concurrencyKey !== null;
  if (isKeyedStart && isWaiting(job.state)) {
    if (job.turn?.isHeld) return refused(job, "it waits for its turn"); // (order.T1)
    if (lacksPlace(job, terms)) {
      if (isTooEarlyForPlace(job, context.nowMs)) return refused(job, "it is not due yet");
      const step = { state: job, reply: DONE, effects: [] };
      return moved(step, { job, joins: true, isOlder: isOlderThanOrder(job), context });
    }
  }
  if (message.kind !== "your-turn" || job.turn === undefined) return undefined;
  // Version 0.7.0 gave places to jobs that wait for their parents, and versions up to 0.10.0 to early ones.
  if (!mayHavePlace(job) || isTooEarlyForPlace(job, context.nowMs)) {
    const left = moved(refused(job, "it can't have a place yet"), { job, joins: false, context });
    return withMoment(left, context);
  }
  const isFollower = job.finishedAtMs === null && isBlockedBy(job, "unique-key");
  if (message.isTooSoon && message.ticket === job.turn.ticket && isFollower) { // (order.T8)
    return moved(refused(job, "it follows a later job"), { job, joins: true, context });
  }
  return undefined;
}

/** Lets a job that has ended, moved, come back or got another time leave or join its ordered key (order.T3). */
export function joinOrLeaveKey(asked: JobStep, change: JobChange, terms: TurnTerms): JobStep {
  const step = withPlace(asked, change, terms);
  const { retakesTurn, retakenTickets } = change.before.spec;
  if (!retakesTurn && !retakenTickets) return step;
  const isOver = step.state.finishedAtMs !== null && !isWindingDown(step.state);
  return isOver ? leavingRetakenTurns(step, change) : joiningNextKey(step, change, terms);
}

/** A retried undo that has got the turn of a caller's key keeps it, and joins the next key that it needs. */
function joiningNextKey(step: JobStep, { context }: JobChange, terms: TurnTerms): JobStep {
  const { turn, ...job } = step.state;
  if (!job.spec.retakesTurn || turn?.isHeld !== false || job.state === "running") return step;
  const tickets = [...job.spec.retakenTickets ?? [], turn.ticket];
  const next = { ...job, spec: withRetaken(job.spec, tickets, terms.isOrdered) };
  if (!needsTurn(next, terms)) return step;
  const joined = moved(withBody(withState(step, next)), { job: next, joins: true, context });
  return step.reply === DONE ? { ...joined, reply: AWAITS_OTHER_KEY } : joined;
}

function leavingRetakenTurns(step: JobStep, { before, context }: JobChange): JobStep {
  if (before.spec.retakenTickets === undefined) return step;
  const { id: owner, nowMs } = context;
  const { retakesTurn: _, retakenTickets: __, ...spec } = step.state.spec;
  const entries = retakenTurnsOf(before.spec).map(({ key, ticket }) => {
    const entry = { owner, nowMs, ticket: leavingTicket(owner, ticket) };
    return draftOfNews([{ key, leave: [owner, ticket] }], entry);
  });
  return withInserts(withBody(withState(step, { ...step.state, spec })), entries);
}

function withPlace(asked: JobStep, change: JobChange, terms: TurnTerms): JobStep {
  const { before: job, message, context } = change;
  const step = leavingRoom(outOfCallersTurn(asked, change, terms.isOrdered), change, terms);
  const after = step.state;
  const isOver = !mayHavePlace(after) ||
    message.kind === "go-ahead" && after.finishedAtMs === null && !after.spec.retakesTurn ||
    isTooEarlyForPlace(after, context.nowMs);
  const from = orderedKeyOf(job.spec);
  const to = orderedKeyOf(after.spec);
  const reserved = message.kind === "supersede" ? message.ticket : undefined;
  const isReplaced = message.kind === "supersede" && job.turn !== undefined && !after.turn &&
    !message.isLast && job.turn.ticket !== reserved && needsTurn(after, terms); // (order.T12)
  const hasMoved = isReplaced || to.queue !== from.queue ||
    to.concurrencyKey !== from.concurrencyKey;
  const hadToWait = !mayHavePlace(job) ||
    joinsWhenDue(job) && (job.turn ?? after.turn) === undefined;
  const beginsUndos = job.finishedAtMs === null && job.turn === undefined && isUndoing(after); // (order.T10)
  const joins = (beginsUndos || !isOver && (hasMoved || hadToWait)) && needsTurn(after, terms) &&
    !isBlockedBy(after, "parents");
  if (joins || (job.turn !== undefined && (isOver || hasMoved))) {
    const afterMs = message.kind === "release" && message.tellsKey ? JOIN_ANYWAY_AFTER_MS : 0;
    const isOlder = beginsUndos && isOlderThanOrder(job);
    return withMoment(moved(step, { job, joins, isOlder, reserved, afterMs, context }), context);
  }
  if (isOver && !mayHavePlace(job)) return withMoment(step, context);
  // A job that gets another spec is made anew, and may have kept its place (order.T2).
  return job.turn && !after.turn ? withTurn(step, job.turn) : step;
}

/** Has a job that ends, moves or gets another time leave its waiting room, which could outlast it by months. */
function leavingRoom(step: JobStep, { before, context }: JobChange, terms: TurnTerms): JobStep {
  const { id, nowMs } = context;
  const isInRoom = isTooEarlyForPlace(before, nowMs) && needsTurn(before, terms);
  const seat = isInRoom ? seatOfJob(id, before) : undefined;
  if (seat === undefined || seatOfJob(id, step.state)?.ticket === seat.ticket) return step;
  const entry = { owner: id, ticket: leavingTicket(id, seat.ticket), nowMs };
  return withInserts(step, [draftOfNews([{ key: seat.room, leave: seat.place }], entry)]);
}

/** Lets the jobs that a job creates join their ordered keys. */
export function holdNewJobs(
  step: JobStep,
  { context }: JobChange,
  { isOrdered }: TurnTerms,
): JobStep {
  // (order.T7) They got their keys after their deadlines were made.
  return withNewJobsHeld(step, { isOrdered, context, lackMoments: true });
}

/** `step` with a deadline actor for the time of its job, if that is too early for its place (order.T7). */
function withMoment(step: JobStep, context: ReducerContext): JobStep {
  const job = step.state;
  const needsOne = mayHavePlace(job) && isTooEarlyForPlace(job, context.nowMs);
  return needsOne ? withInserts(step, [draftOfMoment(job.spec, job.runAtMs, context)]) : step;
}

export function isRelay({ kind, index }: Omit<Draft, "shard">): boolean {
  return kind === JOB_KIND && queueOfLane(index.lane) === RELAY_QUEUE;
}

/** Undefined: the draft is no job with a key in an ordered queue. */
function jobInOrderedQueue(
  draft: Omit<Draft, "shard">,
  isOrdered: IsOrdered,
): JobState | undefined {
  const { kind, index: { lane } } = draft;
  const isSuch = kind === JOB_KIND && hasKey(lane) && isOrdered(queueOfLane(lane) ?? "");
  return isSuch ? decodeJob(draft as Snapshot) : undefined;
}

/** Tells whether the job runs only in a turn of its key. */
export function needsTurn({ spec }: JobState, { isOrdered }: TurnTerms): boolean {
  return takesPlace(spec) && isOrdered(orderedKeyOf(spec).queue);
}

/** Tells whether the job would have to join its key before it starts. */
export function lacksPlace(job: JobState, terms: TurnTerms): boolean {
  return job.turn === undefined && needsTurn(job, terms) && mayHavePlace(job);
}

/** A behaviour whose new jobs join their ordered keys, in the order of their inserts. */
export function withOrderedJobs<State extends CreatesJobs, Message, Reply, Effect>(
  behaviour: Behaviour<State, Message, Reply, Effect>,
  isOrdered: IsOrdered,
  reservedTicketOf?: (message: Message) => string | undefined,
): Behaviour<State, Message, Reply, Effect> {
  return {
    ...behaviour,
    receive: (state, message, context) =>
      withNewJobsHeld(behaviour.receive(state, message, context), {
        isOrdered,
        context,
        reserved: reservedTicketOf?.(message),
      }),
  };
}

/** `step`, in which `job` gives up the place it had and, if it `joins`, takes the last one of its key (order.T3). */
function moved(
  step: JobStep,
  { job, joins, isOlder = false, reserved, afterMs = 0, context }: {
    readonly job: JobState;
    readonly joins: boolean;
    /** It may have a place already (order.T11). */
    readonly isOlder?: boolean;
    /** The ticket of a place that is reserved for it (order.T12). */
    readonly reserved?: string | undefined;
    /** When its outbox entry has it join, ms from now. */
    readonly afterMs?: number;
    readonly context: ReducerContext;
  },
): JobStep {
  const { id, nowMs } = context;
  const fresh = ticketOf(context.unique);
  const ticket = isOlder ? ticketOfOlderJob(job) : reserved ?? fresh;
  const seat = joins ? seatOfJob(id, job) : undefined;
  if (seat && seat.room === seatOf(id, keyIdOf(step.state.spec), step.state.runAtMs).room) {
    return joinedThroughRoom(step, seat, context);
  }
  const news: AddressedNews[] = [];
  // A held job is skipped when it is called.
  // That a job has wound down is no event, so nobody tells its key directly.
  const hasWoundDown = job.finishedAtMs !== null;
  if (job.turn?.isHeld === false && (hasWoundDown || !isWatched(job, nowMs))) {
    news.push({ key: keyIdOf(job.spec), leave: [id, job.turn.ticket] });
  }
  if (joins) {
    const { spec } = step.state;
    const isFollowed = uniqueKeyOf(spec) !== undefined && spec.observer !== undefined;
    news.push({ key: keyIdOf(spec), join: [[id, ticket]], ...(isFollowed && { isFollowed }) });
  }
  const next = withTurn(step, joins ? { ticket, isHeld: true } : undefined);
  if (news.length === 0) return next;
  const terms = joins ? { ticket: fresh, afterMs } : {
    ticket: leavingTicket(id, job.turn!.ticket),
    afterMs: hasWoundDown ? 0 : LEAVE_ANYWAY_AFTER_MS,
  };
  return withInserts(next, [draftOfNews(news, { owner: id, nowMs, ...terms })]);
}

/** (order.WR1, order.WR2) */
function joinedThroughRoom(
  step: JobStep,
  { room, place, ticket }: Seat,
  { id, nowMs, unique }: ReducerContext,
): JobStep {
  const direct: AddressedNews = { key: keyIdOf(step.state.spec), join: [[id, ticket]] };
  return withInserts(withTurn(step, { ticket, isHeld: true }), [
    draftOfNews([{ key: room, join: [place] }], { owner: id, nowMs, ticket: ticketOf(unique) }),
    draftOfNews([direct], { owner: id, nowMs, ticket, afterMs: JOIN_ANYWAY_AFTER_MS }),
  ]);
}

function withTurn(step: JobStep, turn: JobState["turn"]): JobStep {
  const { turn: _, ...rest } = step.state;
  return withState(step, turn === undefined ? rest : { ...rest, turn });
}

/** `step` with one entry that has its new jobs join their keys, or if they are early, their waiting rooms (order.T7). */
function withNewJobsHeld<State extends CreatesJobs, Reply, Effect>(
  step: Step<State, Reply, Effect>,
  { isOrdered, context, lackMoments = false, reserved }: {
    readonly isOrdered: IsOrdered;
    readonly context: ReducerContext;
    /** No deadline actor tells the early jobs their time yet. */
    readonly lackMoments?: boolean;
    /** The ticket of the place that a relay has reserved for the new job. */
    readonly reserved?: string | undefined;
  },
): Step<State, Reply, Effect> {
  const drafts = step.carries?.inserts;
  if (drafts === undefined) return step;
  const ticket = ticketOfNewJobs(context);
  const places = new Map<ActorId, Place[]>();
  const inserts = [...drafts];
  const lineUp = (seat: Seat | undefined) => {
    if (seat) places.getOrInsert(seat.room, []).push(seat.place);
  };
  for (const [at, draft] of drafts.entries()) {
    const task = isRelay(draft) ? relayTaskOf(decodeJob(draft as Snapshot).spec) : undefined;
    if (task && isOrdered(task.spec.queue)) {
      const made = newJob(task.spec, context.nowMs);
      if (isTooEarlyForPlace(made, context.nowMs)) lineUp(seatOfJob(task.id, made));
    }
    const job = jobInOrderedQueue(draft, isOrdered);
    if (job === undefined || job.turn !== undefined || !takesPlace(job.spec)) continue;
    if (isBlockedBy(job, "schedule")) continue;
    if (task?.place) places.getOrInsert(keyIdOf(task.spec), []).push(task.place); // (order.RV1)
    if (isTooEarlyForPlace(job, context.nowMs)) {
      lineUp(seatOfJob(draft.id, job));
      if (lackMoments) {
        inserts.push(draftOfMoment(job.spec, job.runAtMs, { ...context, id: draft.id }));
      }
    } else {
      places.getOrInsert(keyIdOf(job.spec), []).push([draft.id, reserved ?? ticket]);
      inserts[at] = heldDraft(draft, reserved ?? ticket);
    }
  }
  if (places.size === 0) return step;
  const { lastJoin } = step.state;
  const after = lastJoin !== undefined && { after: entryId(context.id, lastJoin) }; // (order.T4)
  const news = Array.from(places, ([key, join], at) => ({ key, join, ...(at === 0 && after) }));
  inserts.push(draftOfNews(news, { owner: context.id, ticket, nowMs: context.nowMs }));
  const state = { ...step.state, lastJoin: ticket };
  return { ...step, state, carries: { ...step.carries, inserts } };
}
