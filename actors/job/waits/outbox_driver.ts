/**
 * ChildNewsDriver: tells parents and children the entries of their outbox, and brings fan-outs their next items, and
 * finished jobs their next undo.
 *
 * An entry counts as told only when its parent has room for no more children, or when a quota is full and the end of
 * another child will bring the next items. So whatever fails in between, the fan-out goes on later.
 * @module
 */
import { countsAsFailed } from "../deadlines/cancel_time.ts";
import type { MessageOutcome } from "../../../runtime/actor/envelope.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { checkParents } from "../../flow/rerun_driver.ts";
import { readDeadlocked } from "../../order/deadlock_driver.ts";
import type { OutboxItem, OutboxRoute } from "../../outbox/outbox.ts";
import type { OutboxSystem } from "../../outbox/outbox_driver.ts";
import type { FanOutQuotas } from "../quota/quota_counter.ts";
import { JOB_KIND } from "../codec.ts";
import type { FollowUp, JobMessage, JobReply } from "../messages.ts";
import { ownJob } from "../ownership.ts";
import type { JobState, Place } from "../state.ts";
import {
  attachedChildrenOf,
  BY_MAX_FAILURES,
  BY_PARENT,
  cancelledError,
  CHILD_OUTBOX,
  type ChildNews,
  childrenOf,
  childrenToSkipOf,
  type ChildRetry,
  childRetryTimeOf,
  endOf,
  expiryOf,
  hasLargeChild,
  keysAfterDeletionOf,
  type Leftovers,
  type RetriedJob,
  skippedEndOf,
} from "./outbox.ts";
import { isRetrying, pacesOf } from "./pace.ts";
import { verdictOn } from "./handled.ts";
import { callsHoldingJob, deferredEndOf, hasGivenUp, isExhausted } from "../failure/hold.ts";
import { fanOutOfItem } from "../submitting/child_ids.ts";
import { isHeldParent } from "./held_parent.ts";
import { readItems, readRepairedItems } from "./repair_driver.ts";
import { type ChildEnd, fanOutJournalsOf, isUndoing, type Vacancy } from "./state.ts";
import { nextUndoOf } from "./undo.ts";
import { readUndo } from "./undo_driver.ts";
import { isWindingDown, needsRecheck, undoersOf } from "./winding_down.ts";
import { readFirstAtWork, readProgress } from "./winding_down_driver.ts";

/** What one job is told. */
type Item =
  | {
    readonly kind: "ended";
    readonly end: ChildEnd;
    readonly atMs: number;
    readonly isWindingDown: boolean;
    readonly place: Place | undefined;
  }
  | { readonly kind: "fill" | "cancel" | "check" | "recheck" | "remind" | "give-up" }
  | { readonly kind: "over"; readonly key: ActorId }
  | { readonly kind: "revoke"; readonly stopLine: string | undefined }
  | { readonly kind: "item" | "holds-below"; readonly child: ActorId }
  | { readonly kind: "pass-on" | "late" }
  | { readonly kind: "judged"; readonly parent: ActorId; readonly handled: boolean }
  | { readonly kind: "leftovers"; readonly job: Leftovers }
  | { readonly kind: "retried"; readonly job: RetriedJob }
  | { readonly kind: "follow-up"; readonly followUp: FollowUp }
  | { readonly kind: "retry" } & ChildRetry
  | { readonly kind: "drop"; readonly streams: readonly string[] };

/** Journals that one commit deletes. Each has a page of a fan-out. */
const DROPPED_PER_COMMIT = 20;

/** For when a child is retried that must not start before it is cancelled, ms from now. */
const UNTIL_CANCELLED_MS = 600_000;

const CANCEL: JobMessage = { kind: "cancel", by: BY_PARENT };
const GIVE_UP: JobMessage = { kind: "give-up" };
const REVOKE: JobMessage = { kind: "revoke", by: BY_MAX_FAILURES };

