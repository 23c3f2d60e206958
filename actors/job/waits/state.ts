/**
 * JobWaits: the part of a job's state with its open waits and its mailbox. It is stored in the head as it is here,
 * except for a long mailbox (paging.ts).
 *
 * Outcomes are not in it: they are lines in the journal of steps.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { INSTANT_MS_END } from "../../../runtime/instant.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import type { ErrorReport } from "../attempt/error.ts";
import type { BegunStep, StepUse } from "../attempt/step_starts.ts";
import type { JobSpec } from "../spec.ts";
import { itemsStream, outcomesStream } from "../submitting/child_ids.ts";
import type { EarlierJobs, Submission } from "../submitting/submission.ts";
import {
  type ItemOutcome,
  ITEMS_PER_PAGE_MAX,
  type OpenWaitRef,
  OUTCOMES_PER_PAGE,
  type RerunTry,
  type StepCursor,
  type StepTry,
  waitId,
  type WaitKey,
  type WaitSummary,
} from "../attempt/waits.ts";

/** The due time of a job that waits without a time limit. It has no wake-up. */
export const NEVER_MS = INSTANT_MS_END * 2;

export interface OpenWait extends WaitKey {
  readonly check?: string | undefined;
  readonly payloadCheck?: string | undefined;
  /** It is the backoff of a step that has thrown this. */
  readonly failure?: ErrorReport | undefined;
  readonly sinceMs: number;
  /** It had ended, and a retry, a repair or a corrected result has opened it again at this time. */
  readonly againMs?: number | undefined;
  /** As in `CallOrder`. */
  readonly after?: string | undefined;
  /** The job had reported so many tries of steps by then, so it is built on no later one. Absent: that isn't known. */
  readonly afterSteps?: number | undefined;
  /** The number of waits that had begun before the report with this one. */
  readonly round: number;
  /** The end of a sleep, or the time-out of a signal. */
  readonly untilMs?: number | undefined;
  /** The handler has given that as a date, not as a delay. */
  readonly isDate?: true | undefined;
  readonly renewal?: Renewal | undefined;
  readonly signal?: string | undefined;
  /** By the handler's latest report, it also takes signals without a key (waits.SK2). */
  readonly takesKeyless?: true | undefined;
  /** By that report, the handler has begun it, but doesn't listen to it yet (waits.KS7). */
  readonly unheard?: true | undefined;
  /** It had lost its race before a rerun, and for now takes no signal that came up to this time (renewal.ts). */
  readonly lateUpToMs?: number | undefined;
  /** The child of a call; for a fan-out, what its children are named after. */
  readonly child?: ActorId | undefined;
  readonly detached?: true | undefined;
  /** An attached child, or a job below that, is held instead of failing (../failure/deferred_end.ts). */
  readonly holds?: true | undefined;
  /** One of its children was given a large payload. */
  readonly hasLargeChild?: true | undefined;
  /** A child of its fan-out has returned a large result. */
  readonly hasLargeResult?: true | undefined;
  /** The job that undoes a call's child, without its payload. */
  readonly undo?: Submission | undefined;
  /** Its job has ended, and that child was cancelled before it had anything to undo. */
  readonly cancelled?: true | undefined;
  readonly fanOut?: FanOut | undefined;
  /** The handler doesn't await it at present: it has lost a race, or its code was removed. */
  readonly dormant?: true | undefined;
}

/** A rerun has given a sleep or time-out its time again (renewal.ts). */
interface Renewal {
  readonly spanMs: number;
  /** When it was to end before. Absent: the handler had gone on without it. */
  readonly dueMs?: number | undefined;
  /** The handler hasn't come to it since. */
  readonly isPending?: true;
}

/** The progress of a `ctx.callEach`. */
export interface FanOut {
  /** The children's spec without a payload, as a stored body for the time at which the wait began. */
  readonly template: string;
  /** From a child's creation until it is due, ms; null: the template has its time. */
  readonly delayMs: number | null;
  readonly total: number;
  readonly concurrency: number;
  /** No further child is created or started when so many items have failed (waits.MF1). */
  readonly maxFailures?: number | undefined;
  /** Items that have a child. */
  readonly created: number;
  /** The page with the next item, and the index of its first one. */
  readonly page: number;
  readonly pageStart: number;
  /** Indexes of the children that haven't ended. */
  readonly active: readonly number[];
  /** Those of them that are being retried. Only with `maxFailures`; it may name children that have ended. */
  readonly retrying?: readonly number[] | undefined;
  readonly failed: number;
  /** Skipped items whose children were cancelled before their start. They have stored outcomes, and aren't in `failed`. */
  readonly revoked?: number | undefined;
  /** In a repair, `created` counts the old outcomes that are taken, and no item that is left comes before `page`. */
  readonly repair?: Repair | undefined;
}

