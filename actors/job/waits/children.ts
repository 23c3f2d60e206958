/**
 * Children: how a parent creates the jobs of `ctx.call` and `ctx.callEach`, and takes their outcomes.
 *
 * A child is in its parent's shard, so it is inserted in the commit that begins the wait. A fan-out's items and
 * outcomes are in journals of the parent, which only counts them: its handler is resumed once, after the last child.
 *
 * Invariants: waits.W7. A child is created once, and its outcome is taken once. waits.W8. A fan-out has at most
 * `concurrency` unfinished children. waits.W9. A parent takes no cancellation for an outcome that its own end has
 * caused. If it was retried before that news has come, the child is retried then. waits.MF1. Once a fan-out has taken
 * `maxFailures` outcomes of children that haven't completed, it creates no child, cancels those that haven't
 * started, and ends with its last one.
 * Not here: the messages between the two (outbox.ts, outbox_driver.ts), and children that are retried (pace.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { invariant } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import {
  batchOf,
  fanOutOfItem,
  itemId,
  itemIndexOf,
  outcomesStream,
} from "../submitting/child_ids.ts";
import { specOfChild } from "../submitting/submission_drafts.ts";
import {
  type FanOutResult,
  isSkipped,
  type ItemOutcome,
  NEW_WAITS_MAX,
  type NewWait,
  OUTCOMES_PER_PAGE,
  waitId,
} from "../attempt/waits.ts";
import { draftsOfJob } from "../../deadline/job_drafts.ts";
import { withoutExpiry } from "../commands/respec.ts";
import { type HoldTerms, wantsHold } from "../failure/exhaustion.ts";
import { deferredEndOf, hasGivenUp } from "../failure/hold.ts";
import type { JobMessage } from "../messages.ts";
import type { JobSpec } from "../spec.ts";
import type { JobState } from "../state.ts";
import { type JobStep, unchanged } from "../step.ts";
import { decodeBody, encodeBody } from "../stored/body.ts";
import { largeChars, largeInputChars } from "../value_limit.ts";
import { WaitsChange } from "./change.ts";
import { awaitedFanOuts } from "./fan_out_counts.ts";
import { isHeldParent } from "./held_parent.ts";
import { attachedChildrenOf, childRetryTimeOf, draftOfChildNews } from "./outbox.ts";
import {
  type ChildEnd,
  childlessItemsOf,
  type FanOut,
  givenCallsOf,
  hasOldOutcome,
  isHeldBack,
  isStopped,
  itemsLeftOf,
  type OpenWait,
  skippedItemsOf,
  type Vacancy,
} from "./state.ts";
import { nextUndoOf, takeCancelledCall, takeUndoEnd } from "./undo.ts";

/** Characters of outcomes after which a commit takes no further one. */
export const OUTCOME_CHARS_MAX = 512 * 1024;

type Moment = Pick<ReducerContext, "nowMs">;
type Origin = Pick<ReducerContext, "id" | "nowMs" | "nextVersion">;

/** Creates the child of a call, or asks for the first children of a fan-out; returns what the wait keeps of them. */
export function beginChildren(
  change: WaitsChange,
  wait: Extract<NewWait, { kind: "call" | "each" }>,
  { id: parentId, terms }: { readonly id: ActorId; readonly terms: HoldTerms },
): Pick<OpenWait, "child" | "holds" | "detached" | "hasLargeChild" | "undo" | "fanOut"> {
  const { child } = wait;
  invariant(child !== undefined, "the node reads a call before it reaches the job");
  const { nowMs, job } = change;
  const spec = specOfChild(child, { parent: { id: parentId, spec: job.spec }, nowMs });
  const mark = wantsHold(spec, terms) && { holds: true as const };
  if (wait.kind === "call") {
    const own = wait.detached ? spec : { ...spec, isAttached: true } as const;
    const keys = change.waits.keptCalls?.[waitId(wait)]; // (waits.K2)
    change.inserts.push(...draftsOfJob(own, { id: child.id, nowMs, keys }));
    return {
      child: child.id,
      detached: wait.detached || undefined,
      undo: wait.undoJob,
      ...(!wait.detached && mark),
      ...(largeChars(spec.payload) > 0 && { hasLargeChild: true }),
    };
  }
  change.inserts.push(draftOfChildNews({ from: child.id, nowMs }, { fill: parentId }));
  const fanOut: FanOut = {
    template: encodeBody({ ...spec, payload: "null" }, nowMs),
    delayMs: child.runAtMs === null ? child.delayMs : null,
    total: wait.total,
    concurrency: wait.concurrency,
    ...(wait.maxFailures !== undefined && { maxFailures: wait.maxFailures }),
    created: 0,
    page: 0,
    pageStart: 0,
    active: [],
    failed: 0,
  };
  return { child: child.id, fanOut, ...mark };
}