export interface ChildNewsOptions {
  readonly system: OutboxSystem & Pick<ActorSystem, "journal" | "readAll">;
  readonly quotas: FanOutQuotas;
  /** Creates the job's successor. Rejects if that has to be repeated. */
  readonly passOnSignals: (id: ActorId) => Promise<void>;
  /** Releases or deletes a job that has lost the reservation of its unique key. Rejects likewise. */
  readonly settleLateJob: (id: ActorId) => Promise<void>;
  /** Lets the deadlines and the key of a deleted job end. Rejects likewise. */
  readonly endLeftovers: (job: Leftovers) => Promise<void>;
  /** Rejects likewise. */
  readonly listRetry: (job: RetriedJob) => Promise<void>;
  /** Rejects likewise. */
  readonly followUp: (followUp: FollowUp) => Promise<void>;
  /** Tells a unique key that its job has wound down. The key also asks by itself, so this may be lost. */
  readonly tellKey: (key: ActorId, jobId: ActorId) => void;
  readonly nowMs: () => number;
}

export class ChildNewsDriver {
  readonly #options: ChildNewsOptions;
  /** The children that may be about to be retried, once for each such call. They don't count as stopped. */
  readonly #retrying = new Set<{ readonly id: ActorId }>();
  readonly route: OutboxRoute<ChildNews, Item> = {
    outbox: CHILD_OUTBOX,
    items: itemsOf,
    deliver: (id, items) => this.#tell(id, items),
  };

  constructor(options: ChildNewsOptions) {
    this.#options = options;
  }

  /** Rejects if it has to be repeated. */
  async #tell(id: ActorId, items: readonly Item[]): Promise<void> {
    for (const item of items) {
      if (item.kind === "cancel") await this.#endWithParent(id);
      else if (item.kind === "revoke") await this.#revokeChildren(id, item.stopLine);
      else if (item.kind === "retry") await this.#retry(id, item);
      else if (item.kind === "judged") await this.#judge(id, item);
      else if (item.kind === "pass-on") await this.#options.passOnSignals(id);
      else if (item.kind === "late") await this.#options.settleLateJob(id);
      else if (item.kind === "leftovers") await this.#options.endLeftovers(item.job);
      else if (item.kind === "follow-up") await this.#options.followUp(item.followUp);
      else if (item.kind === "retried") await this.#options.listRetry(item.job);
      else if (item.kind === "over") this.#options.tellKey(item.key, id);
      else if (item.kind === "recheck") await this.#recheck(id);
      else if (item.kind === "remind") await this.#remind(id);
      else if (item.kind === "give-up") await this.#giveUpChildren(id);
      else if (item.kind === "holds-below") await this.#send(id, { ...item, kind: item.kind });
      else if (item.kind === "drop") await this.#drop(id, item.streams);
    }
    if (items.some(({ kind }) => kind === "check")) {
      await checkParents(this.#options.system, id, (to, message) => this.#send(to, message));
    }
    const ends = items.flatMap((item) => item.kind === "ended" ? item.end : []);
    const endedAtMs = items.flatMap((item) => item.kind === "ended" ? item.atMs : []);
    const places = items.flatMap((item) => item.kind === "ended" ? [item.place] : []);
    const windingDown = items.flatMap((item) =>
      item.kind === "ended" && item.isWindingDown ? actorId(item.end.jobId) : []
    );
    const mustFill = items.some(({ kind }) => kind === "fill");
    const children = items.flatMap((item) => item.kind === "item" ? [item.child] : []);
    if (children.length > 0) await this.#tellRetries(id, new Set(children));
    if (ends.length > 0 || mustFill) {
      await this.#tellParent(id, ends, { mustFill, endedAtMs, windingDown, places });
    }
  }