/** The first item to which a fan-out has given no child, with its page. */
export type FirstSkipped = Pick<FanOut, "created" | "page" | "pageStart">;

/** A fan-out that had ended runs its failed items again, and then its skipped ones (repair.ts). */
export interface Repair {
  /** The names of the journals with its old outcomes, and of those with the new ones. */
  readonly from: string;
  readonly to: string;
  /** The completed items whose outcomes are still to be copied. */
  readonly uncopied: number;
  /** The failures of its children before this time are the old ones (waits.R3). */
  readonly sinceMs: number;
  /** The old outcomes end before this item. Absent: every item has one. */
  readonly firstSkipped?: FirstSkipped | undefined;
  /** The active items whose old outcome says that they were skipped. */
  readonly wereSkipped?: readonly number[] | undefined;
}

/** What a repair makes of its old outcomes from number `created` on. */
export interface RepairedItems extends Pick<FanOut, "created" | "page" | "pageStart"> {
  /** As in {@link Repair.to}. */
  readonly batch: string;
  /** `copied` of them are old outcomes. The others are those of children that have completed since. */
  readonly completed: readonly ItemOutcome[];
  readonly copied: number;
  /** The items that become active. One whose child is deleted has its payload, and one that was skipped its old outcome. */
  readonly again: readonly (Pick<ItemOutcome, "index" | "incarnation"> & {
    readonly payload?: string;
    readonly skipped?: ItemOutcome;
  })[];
  /** The size of all these old outcomes. */
  readonly oldBytes: number;
}

export function completedItemsOf({ created, active, failed, revoked = 0, repair }: FanOut): number {
  return created - active.length - failed - revoked + (repair?.uncopied ?? 0);
}

/** Tells whether `maxFailures` is reached (waits.MF1, waits.R5). */
export function isStopped({ failed, maxFailures = Infinity }: FanOut): boolean {
  return failed >= maxFailures;
}

/** Tells whether the fan-out would be stopped if the items that are being retried failed (waits.MF3). */
export function isHeldBack(fanOut: FanOut): boolean {
  const { failed, active, retrying, maxFailures } = fanOut;
  if (retrying === undefined || isStopped(fanOut)) return false;
  return failed + new Set(retrying).intersection(new Set(active)).size >= maxFailures!;
}

/** What a fan-out with `maxFailures` tells a child (pace.ts). */
export type Pace = "go" | "wait" | "stop";

/** The last items, which get no child because the fan-out is stopped. A repair still takes all old outcomes. */
export function childlessItemsOf(fanOut: FanOut): number {
  const { total, created, repair } = fanOut;
  const old = repair === undefined ? 0 : repair.firstSkipped?.created ?? total;
  return isStopped(fanOut) ? total - Math.max(created, old) : 0;
}

/** The items that don't run, because the fan-out is stopped. */
export function skippedItemsOf(fanOut: FanOut): number {
  return childlessItemsOf(fanOut) + (fanOut.revoked ?? 0);
}

/** The items that the fan-out has yet to take up. */
export function itemsLeftOf(fanOut: FanOut): number {
  return fanOut.total - fanOut.created - childlessItemsOf(fanOut);
}

/** Tells whether this active item had failed before the present repair, so that it is never skipped (waits.R5). */
export function hasFailedBefore(fanOut: FanOut, index: number): boolean {
  return hasOldOutcome(fanOut, index) && !fanOut.repair!.wereSkipped?.includes(index);
}

/** Tells whether this item has an outcome from before the fan-out's present repair. */
export function hasOldOutcome({ total, repair }: FanOut, index: number): boolean {
  return repair !== undefined && index < (repair.firstSkipped?.created ?? total);
}

/** What the repair of a fan-out needs. */
export interface RepairOptions extends Pick<FanOut, "template" | "concurrency" | "maxFailures"> {
  /** Both are absent unless it has items without a child. */
  readonly firstSkipped?: FirstSkipped | undefined;
  readonly delayMs?: FanOut["delayMs"];
}