/** `children-ended`: takes as many outcomes as fit into a commit. The reply says what the sender has to do next. */
export function childrenEnded(
  job: JobState,
  { ends, endedAtMs = [], retries = [] }: Extract<JobMessage, { kind: "children-ended" }>,
  context: Origin,
): JobStep {
  if (job.waits === undefined || job.state === "completed") return unchanged(job);
  const change = new WaitsChange(job, context.nowMs);
  const isFinished = hasGivenUp(job);
  noteRetries(change, retries);
  let chars = 0;
  const old = new Set(ends.filter((end, at) => precedesRepair(job, end, endedAtMs[at])));
  const left = ends.filter((end) => {
    if (old.has(end)) return false; // (waits.R3)
    const undone = takeUndoEnd(change, end);
    if (undone !== "unknown") return undone === "later";
    if (end.byParent || end.state === "cancelled" && isFinished) { // (waits.W9)
      return isFinished && takeCancelledCall(change, end) === "later";
    }
    if (chars > OUTCOME_CHARS_MAX) return true;
    const taken = take(change, end, context);
    if (taken === "taken") chars += JSON.stringify(end).length;
    return taken === "later";
  });
  const toRetry = ends.filter((end) => (end.byParent || old.has(end)) && !isFinished)
    .map(({ jobId }) => jobId)
    .filter((id) => attachedChildrenOf(job.waits).some((child) => child === id));
  return stepOf(change, left.length > 0, toRetry);
}

/** Stores which of these children are being retried (waits.MF3). */
function noteRetries(change: WaitsChange, retries: readonly (readonly [ActorId, boolean])[]): void {
  for (const [id, isRetrying] of retries) {
    const wait = change.waits.open.find(({ child }) => child === fanOutOfItem(id));
    if (wait?.fanOut?.maxFailures === undefined) continue;
    const { active, retrying = [] } = wait.fanOut;
    const index = itemIndexOf(id, wait.child!)!;
    if (!active.includes(index) || retrying.includes(index) === isRetrying) continue;
    const others = retrying.filter((one) => one !== index && active.includes(one));
    const fanOut = { ...wait.fanOut, retrying: isRetrying ? [...others, index] : others };
    change.replace(wait, { ...wait, fanOut });
  }
}

/** Tells whether this is the failure of an item from before the present repair of its fan-out. */
function precedesRepair({ waits }: JobState, { jobId, state }: ChildEnd, atMs = Infinity): boolean {
  return state !== "completed" &&
    waits!.open.some(({ child, fanOut }) =>
      fanOut?.repair && atMs < fanOut.repair.sinceMs && itemIndexOf(jobId, child!) !== undefined
    );
}

/** `fill`: creates children for the next items of a fan-out. Without payloads, the items were not found. */
export function fill(
  job: JobState,
  { base, created, payloads, endsPage }: Extract<JobMessage, { kind: "fill" }>,
  { nowMs }: Moment,
): JobStep {
  const change = new WaitsChange(job, nowMs);
  const wait = change.waits.open.find(({ child }) => child === base);
  const fanOut = wait?.fanOut;
  if (!wait || fanOut?.created !== created || hasGivenUp(job)) { // (waits.W7)
    return stepOf(change, false);
  }
  if (hasOldOutcome(fanOut, created) || roomOf(fanOut) === 0) return stepOf(change, false);
  if (payloads.length === 0) {
    const message = `item ${created} of the fan-out ${JSON.stringify(wait.name)} was not stored`;
    change.end(wait, { error: { name: "ItemsMissing", message } });
    return stepOf(change, false);
  }
  const spec = nextSpecOf(change, wait, fanOut);
  const indexes = payloads.slice(0, roomOf(fanOut)).map((payload, at) => {
    const id = itemId(base, created + at);
    change.inserts.push(...draftsOfJob({ ...spec, payload }, { id, nowMs }));
    return created + at;
  });
  const next = created + indexes.length;
  const turnsPage = endsPage && indexes.length === payloads.length;
  change.replace(wait, {
    ...wait,
    ...(payloads.some((payload) => largeChars(payload) > 0) && { hasLargeChild: true }),
    fanOut: {
      ...fanOut,
      created: next,
      active: [...fanOut.active, ...indexes],
      ...(turnsPage && { page: fanOut.page + 1, pageStart: next }),
    },
  });
  return stepOf(change, false);
}

