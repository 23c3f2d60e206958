/**
 * Collector: brings items into the lists of their keys.
 *
 * Intuition: the items of a key (and of a variant: variant_driver.ts) go in rounds, one at a time. A round looks for their receipts, and offers the items
 * that have none to the key's latest job. Once that has closed, the key's actor admits the next job in its place.
 *
 * Invariants: collect.C1. An item is answered only when it is durable. collect.C2. It is in one list, however often it is
 * repeated, and through whichever nodes: receipts are read after it is known which lists have closed, and the open one
 * knows its own items. collect.C3. The items of a line keep the order of their calls. When one fails, those behind it fail too, so
 * that they can be repeated in their order. collect.C5. All tries of an item go to the lists of one line (item_lines.ts).
 * Not here: the list itself (actors/job/collect/), and its place in an ordered key (list_order.ts).
 * @module
 */
import { optionsOfItem, withoutItems } from "../../../actors/job/collect/additions.ts";
import {
  additionOf,
  closed,
  isOpen,
  type Item,
  offer,
  type OpenSpec,
  withAddition,
} from "../../../actors/job/collect/list.ts";
import { countAlike } from "../../../actors/job/collect/option_table.ts";
import {
  decodeReceipt,
  draftOfReceipt,
  itemIdOf,
  listKeyHash,
  type Receipt,
  receiptId,
  receiptKeptMs,
} from "../../../actors/job/collect/receipts_driver.ts";
import { listIdIn, type ListLine, nameOfLine } from "../../../actors/job/collect/variant_driver.ts";
import { decodeJob, JOB_KIND, newJob } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { SUBMITTED_ACTORS_MAX } from "../../../actors/job/submitting/submission.ts";
import { VALUE_BYTES_MAX } from "../../../actors/job/value_limit.ts";
import { joinKeys } from "../../../actors/order/join_driver.ts";
import type { PageMark } from "../../../actors/order/page.ts";
import { readPageMark } from "../../../actors/order/standing_driver.ts";
import { keyIdOf } from "../../../actors/order/turns.ts";
import { decodeUniqueKey, uniqueKeyId } from "../../../actors/unique/behaviour.ts";
import type { AskOutcome } from "../../../runtime/actor/behaviour.ts";
import { delay } from "../../../runtime/async.ts";
import { errorOf, Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId, isActorId } from "../../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../../runtime/snapshot.ts";
import { jobChangeOf } from "../../events/buffered_feed.ts";
import { recordOf, recordOfState } from "../record.ts";
import type { JobRecord } from "../requests.ts";
import { createWithinQuota, reserveChange } from "../reserve_quota.ts";
import type { JobNaming, Submission, SubmitOutcome } from "../service.ts";
import { isSameRequest } from "./fingerprint.ts";
import { agreeOnLine } from "./item_lines.ts";
import { KeyLines, type Rounds, type Waiting } from "./key_lines.ts";
import { giveUpReservation, joiningOf, keepsOrder } from "./list_order.ts";
import type { SubmissionDeps } from "./needs.ts";
import { askForKey, BUSY_MS_MAX, BUSY_PAUSE_MS } from "./shared_key.ts";
import { namedId } from "./submission.ts";

/** The items of one round: as many as one commit has room for the receipts of. */
const ROUND_ITEMS_MAX = SUBMITTED_ACTORS_MAX;

/** An item that waits for its round. */
interface Request extends Item, Waiting {
  readonly spec: OpenSpec;
  readonly naming: JobNaming;
  line: ListLine;
  /** No other try of it can take another line. */
  isLineSure: boolean;
  /** The id of its receipt, if it has an `id`. */
  readonly receipt: ActorId | undefined;
}

