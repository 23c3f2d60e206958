/**
 * Waiting: how a job begins waits, is suspended, and resumes.
 *
 *     running ──its handler can only wait──▶ scheduled ──a time, a signal or a child's end──▶ pending ──▶ running
 *
 * A suspended job is a scheduled one whose time is that of its first timer, if it has any. So it has no slot, is not in
 * memory, and counts for no backlog.
 *
 * Invariants: waits.W4. A report from an attempt that lacks an outcome changes no wait: its handler may go another way
 * once it has that. waits.W5. A job has no more steps and waits than its journal keeps. waits.MF2. A fan-out with `maxFailures`
 * begins in an ordered key only with a `concurrency` of 1. Otherwise it would cancel children, whose repair keeps no order.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { IsOrdered } from "../../order/turns.ts";
import { itemsStream } from "../submitting/child_ids.ts";
import {
  checkOf,
  type NewWait,
  NO_ITEMS,
  STRICT_REVISION,
  waitId,
  type WaitKey,
  type WaitReport,
} from "../attempt/waits.ts";
import { keylessMarkOf, unheardMarkOf } from "../attempt/keys.ts";
import { afterNewWaits } from "./failed_calls.ts";
import type { Rerun } from "../attempt/attempt.ts";
import type { JobMessage, JobReply } from "../messages.ts";
import type { JobState } from "../state.ts";
import {
  type JobPatch,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withState,
} from "../step.ts";
import type { HoldTerms } from "../failure/exhaustion.ts";
import { WaitsChange } from "./change.ts";
import { beginChildren } from "./children.ts";
import { endRenewal, withRenewalBegun } from "./renewal.ts";
import { awaitedOf, type JobWaits, nextTimeMs, NO_WAITS, type OpenWait } from "./state.ts";

type Moment = Pick<ReducerContext, "id" | "nowMs">;

/** The moment of a report. */
interface Reporting extends Moment {
  readonly terms: HoldTerms;
  /** How many tries of steps the job has reported. */
  readonly steps?: number | undefined;
}

/** What decides whether a job can begin waits. */
interface Conditions {
  /** How many steps it has stored. */
  readonly steps: number;
  readonly isOrdered: IsOrdered;
}

const STALE = "the attempt is no longer the current one";

/** Why a job can't begin the report's waits; null: it can (waits.W5). */
function whyRefused(
  job: JobState,
  report: WaitReport,
  { steps, isOrdered }: Conditions,
): string | null {
  const { begun, ended } = job.waits ?? NO_WAITS;
  if (report.known !== ended) return null;
  const added = newWaitsOf(job, report);
  if (added.some((wait) => isBehindParent(wait, job))) {
    return `the child job has its parent's ordered key "${job.spec.concurrencyKey}" in the queue ` +
      `${job.spec.queue}, so each would wait for the other for ever: give it another ` +
      "concurrencyKey or queue, or use ctx.submit to run it after this job";
  }
  const [disorder] = added.flatMap((wait) => whyOutOfOrder(wait, isOrdered) ?? []);
  if (disorder !== undefined) return disorder;
  return added.length === 0 || steps + begun + added.length <= JOURNAL_LINES_MAX ? null : TOO_MANY;
}

/** (waits.MF2) */
function whyOutOfOrder(wait: NewWait, isOrdered: IsOrdered): string | undefined {
  if (wait.kind !== "each" || wait.maxFailures === undefined || wait.concurrency === 1) return;
  const child = wait.child?.job;
  if (child === undefined || child.concurrencyKey === null || !isOrdered(child.queue)) return;
  return `the fan-out ${JSON.stringify(wait.name)} has maxFailures, and its children have the ` +
    `ordered key "${child.concurrencyKey}" in the queue ${child.queue}, so it could neither stop ` +
    "nor be repaired in their order: give it a concurrency of 1. Each item then joins the key " +
    "when the one before it has ended";
}

/** Tells whether a wait is for children that need the ordered key which their parent has. */
function isBehindParent(wait: NewWait, { turn, spec }: JobState): boolean {
  if (turn === undefined || (wait.kind !== "call" && wait.kind !== "each")) return false;
  const child = wait.child?.job;
  return child?.queue === spec.queue && child.concurrencyKey === spec.concurrencyKey;
}

const TOO_MANY = `a job can have ${JOURNAL_LINES_MAX} steps and waits at most: use ctx.callEach ` +
  "for many children, and let a long loop go on with ctx.continueAsNew";

/** Why the job can't be suspended with this report; null: it can. */
export function whyNoSuspension(
  job: JobState,
  report: WaitReport,
  conditions: Conditions,
): string | null {
  const { open, ended } = job.waits ?? NO_WAITS;
  const awaited = new Set(report.awaited);
  const isAwaited = (wait: WaitKey) => awaited.has(waitId(wait));
  if (report.known < ended) return null;
  if (report.known > ended) {
    return `known is ${report.known}, but the job has only ${ended} outcomes`;
  }
  if (open.some(isAwaited) || report.begin.some(isAwaited)) {
    return whyRefused(job, report, conditions);
  }
  return "the attempt ended as waiting, but awaits none of its job's waits, so nothing could wake it";
}