  /** Entries are told in any order, so the parent is read now, and again afterwards. The entry counts if it is gone. */
  async #judge(id: ActorId, entry: Extract<Item, { kind: "judged" }>): Promise<void> {
    let told: boolean | undefined;
    for (;;) {
      const parent = await this.#read(entry.parent);
      const handled = parent === undefined ? told ?? entry.handled : verdictOn(id, parent);
      if (handled === undefined || handled === told) return;
      await this.#send(id, { kind: "judged", handled });
      told = handled;
    }
  }

  /** A job that holds outlasts an ancestor's failure or cancellation, also if that one has not heard of it (job.DE1). */
  async #endWithParent(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    if (job?.finishedAtMs !== null) return void await this.#send(id, CANCEL);
    const parent = await this.#parentOf(job);
    const own = fanOutOfItem(id) ?? id;
    const mayBeUnaware = parent === undefined || parent.state === "failed" ||
      parent.state === "cancelled" && parent.cancelledBy !== BY_PARENT;
    const leadsToHold = mayBeUnaware && await this.#markCalls(id, job) ||
      callsHoldingJob(job.waits) ||
      parent?.waits?.open.some(({ child, holds }) => holds && child === own);
    await this.#send(id, leadsToHold && await this.#hasBrokenOff(parent) ? GIVE_UP : CANCEL);
  }

  /** Does for all jobs below this one what their news would. Tells whether one of them holds. */
  async #markCalls(id: ActorId, job: JobState): Promise<boolean> {
    let holds = isExhausted(job) || callsHoldingJob(job.waits);
    for (const child of attachedChildrenOf(job.waits)) {
      const below = await this.#read(child);
      if (below?.finishedAtMs !== null || !await this.#markCalls(child, below)) continue;
      await this.#send(id, { kind: "holds-below", child });
      holds = true;
    }
    return holds;
  }

  /** Tells whether the job, or the ancestor that it has ended with, has failed, or was cancelled or deleted. */
  async #hasBrokenOff(job: JobState | undefined): Promise<boolean> {
    if (job === undefined) return true;
    return job.state === "cancelled" && job.cancelledBy === BY_PARENT
      ? await this.#hasBrokenOff(await this.#parentOf(job))
      : job.state === "failed" || job.state === "cancelled" || deferredEndOf(job) !== undefined;
  }

  async #parentOf({ spec: { submittedBy } }: JobState): Promise<JobState | undefined> {
    return submittedBy && await this.#read(submittedBy);
  }

  /** Entries are told in any order, so the parent is read now. */
  async #giveUpChildren(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    if (job === undefined || !deferredEndOf(job)) return;
    const children = attachedChildrenOf(job.waits);
    await forChildren(job.waits, children, (child) => this.#send(child, GIVE_UP));
    const now = await this.#read(id);
    if (now !== undefined && !hasGivenUp(now)) {
      // It was retried meanwhile, and that news may have come first.
      return await forChildren(job.waits, children, (child) => this.#retry(child, { parent: id }));
    }
    await this.#endDeferred(id);
  }

  /** While a child is still at work, the job stays as it is: the news of that child's end comes here again (job.DE1). */
  async #endDeferred(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    const end = job && deferredEndOf(job);
    if (end === undefined) return;
    for (const childId of attachedChildrenOf(job!.waits)) {
      const child = await this.#read(childId);
      if (child !== undefined && (child.finishedAtMs === null || isUndoing(child))) return;
    }
    await this.#send(id, { kind: "end-deferred", sinceMs: end.sinceMs });
  }

  async #revokeChildren(id: ActorId, stopLine: string | undefined): Promise<void> {
    await this.#pace(id);
    if (stopLine) await this.#send(id, { kind: "amend", amendment: { log: [stopLine] } });
  }

  /** Entries are told in any order, so the children are read now. */
  async #tellRetries(id: ActorId, children: ReadonlySet<ActorId>): Promise<void> {
    const waits = (await this.#read(id))?.waits;
    const paces = pacesOf(waits);
    // A retry of the parent takes the errors from its children without news, so those that others wait for are read too.
    const doesWait = paces.some(([child, pace]) => pace === "wait" && children.has(child));
    const paced = paces.filter(([child, pace]) => children.has(child) || doesWait && pace === "go")
      .map(([child]) => child);
    if (paced.length === 0) return;
    const retries: [ActorId, boolean][] = [];
    await forChildren(waits, paced, async (child) => {
      const job = await this.#read(child);
      // One that has failed since counts until its end is told.
      if (job?.finishedAtMs === null) retries.push([child, isRetrying(job)]);
    });
    await this.#tellParent(id, [], { retries });
    await this.#pace(id, children);
  }

  /** Gives the children their orders. The parent is read now, because a repair may have begun since an entry was made. */
  async #pace(id: ActorId, only?: ReadonlySet<ActorId>): Promise<void> {
    const waits = (await this.#read(id))?.waits;
    const isMeant = (child: ActorId) => only?.has(child) ?? true;
    // A repair takes them in the order of their ends.
    const skipped = childrenToSkipOf(waits).filter(isMeant);
    await forChildren(waits, skipped, (child) => this.#send(child, REVOKE));
    const paces = pacesOf(waits).filter(([child]) => isMeant(child));
    await forChildren(waits, paces, ([child, pace]) => this.#send(child, { kind: "pace", pace }));
  }

  async #drop(id: ActorId, streams: readonly string[]): Promise<void> {
    for (let at = 0; at < streams.length; at += DROPPED_PER_COMMIT) {
      const some = streams.slice(at, at + DROPPED_PER_COMMIT);
      await this.#send(id, { kind: "drop-journals", streams: some });
    }
  }

  /** Takes the children that have stopped off the job's list. That waits for its undos, which wait for them anyway. */
  async #checkLeftChildren(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    if (job?.leftChildren === undefined || isUndoing(job)) return;
    const { ids, version } = job.leftChildren;
    if (this.#retrying.values().some((child) => ids.includes(child.id))) {
      throw new Error("a child is being retried");
    }
    const { over } = await readProgress(this.#options.system, ids);
    if (over.length > 0) await this.#send(id, { kind: "children-stopped", ids: over, version });
  }

  /** Makes up for news that will never come, from the jobs that this one waits for and then for itself (waits.WD3). */
  async #recheck(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    if (job === undefined || !isWindingDown(job)) return;
    await this.#endDeadlock(id);
    if (!needsRecheck(job, this.#options.nowMs())) return;
    const first = await readFirstAtWork(this.#options.system, job);
    if (first !== undefined) await this.#recheck(first.id);
    const lost: ChildEnd[] = [];
    for (const jobId of undoersOf(job)) {
      const child = await this.#read(jobId);
      if (child === undefined) {
        lost.push({ jobId, state: "cancelled", error: cancelledError(jobId, "deleted") });
      } else if (child.finishedAtMs !== null && !isWindingDown(child)) {
        lost.push(endOf(jobId, child));
      }
    }
    await this.#tellParent(id, lost);
  }

  async #endDeadlock(id: ActorId): Promise<void> {
    const place = await readDeadlocked(this.#options.system, id);
    if (place !== undefined) await this.#send(place[0], { kind: "go-ahead", ticket: place[1] });
  }

  /** (waits.HP2) */
  async #remind(id: ActorId): Promise<void> {
    if (await this.#holdsChildren(id, { isReminder: true })) return await this.#recheck(id);
    const job = await this.#read(id);
    if (job === undefined || job.finishedAtMs !== null && !isUndoing(job)) return;
    const children = attachedChildrenOf(job.waits);
    await forChildren(job.waits, children, (child) => this.#retry(child, { parent: id }));
    await this.#tellParent(id, [], { mustFill: true });
  }

  /** (waits.HP1) */
  async #holdsChildren(id: ActorId, terms: { readonly isReminder?: true } = {}): Promise<boolean> {
    return (await this.#send(id, { kind: "hold-children", ...terms }))?.kind === "done";
  }

  async #retry(id: ActorId, terms: ChildRetry): Promise<void> {
    const child = { id };
    this.#retrying.add(child);
    await this.#retryIfAwaited(id, terms).finally(() => this.#retrying.delete(child));
  }

  /**
   * Entries are told in any order: the parent may have ended again, or continued as new, and its cancellation have come
   * before this retry.
   */
  async #retryIfAwaited(id: ActorId, { parent: parentId, keepsFailed }: ChildRetry): Promise<void> {
    const [child, before] = await Promise.all([this.#read(id), this.#read(parentId)]);
    const awaited = childrenOf(before?.waits).find((one) => one.id === id);
    const isGivenUp = child && deferredEndOf(child)?.as === "cancelled";
    if (awaited === undefined || child && isExhausted(child) && !isGivenUp) return; // (job.EX1)
    if (child && (staysFinished(child, awaited) || keepsFailed && countsAsFailed(child))) { // (waits.W12)
      return await this.#tellParent(parentId, [endOf(id, child)], { isRetry: true });
    }
    const isUnstarted = child?.state === "cancelled" && child.startedAtMs === null;
    if (isUnstarted && childrenToSkipOf(before?.waits).includes(id)) { // (waits.MF1)
      return await this.#tellParent(parentId, [skippedEndOf(id, child)], { isRetry: true });
    }
    // Another job may have the parent's key.
    if (!awaited.detached && before!.finishedAtMs !== null) {
      if (!isUndoing(before!)) return;
      if (child?.state === "cancelled" && !isWindingDown(child)) {
        return await this.#tellParent(parentId, [endOf(id, child)], { isRetry: true });
      }
    } else if (!awaited.detached && isHeldParent(before!)) {
      // It may have got its turn meanwhile, or ended.
      if (await this.#holdsChildren(parentId)) return;
      return await this.#retryIfAwaited(id, { parent: parentId, keepsFailed });
    }
    // (waits.HP1) Such a parent has ended, and only needs to hear that this child is cancelled.
    const atMs = !awaited.detached && isHeldParent(before!)
      ? this.#options.nowMs() + UNTIL_CANCELLED_MS
      : childRetryTimeOf(before);
    const reply = await this.#send(id, {
      kind: "retry",
      keepsTime: true,
      byParent: true,
      // With this, a purged child answers that it is missing.
      onBehalfOf: {},
      ...(atMs > 0 && { atMs }),
    });
    if (reply?.kind === "refused" && reply.isTooEarly) throw new Error(reply.why);
    if (reply?.kind === "refused" && reply.isUndone) {
      const message = `the child job ${id} can't be retried: ${reply.why}`;
      const error = { name: "RetryRefused", message };
      return await this.#tellParent(parentId, [{
        jobId: id,
        state: "failed",
        error,
        ...child && keysAfterDeletionOf(child),
      }], { isRetry: true });
    }
    if (reply === undefined || reply.kind === "missing") {
      const error = cancelledError(id, "deleted");
      return await this.#tellParent(parentId, [{ jobId: id, state: "cancelled", error }], {
        isRetry: true,
      });
    }
    const parent = await this.#read(parentId);
    const hasEnded = parent?.finishedAtMs !== null || parent.run !== before?.run;
    if (awaited.detached) return;
    if (hasEnded) await this.#endWithParent(id);
    else if (deferredEndOf(parent)) await this.#send(id, GIVE_UP);
  }

  /** Undefined if there is no such job, or it can't be read. */
  async #read(id: ActorId): Promise<JobState | undefined> {
    const stored = await this.#options.system.read(id);
    return ownJob(stored, {});
  }

  async #tellParent(
    id: ActorId,
    ends: readonly ChildEnd[],
    {
      mustFill = false,
      retries = [] as readonly (readonly [ActorId, boolean])[],
      /** The child is among those being retried, so no check could pass. Its own news has brought one. */
      isRetry = false,
      endedAtMs = [] as readonly number[],
      windingDown = [] as readonly ActorId[],
      places = [] as readonly (Place | undefined)[],
    } = {},
  ): Promise<void> {
    let hasLeftChildren = false;
    const ask = async (message: JobMessage) => {
      const reply = await this.#send(id, message);
      hasLeftChildren ||= reply?.kind === "done" && reply.hasLeftChildren === true;
      const next = reply?.kind === "done" ? reply.children : undefined;
      if (next?.paces) await this.#pace(id);
      return next;
    };
    let next = await ask({ kind: "children-ended", ends, endedAtMs, windingDown, places, retries });
    await Promise.all(
      (next?.toRetry ?? []).map((child) => this.#retry(actorId(child), { parent: id })),
    );
    while (next?.again) next = await ask({ kind: "children-ended", ends, endedAtMs, places });
    if (next?.defers) await this.#endDeferred(id);
    if (next?.undoes) await this.#undoNext(id);
    if (hasLeftChildren && !isRetry) await this.#checkLeftChildren(id);
    while (next?.vacancy) {
      if (next.vacancy.isHeld && await this.#holdsChildren(id)) return;
      const items = await this.#nextItems(id, next.vacancy);
      if (items === undefined && (mustFill || next.vacancy.isIdle)) {
        throw new Error("a quota is full, or a purged child still has its id");
      }
      next = items && await ask(items);
      while (next?.again) next = await ask({ kind: "children-ended", ends: [] });
    }
  }

  /** While a child is still at work, nothing is undone: the news of its end comes here again (waits.U1). */
  async #undoNext(id: ActorId): Promise<void> {
    const job = await this.#read(id);
    const undo = job && nextUndoOf(job);
    if (job === undefined || undo === undefined) return;
    for (const childId of job.waits?.undone ? [] : attachedChildrenOf(job.waits)) {
      const child = await this.#read(childId);
      if (child !== undefined && (child.state !== "cancelled" || isUndoing(child))) return;
    }
    // (waits.HP1)
    if (isHeldParent(job) && await this.#holdsChildren(id)) return await this.#endDeadlock(id);
    const message = await readUndo({
      journal: (query) => this.#options.system.journal(query),
      job: (id) => this.#read(id),
    }, { id, job, undo });
    if (message !== undefined) await this.#send(id, message);
  }

  /** Undefined if the quotas allow none. */
  async #nextItems(id: ActorId, vacancy: Vacancy): Promise<JobMessage | undefined> {
    const { system } = this.#options;
    const { base, created, pageStart, room, repair } = vacancy;
    if (repair !== undefined) {
      const mayCreate = async (payload: string, isIdle: boolean) =>
        (await this.#withinQuotas([payload], { ...vacancy, isIdle })).length > 0;
      return await readRepairedItems(system, { id, vacancy, repair, mayCreate });
    }
    const rest = (await readItems(system, id, vacancy)).slice(created - pageStart);
    const payloads = await this.#withinQuotas(rest.slice(0, room), vacancy);
    if (payloads.length === 0 && rest.length > 0) return undefined;
    return { kind: "fill", base, created, payloads, endsPage: payloads.length === rest.length };
  }

  /** The first of the payloads, as far as the quotas allow them. Waiting parents never block one child (quota.QB5). */
  async #withinQuotas(
    payloads: readonly string[],
    { job, isIdle }: Vacancy,
  ): Promise<readonly string[]> {
    const { quotas } = this.#options;
    if (!quotas.holds(job)) return payloads;
    await quotas.count();
    const full = payloads.findIndex((payload, at) =>
      (isIdle && at === 0
        ? quotas.takeOnlyChild({ ...job, payload })
        : quotas.take([{ ...job, payload }])) !== null
    );
    return full < 0 ? payloads : payloads.slice(0, full);
  }

  /** Resolves with the job's reply; with undefined if there is no such job, or it can't be read. */
  #send(id: ActorId, message: JobMessage): Promise<JobReply | undefined> {
    const { router } = this.#options.system;
    return new Promise((resolve, reject) =>
      router.send({ kind: JOB_KIND, id }, { lane: "user", message }, (settled) => {
        const outcome = settled as MessageOutcome<JobReply>;
        if (outcome.kind === "handled") resolve(outcome.reply);
        else if (outcome.kind === "missing" || settled.unreadable !== undefined) resolve(undefined);
        else reject(new Error(`the job didn't handle the message: ${outcome.kind}`));
      })
    );
  }
}