/** It holds nothing for a key without items under way. */
export class Collector {
  /** (collect.C3) */
  readonly #lines = new KeyLines<Request>({
    plural: "items",
    whyBehind: "an earlier item of its list could not be submitted; repeat them in their order",
    roundsOf: (_, waiting) => new ListsOfKey(waiting[0]!.line, waiting),
  });

  /** Rejects with a `Fault`, or with `Refused`. */
  submit(deps: SubmissionDeps, spec: OpenSpec, naming: JobNaming): Promise<SubmitOutcome> {
    const hash = listKeyHash(spec);
    const answer = Promise.withResolvers<SubmitOutcome>();
    const id = idOf(naming);
    const receipt = id === undefined ? undefined : receiptId(hash, id);
    const { variant } = spec.collect;
    // In an ordered key no item may pass another, so one with other options closes the list.
    const line = { hash, variant: keepsOrder(deps, spec) ? undefined : variant || undefined };
    return this.#lines.submit(nameOfLine(line), {
      line,
      isLineSure: id === undefined || variant === undefined && naming.kind !== "idempotent",
      deps,
      spec,
      naming,
      answer,
      payload: spec.payload,
      id,
      receipt,
    });
  }
}

/** The `id` of an item that has a name. */
export function idOf(naming: JobNaming): string | undefined {
  if (naming.kind === "own") return itemIdOf(`id ${naming.id}`);
  return naming.kind === "idempotent" ? itemIdOf(`key ${naming.key}`) : undefined;
}

/**
 * The job that an earlier try has made if the handler didn't collect yet. A client's first try can't have one, and most
 * items are such.
 */
function plainIdOf({ naming }: Request): ActorId | undefined {
  if (naming.kind === "gated" || naming.kind === "own" && naming.isFirstTry) return undefined;
  const id = namedId(naming);
  return id !== undefined && isActorId(id) ? id : undefined;
}

async function mayBePurged({ deps: { receipts }, spec, naming }: Request): Promise<boolean> {
  if (naming.kind !== "own" || naming.triedAtMs === undefined) return false;
  const tried = { triedAtMs: naming.triedAtMs, keptMs: receiptKeptMs(spec, naming) };
  return await receipts?.mayBePurged(tried) ?? false;
}

/** One that can't be read fails only the repetitions of its own item. */
function receiptIn(stored: Snapshot): Receipt | Error {
  try {
    return decodeReceipt(stored);
  } catch (error) {
    return errorOf(error);
  }
}

/** Undefined: the record is something else, such as the relay that brings the item. */
function asReceipt(plain: Snapshot, { spec }: Request): Receipt | undefined {
  const made = plain.kind === JOB_KIND ? decodeJob(plain).spec : undefined;
  if (made?.name !== spec.name || made.queue !== spec.queue) return undefined;
  return { jobId: plain.id, fingerprint: made.fingerprint ?? undefined };
}

/** What is known of a key. */
interface Latest {
  /** The key has a record. */
  readonly exists: boolean;
  /** Its latest job; null: it has had none. */
  readonly jobId: ActorId | null;
  /** False: that job is known to have closed, or there is none. */
  readonly mayBeOpen: boolean;
  /** As in `KeyHolder`. */
  readonly pageMark?: PageMark | undefined;
}

class ListsOfKey implements Rounds {
  sent = 0;
  #latest: Latest | undefined;
  #busyMs = 0;

  constructor(private readonly line: ListLine, private readonly waiting: Request[]) {}

  async round(): Promise<void> {
    const { deps } = this.waiting[0]!;
    this.sent = 1;
    const latest = this.#latest ??= await this.#readKey(deps);
    const fresh = await this.#withoutRepetitions(deps, this.#nextItems()); // (collect.C2)
    if (fresh.length === 0) return;
    const items = await this.#ofThisLine(fresh);
    if (items.length === 0) return await this.#passOnFirst();
    this.sent = items.length;
    const isBusy = latest.mayBeOpen
      ? await this.#offer(deps, latest, items) === "busy"
      : await this.#begin(deps, latest, items) === "busy";
    this.#busyMs = isBusy ? this.#busyMs + BUSY_PAUSE_MS : 0;
    if (this.#busyMs >= BUSY_MS_MAX) {
      throw new Fault("job.submit", "overloaded", { message: "the list can't take items now" });
    }
    if (isBusy) await delay(BUSY_PAUSE_MS, { clock: deps.clock });
  }