/** A line of the journal of steps. `number` counts the job's outcomes, from 1. */
export interface EndedWait
  extends Omit<OpenWait, "round" | "fanOut" | "dormant" | "unheard" | "failure"> {
  readonly number: number;
  readonly endedAtMs: number;
  /** Of a fan-out with failed items: what its repair needs. Versions before 0.8.0 neither store nor read it. */
  readonly options?: RepairOptions | undefined;
  /** The signal that it has taken was {@link Signal.strict}. */
  readonly strict?: true | undefined;
  /** That signal had no key, unlike the wait. `strict` is absent then, or 0.10.0 would give the signal the wait's key. */
  readonly tookKeyless?: true | undefined;
  /** The signal that it has taken had {@link Signal.byKey}. */
  readonly byKey?: true | undefined;
  /** JSON text. */
  readonly result?: string | undefined;
  readonly error?: ErrorReport | undefined;
}

export interface Signal {
  readonly name: string;
  /** JSON text. */
  readonly body: string;
  readonly atMs: number;
  /** Only the wait with this key takes it. */
  readonly key?: string;
  /** If it has no key, no wait with a key takes it. Absent only from signals that 0.10.0 or earlier has accepted. */
  readonly strict?: true;
  /** It was sent to the job's unique key (key_signals.ts). */
  readonly byKey?: true;
}

/** Signals and idempotency keys that have left the head together (paging.ts). */
export type Page = Pick<JobWaits, "mailbox" | "keys">;

/** What a job's head says about its pages. */
export interface PageMark {
  /** It names their journal. */
  readonly series: number;
  readonly count: number;
  readonly chars: number;
  readonly digest: number;
}

export interface Pages extends PageMark {
  /** All that they hold, also what no longer counts. Absent: the job was read straight from the store. */
  readonly content?: Page & { readonly text: string };
}

/** What undoes one try of a step, or a call (undo.ts). */
export interface StepUndo {
  readonly name: string;
  readonly turn: number;
  readonly try: number;
  /** A hash of its job's payload. */
  readonly check: number;
  /** The line with its job in the journal of undos. A call's is beyond them all. */
  readonly line: number;
  /** For a call: the number of its outcome, which has the job and its payload. */
  readonly outcome?: number | undefined;
  /** The try's late result was dropped, so the step's next undo takes the place of this one. */
  readonly dropped?: true | undefined;
  /** A rerun has taken its step or call out of the history. What that did still holds. */
  readonly superseded?: true | undefined;
  /** For such a call: the job, with its payload. Its `outcome` is 0. */
  readonly job?: Submission | undefined;
  readonly state: "ready" | "running" | "completed" | "failed";
  /** Set when it begins. */
  readonly jobId?: ActorId | undefined;
}

/** A line of the journal of undos. */
export interface UndoLine extends Submission {
  /** The earlier lines whose undos no longer count. */
  readonly replaces?: readonly number[] | undefined;
}

/** What the history has from the first step on that is undone. */
export interface UndoneHistory {
  /** The steps that are undone, those inside them, and those that have failed. */
  readonly steps: readonly StepTry[];
  /** Those of them that have only failed. Absent: a version before 0.6.0 has undone the steps. */
  readonly failed?: readonly StepUse[] | undefined;
  /** The ids of the waits for children that have failed or are undone, and for signals that have not come. */
  readonly waits: readonly string[];
  /** The first step, signal or unfinished child whose work nothing undoes. */
  readonly kept: string | undefined;
  /** An inner step, anywhere in the history, that its outer one has skipped when it resumed. */
  readonly skipped?: string | undefined;
  /** The job's `keptCalls` in a retry. Absent: that is refused, or 0.10.0 or earlier has undone the steps. */
  readonly calls?: KeptCalls | undefined;
}

/** An idempotency key that follows from the job's id and this suffix (step_keys.ts). */
export interface Key {
  readonly suffix: string;
  /** In place of the job's id, if the key is that of an earlier child. */
  readonly prefix?: string | undefined;
}

/** A step with its own key. */
export interface KeySuffix extends StepUse, Key {}

/** The idempotency keys that a child passes on to the one that replaces it (waits.K2). */
export interface KeptKeys {
  /** Absent: it has run undos. */
  readonly job?: string | undefined;
  readonly steps?: readonly KeySuffix[];
  readonly otherSteps?: Key;
  readonly calls?: KeptCalls;
}

/** By the ids of the calls' waits. */
export type KeptCalls = Readonly<Record<string, KeptKeys>>;

/** One rerun from a step, as it was asked for. */
export interface RerunRecord {
  readonly step: string;
  readonly turn: number;
  readonly id?: string | undefined;
  readonly onlyFailed?: true | undefined;
  readonly atMs: number;
}