/** Large children are read one at a time. */
async function forChildren<Child>(
  waits: JobState["waits"],
  children: readonly Child[],
  work: (child: Child) => Promise<unknown>,
): Promise<void> {
  if (!hasLargeChild(waits)) await Promise.all(children.map(work));
  else for (const child of children) await work(child);
}

function staysFinished(child: JobState, { detached }: { detached?: true | undefined }): boolean {
  if (child.state !== "cancelled" || expiryOf(child) !== null) return child.state === "completed";
  return detached === true;
}

function itemsOf(
  news: ChildNews,
  { atMs }: { readonly atMs: number },
): readonly OutboxItem<Item>[] {
  if (news.followUp) {
    const { from: to, ...followUp } = news.followUp;
    return [{ to, item: { kind: "follow-up", followUp } }];
  }
  if (news.retried) {
    return [{ to: news.retried.jobId, item: { kind: "retried", job: news.retried } }];
  }
  if (news.remind) return [{ to: news.remind, item: { kind: "remind" } }];
  const { ended, fill, cancel = [], revoke, stopLine, retry, drop, check = [], passOn } = news;
  const { item, holds, giveUp, over, recheck, late, leftovers, readsLarge } = news;
  const size = readsLarge && { isLarge: true };
  const items: OutboxItem<Item>[] = cancel.map((to) => ({ to, item: { kind: "cancel" }, ...size }));
  if (retry) {
    const { children, ...terms } = retry;
    for (const to of children) items.push({ to, item: { kind: "retry", ...terms }, ...size });
  }
  for (const { child: to, handled } of news.judged?.verdicts ?? []) {
    items.push({ to, item: { kind: "judged", parent: news.judged!.parent, handled }, ...size });
  }
  // A check reads results of any size.
  for (const to of check) items.push({ to, item: { kind: "check" }, isLarge: true });
  if (ended) {
    items.push({
      to: ended.parent,
      item: {
        kind: "ended",
        end: ended.end,
        atMs,
        isWindingDown: ended.isWindingDown === true,
        place: ended.place,
      },
    });
  }
  if (item) items.push({ to: item.parent, item: { kind: "item", child: item.child } });
  if (holds) items.push({ to: holds.parent, item: { kind: "holds-below", child: holds.child } });
  if (giveUp) items.push({ to: giveUp, item: { kind: "give-up" } });
  if (revoke) items.push({ to: revoke, item: { kind: "revoke", stopLine }, ...size });
  if (fill) items.push({ to: fill, item: { kind: "fill" } });
  if (over) items.push({ to: over.jobId, item: { kind: "over", key: over.key } });
  if (recheck) items.push({ to: recheck, item: { kind: "recheck" } });
  if (passOn) items.push({ to: passOn, item: { kind: "pass-on" } });
  if (late) items.push({ to: late, item: { kind: "late" } });
  if (leftovers) items.push({ to: leftovers.id, item: { kind: "leftovers", job: leftovers } });
  if (drop) {
    items.push({ to: drop.parent, item: { kind: "drop", streams: fanOutJournalsOf(drop) } });
  }
  return items;
}