/** The spec of a child that is created now, without its payload. */
function nextSpecOf(
  { job, nowMs }: WaitsChange,
  { sinceMs }: OpenWait,
  { template, delayMs, repair }: FanOut,
): JobSpec {
  const spec = decodeBody(template, sinceMs);
  const runAtMs = delayMs === null ? spec.runAtMs : nowMs + delayMs;
  if (repair === undefined) return { ...spec, runAtMs };
  // As for the failed items, the user wants the job now, even if its date has passed.
  const terms = spec.expiry && "atMs" in spec.expiry ? withoutExpiry(spec) : spec;
  return { ...terms, runAtMs: Math.max(nowMs, runAtMs, childRetryTimeOf(job)) };
}

function take(change: WaitsChange, end: ChildEnd, context: Origin): "taken" | "later" | "unknown" {
  for (const wait of change.waits.open) {
    if (wait.child === undefined) continue;
    const { fanOut } = wait;
    if (fanOut === undefined) {
      if (wait.child === end.jobId) return takeCall(change, wait, end);
      continue;
    }
    const index = itemIndexOf(end.jobId, wait.child);
    if (index === undefined || !fanOut.active.includes(index)) continue;
    const batch = fanOut.repair?.to ?? batchOf(wait.child);
    const stream = outcomesStream(batch, Math.floor(index / OUTCOMES_PER_PAGE));
    if (!change.mayWrite(stream)) return "later";
    change.writeCounted(stream, JSON.stringify({ index, ...end } satisfies ItemOutcome));
    const next = withoutActive(withOutcome(fanOut, end), index);
    change.replace(wait, {
      ...wait,
      ...(largeChars(end.result ?? "") > 0 && { hasLargeResult: true }),
      fanOut: next,
    });
    if (isStopped(next) && !isStopped(fanOut) && unfinishedItemsOf(next) > 0) { // (waits.MF1)
      const { id, nowMs, nextVersion: version } = context;
      const readsLarge = wait.hasLargeChild || largeInputChars(change.job.spec) > 0 || undefined;
      const news = { revoke: id, stopLine: stopLineOf(id, wait.name, next), readsLarge };
      change.inserts.push(draftOfChildNews({ from: wait.child, nowMs, version }, news));
    }
    return "taken";
  }
  return "unknown"; // (waits.W7)
}

function unfinishedItemsOf({ total, created, active, repair }: FanOut): number {
  return total - created - (repair?.uncopied ?? 0) + active.length;
}

/** What the parent's log says when its fan-out has reached `maxFailures`. */
function stopLineOf(id: ActorId, name: string, fanOut: FanOut): string {
  const left = unfinishedItemsOf(fanOut);
  const effect = fanOut.active.length === 0
    ? `so it skips the items that haven't started, of ${left} that are left.`
    : `with ${left} of its items unfinished. Those that have started get no further retry, and any ` +
      "others are skipped.";
  return `the fan-out ${JSON.stringify(name)} has reached its maxFailures of ` +
    `${fanOut.maxFailures}, ${effect} To run the failed items and any skipped ones later, ` +
    `retry ${id} from this fan-out with --only-failed`;
}

function withoutActive(fanOut: FanOut, index: number): FanOut {
  const { active, repair } = fanOut;
  const others = (indexes: readonly number[]) => indexes.filter((one) => one !== index);
  return {
    ...fanOut,
    active: others(active),
    ...(repair?.wereSkipped && { repair: { ...repair, wereSkipped: others(repair.wereSkipped) } }),
  };
}

function withOutcome(fanOut: FanOut, end: ChildEnd): FanOut {
  const { failed, revoked = 0 } = fanOut;
  if (end.state === "completed") return fanOut;
  return isSkipped(end) ? { ...fanOut, revoked: revoked + 1 } : { ...fanOut, failed: failed + 1 };
}