/** What a job keeps of its reruns (commands/rerun.ts). */
export interface FromStep {
  /** The run before the first of them. Its keys, its ids of submitted jobs and its journal of undos go on. */
  readonly firstRun: number;
  /** The ids of the jobs that it had submitted when it completed. */
  readonly submitted: readonly string[];
  /** Those from outside of steps that have no key or id. Absent: an older node has rerun it, and only their ids count. */
  readonly earlier?: EarlierJobs | undefined;
  /** The ids of waits that it awaited at the rerun. When it is back at these, it has caught up. */
  readonly awaited?: readonly string[] | undefined;
  /** The ids of the calls and fan-outs at which they began. Steps that stay may come after these. */
  readonly children?: readonly string[] | undefined;
  /** The steps that had submitted some of those, each with the run since which it submits others. */
  readonly resubmitting: readonly (StepUse & { readonly run: number })[];
}

/** How a job ends when its children have (../failure/deferred_end.ts). */
export interface DeferredEnd {
  readonly as: "failed" | "cancelled";
  readonly sinceMs: number;
}

/** A call whose child was completed by hand (given_results.ts). */
export interface GivenCall {
  readonly wait: OpenWait;
  /** The number of its outcome, and when and in which run that was stored. */
  readonly outcome: number;
  readonly atMs: number;
  readonly run: number;
}

export interface JobWaits {
  readonly open: readonly OpenWait[];
  /** How many waits have begun, and how many outcomes are stored. */
  readonly begun: number;
  readonly ended: number;
  /**
   * Tells the journal of this run from all others, also from that of a deleted job with the same id and times, so that
   * nodes can cache it. `id` is the token of the run's first attempt that began with waits.
   */
  readonly history?: { readonly run: number; readonly id: string } | undefined;
  /** How many of the waits that have begun are backoffs of steps; absent: none. */
  readonly backoffs?: number | undefined;
  /** As in {@link WaitSummary}. */
  readonly seen?: number | undefined;
  readonly notBegun?: readonly string[] | undefined;
  /** What `seen` was when a library that reports empty fan-outs took over, or -1; absent: none has. */
  readonly seenBeforeRevision?: number | undefined;
  /** All its waits were reported by libraries whose handlers are always strict. */
  readonly isStrict?: true | undefined;
  /** The stored steps that its next attempt runs again. */
  readonly rerun?: readonly RerunTry[] | undefined;
  /** 0: today's library has asked for those. Otherwise one of 0.10.0 may have; set when today's takes over (old_rerun.ts). */
  readonly oldRerunUntilMs?: number | undefined;
  /** In the order of their steps; absent: none. */
  readonly undos?: readonly StepUndo[] | undefined;
  /** The lines in its journal of undos, which has those before a retry too. */
  readonly undoLines?: number | undefined;
  /** The first wait whose children have completed after a step with an undo. */
  readonly keptChild?: string | undefined;
  /** Set when its first undo begins. */
  readonly undone?: UndoneHistory | undefined;
  /** How often it was retried after its steps were undone. */
  readonly undoRounds?: number | undefined;
  /** When that last happened. */
  readonly redoneAtMs?: number | undefined;
  /** If that was a rerun: the children from before it that stay, as in {@link OpenWait.child}. */
  readonly sparedChildren?: readonly ActorId[] | undefined;
  readonly stepKeys?: readonly KeySuffix[] | undefined;
  /** For the steps that are not listed there (waits.K3). Absent: the job's own. */
  readonly otherStepsKey?: Key | undefined;
  /** The idempotency key of the child that it replaces. It has that until it is retried after undos. */
  readonly keptKey?: string | undefined;
  /** For the children of its calls that have begun again, or will. */
  readonly keptCalls?: KeptCalls | undefined;
  readonly fromStep?: FromStep | undefined;
  /** The run to whose journal a rerun has begun to copy the history. */
  readonly copiedRun?: number | undefined;
  /** Its latest reruns from a step, oldest first, also from before it continued as new. */
  readonly reruns?: readonly RerunRecord[] | undefined;
  /** The ids of the waits whose outcomes a retry has discarded, until they begin again. */
  readonly dropped?: readonly string[] | undefined;
  readonly cursors?: readonly StepCursor[] | undefined;
  /** Since when its replays haven't fitted its history. */
  readonly heldSinceMs?: number | undefined;
  readonly deferredEnd?: DeferredEnd | undefined;
  /** Its parent has given it up during the attempt that is under way. */
  readonly givenUp?: true | undefined;
  /** The changes of its code that an operator has accepted, as their mismatches have named them. */
  readonly accepted?: readonly string[] | undefined;
  /** Its children wait for its turn (held_parent.ts). */
  readonly holdsChildren?: true | undefined;
  /** It keeps its checkpoint for good. */
  readonly checkpointFinal?: true | undefined;
  /** Its handler can only wait, and has received every outcome. The next one makes the job due. */
  readonly suspended?: true | undefined;
  /** Signals that no wait has taken, oldest first. */
  readonly mailbox: readonly Signal[];
  /** How many signals by its key its handler has got, also before it continued as new; absent: none. */
  readonly readByKey?: number | undefined;
  /** The name of the latest of them, until the handler begins another wait for a signal. */
  readonly handlingByKey?: string | undefined;
  /** The line for its log about the run's first doubtful signal (signal_keys.ts); empty: it is logged. */
  readonly signalWarning?: string | undefined;
  /** It has warned that its mailbox is half full (signals.ts). */
  readonly warnedOfFill?: true | undefined;
  /** Hashes of the signals and keys of its latest ended waits with a key, also in earlier runs (signal_keys.ts). */
  readonly endedSignals?: readonly string[] | undefined;
  /** For each signal with an idempotency key: a hash of the key, a colon, and a hash of the request. */
  readonly keys: readonly string[];
  /** Those since which it has begun no wait, and stored no step's result. */
  readonly givenCalls?: readonly GivenCall[] | undefined;
  /** The calls whose children have failed or were cancelled since a wait last began. */
  readonly failedCalls?: readonly OpenWait[] | undefined;
  /** The ones before these, if the job has called no child since. */
  readonly earlierFailedCalls?: readonly OpenWait[] | undefined;
  /** The ids of the unnamed sleeps since those. If a child succeeds in a retry, other sleeps get their turns. */
  readonly laterSleeps?: readonly string[] | undefined;
  /** The failed calls with a key, if only children with other keys were called since, and those that a step may have replaced: their errors may yet be thrown. */
  readonly keyedFailedCalls?: readonly OpenWait[] | undefined;
  /** When the run before this one continued the job as new; absent: it didn't. */
  readonly continuedAtMs?: number | undefined;
  /** `startSinceRetryOf` the job, as it was at that time. Versions before 0.10.0 don't store it. */
  readonly firstRunStartedAtMs?: number | undefined;
  /** How many pages of items each fan-out has stored, by its name: stores don't list a job's journals. */
  readonly itemPages?: Readonly<Record<string, number>>;
  /** One of its ended fan-outs has skipped items. The check before a rollback reads this, because it reads no journals. */
  readonly hasSkippedItems?: true | undefined;
  /** The size of its fan-outs' items and outcomes, and of its undos, for the storage quota; absent: 0. */
  readonly journalBytes?: number | undefined;
}