  /** The first items, as far as no other try has taken them to another line (collect.C5). */
  async #ofThisLine(items: Request[]): Promise<Request[]> {
    const unsure = items.filter(({ isLineSure }) => !isLineSure);
    await Promise.all(unsure.map(async (item) => {
      item.line = await agreeOnLine(item.deps, item.id!, item.line);
      item.isLineSure = true;
    }));
    const end = items.findIndex(({ line }) => line.variant !== this.line.variant);
    return end < 0 ? items : items.slice(0, end);
  }

  /** Those behind it wait (collect.C3). */
  async #passOnFirst(): Promise<void> {
    const alone = this.waiting.slice(0, 1);
    const other = new ListsOfKey(alone[0]!.line, alone);
    while (alone.length > 0) await other.round();
    this.waiting.shift();
  }

  async #readKey({ system }: SubmissionDeps): Promise<Latest> {
    const found = await system.read(uniqueKeyId(nameOfLine(this.line)));
    const holder = found && decodeUniqueKey(found).holder;
    const jobId = holder ? actorId(holder.jobId) : null;
    return {
      exists: found !== undefined,
      jobId,
      mayBeOpen: jobId !== null,
      pageMark: holder?.pageMark,
    };
  }

  /** The first items that fit into one commit. A repetition of one of them waits for its receipt, and one with a reserved place goes alone. */
  #nextItems(): Request[] {
    const ids = new Set<string | undefined>();
    let chars = 0;
    const items = this.waiting.slice(0, ROUND_ITEMS_MAX);
    const end = items.findIndex(({ id, payload, deps }, at) => {
      if (at > 0 && (deps.reserved ?? items[0]!.deps.reserved) !== undefined) return true;
      const isRepeated = id !== undefined && ids.has(id);
      ids.add(id);
      return (chars += payload.length) > VALUE_BYTES_MAX && at > 0 || isRepeated;
    });
    return end < 0 ? items : items.slice(0, end);
  }

  /** Answers those that are in a list already, or may have been, and returns the others. */
  async #withoutRepetitions(deps: SubmissionDeps, items: Request[]): Promise<Request[]> {
    const named = items.filter(({ id }) => id !== undefined);
    if (named.length === 0) return items;
    const confirm = deps.system.beginReads?.();
    const receiptIds = named.map(({ receipt }) => receipt!);
    const plainIds = named.map(plainIdOf);
    const ids = [...receiptIds, ...plainIds.filter((id) => id !== undefined)];
    const found = await deps.system.readAll(ids);
    const outcomes = new Map<Request, SubmitOutcome | Error>();
    const lists = new Map<string, JobRecord>();
    let nextPlain = receiptIds.length;
    for (const [at, item] of named.entries()) {
      const plain = plainIds[at] && found[nextPlain++];
      const receipt = found[at] ? receiptIn(found[at]) : plain && asReceipt(plain, item);
      if (receipt instanceof Error) outcomes.set(item, receipt);
      else if (receipt) {
        const list = lists.get(receipt.jobId) ?? await shownList(item, actorId(receipt.jobId));
        lists.set(receipt.jobId, list);
        outcomes.set(item, repeatedOutcome(item, receipt, list));
      } else if (item.naming.mayBeDeleted || await mayBePurged(item)) {
        outcomes.set(item, { kind: "untraceable", id: this.line.hash, hasKey: true });
      }
    }
    if (outcomes.size === 0) return items;
    await confirm?.(); // (submit.U6)
    if (lists.size > 0 && items.some(({ spec }) => keepsOrder(deps, spec))) {
      // The try that began the latest list, maybe only just now, may have ended before that took its place.
      const { jobId } = await this.#readKey(deps);
      if (jobId !== null && lists.has(jobId)) await joinKeyOf(deps, jobId);
    }
    const others = items.filter((item) => !outcomes.has(item));
    this.waiting.splice(0, items.length, ...others);
    for (const [{ answer }, outcome] of outcomes) {
      if (outcome instanceof Error) answer.reject(outcome);
      else answer.resolve(outcome);
    }
    return others;
  }

  async #offer(deps: SubmissionDeps, latest: Latest, items: Request[]): Promise<"busy" | void> {
    const { system, clock, queues, quotas } = deps;
    const jobId = latest.jobId!;
    const { spec } = items[0]!;
    const ordered = items.find(({ spec }) => keepsOrder(deps, spec))?.spec;
    const joining = ordered && await joiningOf(deps, ordered, { jobId, since: latest.pageMark });
    if (quotas?.holds(spec)) {
      const after = { queue: spec.queue, payload: additionOf(items).payloads };
      await reserveChange(quotas, { before: { ...after, payload: "" }, after });
    }
    const asked = await system.ref<JobMessage, JobReply>(JOB_KIND, jobId).ask({
      kind: "collect",
      items: items.map(({ id, payload }) => ({ id, payload })),
      options: items.map((item) => optionsOfItem(item.spec)),
      ...(joining?.kind === "closes" && { closes: true }),
      receipts: this.#receipts(items, { jobId, nowMs: clock.wallMs() }),
    }, { needsRoom: !deps.areAccepted });
    const isGone = asked.kind === "missing" || asked.kind === "crashed" && asked.unreadable;
    if (asked.kind !== "replied" && !isGone) return unreplied(asked.kind);
    const record = asked.kind === "replied"
      ? recordOf(asked.snapshot, { nowMs: clock.wallMs(), queues })
      : undefined;
    const mayBeOpen = record !== undefined && isOpen(record.job.spec);
    this.#latest = { ...latest, mayBeOpen };
    if (asked.kind !== "replied" || asked.reply.kind !== "done" || record === undefined) return;
    // The next job of the key must not get a place before this one.
    if (!mayBeOpen) await joinKeys(deps, [asked.snapshot]);
    const { taken, isNextKnown } = asked.reply.list!;
    if (taken > 0 && joining?.kind === "joins" && joining.mark) {
      await giveUpReservation(deps, spec, { list: jobId, mark: joining.mark });
    }
    this.#answer(taken, () => ({ kind: "merged", how: "collected", record }));
    if (isNextKnown) this.#answer(1, () => ({ kind: "replayed", record }));
  }

  /** Has the key admit a new job with the first of the items. */
  async #begin(deps: SubmissionDeps, latest: Latest, items: Request[]): Promise<"busy" | void> {
    const { system, clock, queues, feed, reserved } = deps;
    const first = items[0]!.spec;
    const isOrdered = keepsOrder(deps, first);
    const pageMark = isOrdered ? await readPageMark(system, keyIdOf(first), reserved) : undefined;
    const nowMs = clock.wallMs();
    const jobId = listIdIn(this.line, reserved?.place[0].split("@")[1] ?? deps.ids.next(nowMs));
    // An item that needs a place can't be in a list that takes none.
    const end = isOrdered ? -1 : items.findIndex(({ spec }) => keepsOrder(deps, spec));
    const alike = items.slice(0, countAlike(first, items.map(({ spec }) => spec)));
    const { taken, isFull } = offer(first, end < 0 ? alike : alike.slice(0, end));
    const list = newList(first, { items: taken, nowMs });
    const runAtMs = isFull ? nowMs : list.runAtMs;
    const spec: JobSpec = { ...isFull ? closed(list) : list, runAtMs };
    const asked = await createWithinQuota(deps.quotas, {
      jobs: [spec],
      create: async () => {
        const asked = await askForKey(deps, { hash: nameOfLine(this.line), found: latest }, {
          kind: "admit",
          instead: latest.jobId,
          ...(!latest.exists && { isNew: true }),
          holder: {
            jobId,
            dueAtMs: runAtMs,
            untilMs: null,
            keptToMs: nowMs,
            ...(pageMark && { pageMark }),
          },
          spec,
          hasNewId: reserved === undefined,
          receipts: this.#receipts(items.slice(0, taken.length), { jobId, nowMs }),
        });
        if (asked.kind !== "replied") return asked.kind;
        return asked.reply.kind === "admitted"
          ? { kind: "accepted", atMs: asked.reply.atMs } as const
          : "outrun";
      },
    });
    if (asked === "outrun" || asked === "missing") return void (this.#latest = undefined);
    if (typeof asked === "string") return unreplied(asked);
    this.#latest = { exists: true, jobId, mayBeOpen: !isFull, pageMark };
    const job = newJob(spec, asked.atMs);
    feed.publish(jobChangeOf({ id: jobId, version: 1, atMs: asked.atMs, after: job }));
    if (isOrdered) await joinKeyOf(deps, jobId);
    const place = { id: jobId, version: 1, shard: system.shardOf(jobId) };
    const record = recordOfState({ ...job, spec: withoutItems(spec) }, place, { nowMs, queues });
    this.#answer(
      taken.length,
      (at) =>
        at === 0 ? { kind: "accepted", record } : { kind: "merged", how: "collected", record },
    );
  }

  /** Of those items that have an id, in their order. */
  #receipts(
    items: readonly Request[],
    { jobId, nowMs }: { readonly jobId: ActorId; readonly nowMs: number },
  ): Omit<Draft, "shard">[] {
    return items.flatMap(({ receipt: id, spec, naming }) => {
      if (id === undefined) return [];
      const keptMs = receiptKeptMs(spec, naming.kind === "own" ? naming : {});
      const goesWithList = naming.kind === "own" && naming.isOfClient;
      const short = naming.kind === "idempotent" ? naming.withoutWait : undefined;
      const withoutWait = short && spec.fingerprint?.startsWith(short) ? undefined : short;
      const receipt = { jobId, fingerprint: spec.fingerprint ?? undefined, withoutWait };
      return draftOfReceipt(receipt, { id, nowMs, keptMs, queue: spec.queue, goesWithList });
    });
  }

  /** (collect.C1) */
  #answer(count: number, outcomeOf: (at: number) => SubmitOutcome): void {
    this.waiting.splice(0, count).forEach(({ answer }, at) => answer.resolve(outcomeOf(at)));
  }
}

