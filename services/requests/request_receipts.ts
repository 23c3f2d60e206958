/**
 * RequestReceipts: lets a command with an Idempotency-Key take effect only once, on whichever node it is repeated.
 *
 * Intuition: a try stores that it has begun before it does anything, and afterwards how it has ended. Only one request
 * can store the beginning of a try, and the next try may begin only if this one has changed nothing. The records are
 * receipts, like those of items. None is ever changed, and none holds a value of a job.
 *
 * Invariant: requests.RR1. For {@link REQUEST_KEPT_MS} after a try that may have taken effect, no other one begins.
 * @module
 */
import { RECEIPT_KIND } from "../../actors/job/collect/receipt_kind.ts";
import { receiptId } from "../../actors/job/collect/receipts_driver.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { passiveIndexing } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

const REQUEST_KEPT_MS = 86_400_000;
/** These receipts are counted separately. */
export const REQUEST_TALLY = "request";
/** Each try looks at all earlier ones. */
export const TRIES_MAX = 32;

/** How a try has ended; null: it has changed nothing. `note` is what its repetitions need. */
export type TryEnd<Note> = { readonly note: Note; readonly fingerprint: string } | null;

/** What a request may do. */
export type Turn<Note> =
  /** It may take effect. If its outcome is unknown, `end` is not called. That never rejects. */
  | { readonly kind: "begun"; end(how: TryEnd<Note>): Promise<void> }
  | { readonly kind: "done"; readonly note: Note; readonly fingerprint: string }
  /** An earlier try is under way, or its outcome is unknown. */
  | { readonly kind: "unknown" }
  | { readonly kind: "too-many" };

/** The public members alone, so that programs that embed a node can substitute their own. */
export type RequestService = Pick<RequestReceipts, keyof RequestReceipts>;

export class RequestReceipts {
  constructor(
    private readonly system: Pick<ActorSystem, "create" | "readAll">,
    private readonly clock: Pick<Clock, "wallMs">,
  ) {}

  /** `name` is the same for all tries of a request. Rejects with `Fault` when the store is out of reach. */
  async begin<Note>(name: string): Promise<Turn<Note>> {
    const hash = `r${sha256(name, "base64url")}`;
    const expireAtMs = this.clock.wallMs() + REQUEST_KEPT_MS;
    const ids = Array.from({ length: TRIES_MAX }, (_, at) => [`${at}`, `${at}-end`]).flat()
      .map((part) => receiptId(hash, part));
    // Only the last try counts: the records of earlier ones expire before its own.
    const stored = await this.system.readAll(ids);
    const last = stored.findLastIndex((record) => record !== undefined);
    if (last >= 0) {
      if (last % 2 === 0) return { kind: "unknown" };
      const how = JSON.parse(stored[last]!.body) as TryEnd<Note>;
      if (how !== null) return { kind: "done", ...how };
    }
    const [beginId, endId] = ids.slice(last + 1);
    if (beginId === undefined || endId === undefined) return { kind: "too-many" };
    const { kind } = await this.#store(beginId, null, expireAtMs);
    if (kind !== "created") return { kind: "unknown" };
    const end = (how: TryEnd<Note>) =>
      this.#store(endId, how, expireAtMs).then(() => {}, reportIfBug);
    return { kind: "begun", end };
  }

  #store(id: ActorId, body: unknown, expireAtMs: number) {
    return this.system.create({
      id,
      kind: RECEIPT_KIND,
      createdAtMs: this.clock.wallMs(),
      head: JSON.stringify({ j: "" }),
      body: JSON.stringify(body),
      index: { ...passiveIndexing(RECEIPT_KIND, { expireAtMs }), tally: REQUEST_TALLY },
      // Retries must work in a full store, because they help to empty it.
      needsRoom: false,
    });
  }
}