export const NO_WAITS: JobWaits = { open: [], begun: 0, ended: 0, mailbox: [], keys: [] };

/** Checks stored waits; throws if they are of another form. */
export function readWaits(stored: unknown): JobWaits {
  const waits = withFields(stored as JobWaits, {
    open: "array",
    begun: "number",
    ended: "number",
    mailbox: "array",
    keys: "array",
  });
  for (const wait of waits.open) {
    withFields(wait, { kind: "string", name: "string", turn: "number", sinceMs: "number" });
  }
  checkSignals(waits.mailbox);
  return waits;
}

export function checkSignals(signals: readonly Signal[]): void {
  for (const signal of signals) {
    withFields(signal, { name: "string", body: "string", atMs: "number" });
  }
}

/** What a replay knows a wait by. */
export function refOf(wait: WaitKey & Omit<OpenWaitRef, "id">): OpenWaitRef {
  const { check, payloadCheck } = wait;
  return { id: waitId(wait), check, ...(payloadCheck !== undefined && { payloadCheck }) };
}

/** A timer that a rerun has renewed is dormant too, until the handler comes to it. */
export function isLost({ dormant, renewal }: OpenWait): boolean {
  return dormant === true && !renewal?.isPending;
}

export function summaryOf(waits: JobWaits, steps?: readonly BegunStep[]): WaitSummary {
  const { open, begun, ended, seen, seenBeforeRevision = seen, mailbox, rerun, dropped } = waits;
  const seenWithoutEmpty = seenBeforeRevision === -1 ? undefined : seenBeforeRevision;
  const notBegun = waits.fromStep?.children?.concat(waits.notBegun ?? []) ?? waits.notBegun;
  const isLoose = begun > 0 && !waits.isStrict;
  const lost = isLoose ? open.filter(isLost).map(waitId) : [];
  return {
    open: open.map(refOf),
    begun,
    ended,
    seen,
    seenWithoutEmpty,
    signals: mailbox.length,
    rerun,
    ...(waits.oldRerunUntilMs &&
      { oldRerun: { untilMs: waits.oldRerunUntilMs, begun: steps ?? [] } }),
    dropped,
    ...(waits.history && { historyId: waits.history.id }),
    ...(notBegun && { notBegun }),
    ...(waits.cursors && { cursors: waits.cursors }),
    ...(waits.accepted && { accepted: waits.accepted }),
    ...(isLoose && { isLoose }),
    ...(lost.length > 0 && { lost }),
  };
}

