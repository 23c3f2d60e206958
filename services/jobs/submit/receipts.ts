/**
 * Receipts: deletes the receipts of items before their time, when their senders are done or their lists are purged.
 *
 * Intuition: no node learns that a client has got its answer. So the receipt of a client's id stays as long as its list,
 * and goes with a purge of that. One record, the mark, says how long the purged receipts would have stayed. A client that
 * repeats an item later than any receipt must stay is told by the mark that nobody knows whether the item was added.
 * The receipt of a signal whose key a client has generated goes with its job too. No repetition relies on it for that long.
 *
 * Invariant: collect.RC1. The mark is stored before a purge shortens a receipt, and every node reads it.
 * @module
 */
import type { ReceiptMessage } from "../../../actors/job/collect/receipt_life_driver.ts";
import {
  draftOfReceipt,
  listHashOf,
  listLabelOf,
  RECEIPT_KEPT_MIN_MS,
  RECEIPT_KIND,
  receiptId,
} from "../../../actors/job/collect/receipts_driver.ts";
import { lineOfList, nameOfLine } from "../../../actors/job/collect/variant_driver.ts";
import {
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
} from "../../../actors/unique/behaviour.ts";
import { deadline } from "../../../runtime/async.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { FIND_ANY_MAX, FIND_LIMIT_MAX } from "../../../runtime/limits.ts";
import { passiveIndexing } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { mapConcurrently } from "../concurrently.ts";

const MARK = receiptId("purged", "lists");
/** How long a purge waits for its receipts, ms. Those of a larger one are dealt with after its answer. */
const PURGE_WAIT_MS = 5_000;

/** Of a list, or of a unique job, which may have got signals, and of their receipts. */
function hashOf(id: string): string | undefined {
  return /^([cu][\w-]{43})@/.exec(id)?.[1];
}

export interface ReceiptsDeps {
  readonly system: Pick<ActorSystem, "create" | "find" | "read" | "ref">;
  readonly clock: Clock;
}

/** One per node. If the store fails, receipts only stay for their full time, so only `mayBePurged` rejects. */
export class Receipts {
  /** Purges take turns, so that they leave the store to other work. */
  #purges: Promise<void> = Promise.resolve();

  constructor(private readonly deps: ReceiptsDeps) {}

  async tell(ids: readonly ActorId[], message: ReceiptMessage): Promise<void> {
    await mapConcurrently(ids, (id) => this.#ask(id, message), FIND_LIMIT_MAX);
  }

  /** These jobs have been purged. Most have no receipts. */
  async purged(jobIds: readonly ActorId[]): Promise<void> {
    const { clock } = this.deps;
    const jobs = jobIds.filter((id) => hashOf(id) !== undefined);
    if (jobs.length === 0) return;
    for (let at = 0; at < jobs.length; at += FIND_ANY_MAX) {
      const some = jobs.slice(at, at + FIND_ANY_MAX);
      this.#purges = this.#purges.then(() => this.#forget(some)).catch(reportIfBug);
    }
    await deadline(this.#purges, PURGE_WAIT_MS, { clock }).catch(reportIfBug);
  }

  /** Tells whether a purge may have deleted the receipt, to be kept for `keptMs`, of a try at or after `triedAtMs`. */
  async mayBePurged(
    { triedAtMs, keptMs }: { readonly triedAtMs: number; readonly keptMs: number },
  ): Promise<boolean> {
    const { system, clock } = this.deps;
    if (clock.wallMs() < triedAtMs + RECEIPT_KEPT_MIN_MS) return false;
    return ((await system.read(MARK))?.index.expireAtMs ?? 0) >= triedAtMs + keptMs;
  }

  async #forget(jobs: readonly ActorId[]): Promise<void> {
    const { system } = this.deps;
    await mapConcurrently(jobs.filter(listHashOf), (jobId) => {
      const key = system.ref<UniqueKeyMessage, unknown>(
        UNIQUE_KEY_KIND,
        uniqueKeyId(nameOfLine(lineOfList(jobId))),
      );
      // It would look by itself only ten minutes after the list was due.
      return key.ask({ kind: "looked", jobId, over: true, isDeleted: true });
    });
    const labels = new Set(jobs.map((id) => `${hashOf(id)} ${listLabelOf(id)}`));
    const query = { kind: RECEIPT_KIND, labels: [], anyOf: [...new Set(jobs.map(listLabelOf))] };
    let cursor: string | null | undefined;
    while (cursor !== null) {
      const page = await system.find({
        ...query,
        order: "oldest",
        limit: FIND_LIMIT_MAX,
        indexOnly: true,
        ...(cursor && { cursor }),
      });
      const found = page.snapshots
        .filter(({ id, index }) => labels.has(`${hashOf(id)} ${index.labels[0]}`));
      const ofItems = found.filter(({ id }) => listHashOf(id));
      const untilMs = Math.max(0, ...ofItems.map(({ index }) => index.expireAtMs ?? 0));
      if (ofItems.length > 0 && !await this.#mark(untilMs)) return; // (collect.RC1)
      await this.tell(found.map(({ id }) => id), { kind: "list-purged" });
      cursor = page.cursor;
    }
  }

  /** False: it isn't known to be stored. */
  async #mark(untilMs: number): Promise<boolean> {
    const { system, clock } = this.deps;
    const { kind } = await this.#ask(MARK, { kind: "keep", untilMs });
    if (kind !== "missing") return kind === "replied";
    const created = await system.create({
      ...draftOfReceipt({ jobId: MARK }, { id: MARK, nowMs: clock.wallMs(), keptMs: 0, queue: "" }),
      index: { ...passiveIndexing(RECEIPT_KIND, { expireAtMs: untilMs }), tally: "mark" },
      needsRoom: false,
    });
    return created.kind === "created" ||
      (await this.#ask(MARK, { kind: "keep", untilMs })).kind === "replied";
  }

  #ask(id: ActorId, message: ReceiptMessage) {
    return this.deps.system.ref<ReceiptMessage, null>(RECEIPT_KIND, id).ask(message);
  }
}