/** `wait`: the report of an attempt that goes on running. */
export function reportWaits(
  job: JobState,
  { token, report, steps }: Extract<JobMessage, { kind: "wait" }>,
  { id, nowMs }: Moment,
  terms: Pick<Conditions, "isOrdered"> & HoldTerms,
): JobStep {
  if (job.running?.token !== token) return refused(job, STALE);
  const change = new WaitsChange(job, nowMs);
  change.hasAttempt = true;
  const refusal = whyRefused(job, report, { steps, isOrdered: terms.isOrdered });
  if (refusal !== null) return unchanged(job, { kind: "done", refusal });
  const isApplied = apply(change, report, { id, nowMs, steps, terms });
  const { begun, ended, mailbox } = change.waits;
  const nextMs = nextTimeMs(change.waits);
  const reply: JobReply = {
    kind: "done",
    waits: { isApplied, begun, ended, signals: mailbox.length, nextMs },
  };
  const step = change.step(reply);
  if (change.waits.backoffs === job.waits?.backoffs) return step;
  // A step's retry is an event, also when its job isn't suspended for it.
  return {
    ...step,
    ...transitionTo(job, { waits: change.waits }, { nowMs, reply }),
  };
}

/** A job may store so many items, or chunks, in a full namespace, as it may a checkpoint. A fan-out then waits for room. */
export const ALWAYS_STORED_BYTES = 64 * 1024;

/** `items`: stores a page of a fan-out's items. */
export function storeItems(
  job: JobState,
  { token, batch, page, line, noRoom }: Extract<JobMessage, { kind: "items" }>,
  { nowMs }: Moment,
): JobStep {
  if (job.running?.token !== token) return refused(job, STALE);
  const change = new WaitsChange(job, nowMs);
  const { itemPages = {}, journalBytes = 0 } = change.waits;
  const pages = itemPages[batch];
  if (pages === undefined && Object.keys(itemPages).length >= JOURNAL_LINES_MAX) {
    return unchanged(job, { kind: "done", refusal: TOO_MANY });
  }
  if (noRoom !== undefined && journalBytes + utf8Bytes(line) > ALWAYS_STORED_BYTES) {
    return unchanged(job, { kind: "done", refusal: noRoom });
  }
  change.set({ itemPages: { ...itemPages, [batch]: Math.max(pages ?? 0, page + 1) } });
  change.writeCounted(itemsStream(batch, page), line);
  return change.step();
}

/** What the last report of an attempt changes in its job. If there is something new for it, it is due again at once. */
export function suspend(
  job: JobState,
  report: WaitReport,
  moment: Reporting,
): { readonly patch: JobPatch } & Pick<JobStep, "carries"> {
  const change = new WaitsChange(job, moment.nowMs);
  const isOutdated = !apply(change, report, moment);
  if (!isOutdated) endRenewal(change);
  const isDue = isOutdated || change.hasNews;
  const { seen = -1, seenBeforeRevision = seen } = change.waits;
  const waits = {
    ...change.waits,
    seen: report.known,
    notBegun: isOutdated && report.begin.length > 0 ? report.begin.map(waitId) : undefined,
    seenBeforeRevision: report.revision === undefined ? undefined : seenBeforeRevision,
  };
  const patch: JobPatch = isDue ? { state: "pending", runAtMs: moment.nowMs, waits } : {
    state: change.hasSignalReady ? "pending" : "scheduled",
    runAtMs: change.hasSignalReady ? moment.nowMs : nextTimeMs(waits),
    waits: { ...waits, suspended: true },
  };
  const { carries } = change;
  return { patch, ...(carries && { carries }) };
}

/** The waits of a job whose next attempt is to do `rerun` again. */
export function toRerun(waits: JobWaits, rerun: Rerun, hasOldLibrary = false): JobWaits {
  const sleeps = rerun.filter((one) => typeof one === "string").filter((id) =>
    id.startsWith("sleep:")
  );
  return {
    ...waits,
    rerun: rerun.filter((one) => typeof one !== "string"),
    oldRerunUntilMs: hasOldLibrary ? undefined : 0,
    ...(sleeps.length > 0 && {
      open: waits.open.filter((wait) => !sleeps.includes(waitId(wait))),
      dropped: [...new Set([...waits.dropped ?? [], ...sleeps])].slice(-JOURNAL_LINES_MAX),
    }),
  };
}