/** A job's run, or a job as far as that is known. */
export interface JobRun {
  readonly run?: number | undefined;
  readonly waits?: JobWaits | undefined;
}

/** The number of the job's run, not counting its reruns from a step. */
export function firstRunOf({ run = 1, waits }: JobRun): number {
  return waits?.fromStep?.firstRun ?? run;
}

export function nextRunOf({ run = 1, waits }: JobRun): number {
  return (waits?.copiedRun ?? run) + 1;
}

/** The journal with the jobs that undo the job's steps. */
export function undoStream(job: JobRun): string {
  return `undo-${firstRunOf(job)}`;
}

/** Tells whether a job has failed or was cancelled, and not all of its undos have ended, or a child may yet need one. */
export function isUndoing(
  { state, waits }: { readonly state: string; readonly waits?: JobWaits | undefined },
): boolean {
  if (waits === undefined || state !== "failed" && state !== "cancelled") return false;
  return waits.undos?.some(({ state }) => state === "ready" || state === "running") ||
    waits.open.some(({ undo, cancelled }) => undo !== undefined && !cancelled);
}

/** Those of the job's present run. */
export function givenCallsOf(
  { waits, run = 1 }: { readonly waits?: JobWaits | undefined; readonly run?: number | undefined },
): GivenCall[] {
  return waits?.givenCalls?.filter((call) => call.run === run) ?? [];
}

/** The journals that the job's fan-outs may have. */
export function fanOutJournalsOf(
  { itemPages = {} }: Pick<JobWaits, "itemPages">,
): readonly string[] {
  return Object.entries(itemPages).flatMap(([batch, pages]) => {
    const outcomePages = Math.ceil(pages * ITEMS_PER_PAGE_MAX / OUTCOMES_PER_PAGE);
    return [
      ...Array.from({ length: pages }, (_, page) => itemsStream(batch, page)),
      ...Array.from({ length: outcomePages }, (_, page) => outcomesStream(batch, page)),
    ];
  });
}

/**
 * The open waits that the handler awaits. While a signal of the job's key lies ready for an unheard one, all unheard ones
 * are left out. So that signal stays in the mailbox (waits.KS7), and no later time or signal gets ahead of it (waits.W3).
 */
export function awaitedOf({ open, mailbox }: JobWaits): readonly OpenWait[] {
  const live = open.filter(({ dormant }) => !dormant);
  const withholds = live.some(({ unheard, signal }) =>
    unheard && mailbox.some(({ byKey, name }) => byKey && name === signal)
  );
  return withholds ? live.filter(({ unheard }) => !unheard) : live;
}

/** When the first awaited wait ends by itself. */
export function nextTimeMs(waits: JobWaits): number {
  return Math.min(NEVER_MS, ...awaitedOf(waits).map(({ untilMs = NEVER_MS }) => untilMs));
}

/** A fan-out that has room for more children. It has `repair` only while old outcomes are left. */
export interface Vacancy extends Pick<FanOut, "created" | "page" | "pageStart" | "repair"> {
  readonly base: ActorId;
  readonly room: number;
  /** Its job waits for its turn (held_parent.ts). */
  readonly isHeld?: true;
  /** It has no unfinished child. */
  readonly isIdle: boolean;
  /** For the quotas. */
  readonly job: Pick<JobSpec, "queue" | "namespaces" | "limits">;
}

export interface ChildEnd extends Omit<ItemOutcome, "index"> {
  /** It was cancelled because its parent had ended. */
  readonly byParent?: true;
  /** A person has given a call's child this result. */
  readonly byHand?: true;
}
