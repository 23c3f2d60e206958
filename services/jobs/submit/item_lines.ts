/**
 * ItemLines: lets the tries of an item that are under way at once meet in the same list.
 *
 * Intuition: a receipt tells only of a try that has ended, and an open list knows only its own items. Tries can have
 * different variants: a deploy can change the handler's options between them, and one idempotency key can come with other
 * options. So the first try of such an item stores its line, for some minutes, and the others take that.
 * @module
 */
import {
  decodeReceipt,
  draftOfReceipt,
  RECEIPT_KEPT_MIN_MS,
  receiptId,
} from "../../../actors/job/collect/receipts_driver.ts";
import { lineOfList, listIdIn, type ListLine } from "../../../actors/job/collect/variant_driver.ts";
import { TOMBSTONE_TALLY } from "../../../actors/job/tombstone.ts";
import type { SubmissionDeps } from "./needs.ts";
import { admitted } from "./room.ts";

/** The line of all tries of the item `itemId`: `own`, unless another try was faster. Rejects with `Fault`. */
export async function agreeOnLine(
  deps: SubmissionDeps,
  itemId: string,
  own: ListLine,
): Promise<ListLine> {
  const id = receiptId(own.hash, `${itemId}-line`);
  const terms = { id, nowMs: deps.clock.wallMs(), keptMs: RECEIPT_KEPT_MIN_MS, queue: "" };
  const draft = draftOfReceipt({ jobId: listIdIn(own, "any") }, terms);
  const claim = { ...draft, index: { ...draft.index, tally: TOMBSTONE_TALLY } };
  if ((await deps.system.create(admitted(claim, deps))).kind === "created") return own;
  const stored = await deps.system.read(id);
  return stored ? lineOfList(decodeReceipt(stored).jobId) : await agreeOnLine(deps, itemId, own);
}