/** The open list that these items begin at `nowMs`. */
function newList(
  { collect: { variant: _, ...collect }, ...first }: OpenSpec,
  { items, nowMs }: { readonly items: readonly Item[]; readonly nowMs: number },
): OpenSpec {
  const empty = { ...first, collect, runAtMs: nowMs + collect.waitMs, fingerprint: null };
  return withAddition(empty, additionOf(items), 0);
}

/** (submit.OS1) The job is stored, so a failure leaves the outcome of its items unknown. */
async function joinKeyOf(deps: SubmissionDeps, jobId: ActorId): Promise<void> {
  const stored = await deps.system.read(jobId).catch((cause) => {
    const message = "the list could not take its place in its ordered key";
    throw new Fault("job.submit", "timeout", { message, cause });
  });
  await joinKeys(deps, stored ? [stored] : []);
}

/** A list as a sender sees it. One that is gone is shown as this item would have made it. */
async function shownList({ deps, spec }: Request, id: ActorId): Promise<JobRecord> {
  const { system, clock, queues } = deps;
  const nowMs = clock.wallMs();
  const found = await system.read(id);
  const stored = found && decodeJob(found);
  const alone = closed({ ...spec, collect: { ...spec.collect, count: 1 } });
  const job = stored === undefined || stored.purged ? newJob(alone, nowMs) : stored;
  const shown = { ...job, spec: withoutItems(job.spec) };
  const place = found ?? { id, version: 1, shard: system.shardOf(id) };
  return recordOfState(shown, place, { nowMs, queues });
}

function repeatedOutcome(
  { spec, naming }: Request,
  receipt: Receipt,
  record: JobRecord,
): SubmitOutcome {
  return isSameItem({ spec, naming }, receipt)
    ? { kind: "replayed", record }
    : { kind: "key-reused", id: record.id };
}

/** Tells whether the receipt of an item's name came of the same request. */
export function isSameItem({ spec, naming }: Submission, receipt: Receipt): boolean {
  if (naming.kind !== "idempotent") return true;
  const { withoutWait, rounded } = naming;
  return isSameRequest(receipt.fingerprint, { exact: spec.fingerprint, rounded }) ||
    withoutWait !== undefined &&
      (receipt.withoutWait ?? receipt.fingerprint)?.startsWith(withoutWait) === true;
}

/** A crashed actor is restarted and may get the message again, so the outcome is as unknown as after a deadline. */
function unreplied(kind: AskOutcome<never>["kind"]): "busy" {
  if (kind === "busy") return kind;
  throw new Fault("job.submit", "timeout", { message: `could not reach the item's list: ${kind}` });
}