function takeCall(change: WaitsChange, wait: OpenWait, end: ChildEnd): "taken" | "later" {
  if (!change.mayWrite(change.history)) return "later";
  change.settle(change.isSuspended); // (waits.W3)
  const { jobId: childId, result, error } = end;
  if (error === undefined) change.end(wait, { result });
  else {
    change.end(wait, { error: { ...error, details: { ...error.details, childId } } });
    change.set({ failedCalls: [...change.waits.failedCalls ?? [], wait] });
  }
  if (end.byHand) {
    const { job: { run = 1 }, waits, nowMs: atMs } = change;
    const call = { wait, outcome: waits.ended, atMs, run };
    change.set({ givenCalls: [...givenCallsOf({ waits, run }), call] });
  }
  return "taken";
}

/** Ends the fan-outs whose children have all ended, if this commit can, and replies with what is left to do. */
export function stepOf(
  change: WaitsChange,
  hasEndsLeft: boolean,
  toRetry: readonly string[] = [],
): JobStep {
  let again = hasEndsLeft;
  let vacancy: Vacancy | undefined;
  for (const wait of change.waits.open) {
    const { fanOut, child: base } = wait;
    if (fanOut === undefined || base === undefined) continue;
    const { created, page, pageStart, active, template } = fanOut;
    if (itemsLeftOf(fanOut) > 0 || active.length > 0) {
      const room = roomOf(fanOut);
      const isIdle = active.length === 0;
      // An idle one goes first, because no child's end will come for it.
      const isTaken = vacancy !== undefined && (vacancy.isIdle || !isIdle);
      if (room === 0 || isTaken || hasGivenUp(change.job)) continue;
      const { queue, namespaces, limits } = decodeBody(template, wait.sinceMs);
      const job = { queue, ...(namespaces && { namespaces }), ...(limits && { limits }) };
      const repair = hasOldOutcome(fanOut, created) && fanOut.repair;
      vacancy = { base, created, page, pageStart, room, isIdle, job, ...(repair && { repair }) };
      if (isHeldParent(change.job)) vacancy = { ...vacancy, isHeld: true };
    } else if (change.mayWrite(change.history) && change.job.state !== "completed") {
      change.settle(change.isSuspended); // (waits.W3)
      endFanOut(change, wait, fanOut);
    } else again = change.job.state !== "completed";
  }
  const undoes = nextUndoOf({ ...change.job, waits: change.waits }) && { undoes: true as const };
  const paces = [change.job.waits, change.waits].some(holdsBack) && { paces: true as const };
  const defers = deferredEndOf(change.job) && { defers: true as const };
  const children = { again, vacancy, toRetry, ...undoes, ...paces, ...defers };
  const step = change.step({ kind: "done", children });
  return withCountsEvent(step, change.job);
}

function holdsBack(waits: JobState["waits"]): boolean {
  return waits?.open.some(({ fanOut }) => fanOut && isHeldBack(fanOut)) ?? false;
}

function endFanOut(change: WaitsChange, wait: OpenWait, fanOut: FanOut): void {
  const { total, created, page, pageStart, template, delayMs, concurrency, maxFailures } = fanOut;
  const skipped = skippedItemsOf(fanOut);
  const hasChildless = childlessItemsOf(fanOut) > 0;
  const result: FanOutResult = {
    batch: fanOut.repair?.to ?? batchOf(wait.child!),
    total,
    failed: fanOut.failed + skipped,
    ...(maxFailures !== undefined && { skipped, maxFailures }),
    ...(fanOut.revoked !== undefined && { revoked: fanOut.revoked }),
  };
  const rest = hasChildless && { firstSkipped: { created, page, pageStart }, delayMs };
  const options = result.failed > 0 ? { template, concurrency, maxFailures, ...rest } : undefined;
  change.end(wait, { result: JSON.stringify(result), options });
  if (hasChildless) change.set({ hasSkippedItems: true });
}

/** Makes the step an event while a fan-out is awaited, because a suspended handler can't report progress itself. */
function withCountsEvent(step: JobStep, before: JobState): JobStep {
  const { state: after, effects } = step;
  if (after === before || effects.some(({ kind }) => kind === "changed")) return step;
  if (awaitedFanOuts(before) === undefined) return step;
  return { ...step, effects: [...effects, { kind: "changed", before, after }] };
}

/** (waits.W8, waits.MF1, waits.MF3) */
function roomOf(fanOut: FanOut): number {
  if (isHeldBack(fanOut)) return 0;
  return Math.min(itemsLeftOf(fanOut), fanOut.concurrency - fanOut.active.length, NEW_WAITS_MAX);
}