/** The step of `start` for a job with waits: those whose time has come end in the same commit. */
export function resume(job: JobState, nowMs: number, start: (job: JobState) => JobStep): JobStep {
  // A start may be committed a little ahead of its time.
  const change = new WaitsChange(job, Math.max(nowMs, job.runAtMs));
  change.hasAttempt = true;
  change.settle(change.isSuspended);
  const woken = { ...job, waits: { ...change.waits, suspended: undefined } };
  const step = start(woken);
  if (step.state === woken) return unchanged(job, step.reply);
  const tookSignal = change.waits.readByKey !== job.waits?.readByKey;
  if (tookSignal && step.state.running === null && job.spec.sla.cancelAfterMs !== undefined) {
    return withState(step, { ...step.state, waits: job.waits! }); // (waits.KS6)
  }
  const { carries } = change;
  return carries === undefined ? step : { ...step, carries };
}

/** `run-now` for a suspended job: its next sleep ends now. Without one, it is replayed for unread signals (waits.SK2). */
export function endSleep(job: JobState, { nowMs }: Moment): JobStep {
  const change = new WaitsChange(job, nowMs);
  const [sleep] = awaitedOf(change.waits).filter(({ kind }) => kind === "sleep")
    .sort((one, other) => one.untilMs! - other.untilMs!);
  if (sleep === undefined) change.replayFor(change.waits.mailbox);
  else change.end(sleep);
  return change.hasNews
    ? change.step()
    : refused(job, "the job waits for a signal or a child job, so it can't be run now");
}

/** False: the report is outdated (waits.W4). */
function apply(change: WaitsChange, report: WaitReport, moment: Reporting): boolean {
  const { ended, begun, open } = change.waits;
  if (report.known !== ended) return false;
  const added = newWaitsOf(change.job, report).map((wait) => opened(wait, change, moment));
  const awaited = new Set(report.awaited);
  const marked = [...open, ...added].map((wait): OpenWait => {
    const dormant = !awaited.has(waitId(wait)) || undefined;
    const takesKeyless = awaited.has(keylessMarkOf(waitId(wait))) || undefined; // (waits.SK2)
    const unheard = awaited.has(unheardMarkOf(waitId(wait))) || undefined; // (waits.KS7)
    const isAsBefore = takesKeyless === wait.takesKeyless && unheard === wait.unheard;
    const told = dormant || isAsBefore ? wait : { ...wait, takesKeyless, unheard };
    return dormant === wait.dormant ? told : withRenewalBegun({ ...told, dormant }, moment.nowMs);
  });
  if (marked.some((wait, at) => wait !== open[at])) change.set({ open: marked });
  if (added.length > 0) {
    const dropped = change.waits.dropped?.filter((id) =>
      !added.some((wait) => waitId(wait) === id)
    );
    change.set({ begun: begun + added.length, dropped, ...afterNewWaits(change.waits, added) });
  }
  if ((report.revision ?? 0) < STRICT_REVISION) {
    if (change.waits.isStrict) change.set({ isStrict: undefined });
  } else if (begun === 0 && added.length > 0) change.set({ isStrict: true });
  const backoffs = added.filter(({ failure }) => failure !== undefined).length;
  if (backoffs > 0) change.set({ backoffs: (change.waits.backoffs ?? 0) + backoffs });
  const awaitsNext = ({ signal, unheard }: OpenWait, at: number) =>
    signal !== undefined && !unheard && (at >= open.length || open[at]!.unheard);
  if (change.waits.handlingByKey && marked.some(awaitsNext)) {
    change.set({ handlingByKey: undefined });
  }
  change.settle(true);
  for (const wait of change.waits.open) {
    if (wait.kind === "each" && wait.fanOut === undefined) {
      change.end(wait, { result: JSON.stringify(NO_ITEMS) });
    }
  }
  return true;
}

function newWaitsOf({ waits = NO_WAITS }: JobState, { begin }: WaitReport): readonly NewWait[] {
  const ids = new Set(begin.length === 0 ? [] : waits.open.map(waitId));
  return begin.filter((wait) => !ids.has(waitId(wait)) && ids.add(waitId(wait)));
}

function opened(wait: NewWait, change: WaitsChange, moment: Reporting): OpenWait {
  const { kind, name, turn, check, after, stepsSince = 0 } = wait;
  const { nowMs, steps } = moment;
  const afterSteps = steps && Math.max(0, steps - stepsSince);
  const open = {
    kind,
    name,
    turn,
    check,
    sinceMs: nowMs,
    afterSteps,
    round: change.waits.begun,
    ...(after !== undefined && { after }),
  };
  if (wait.kind === "each" && wait.total === 0) return open;
  if (wait.kind === "call" || wait.kind === "each") {
    const compared = wait.kind === "call" && { payloadCheck: checkOf(wait.payload) };
    return { ...open, ...compared, ...beginChildren(change, wait, moment) };
  }
  const untilMs = wait.delayMs === undefined ? wait.untilMs : nowMs + wait.delayMs;
  const time = { untilMs, ...(wait.untilMs !== undefined && { isDate: true } as const) };
  if (wait.kind === "signal") return { ...open, ...time, signal: wait.signal };
  return { ...open, ...time, ...(wait.failure && { failure: wait.failure }) };
}
