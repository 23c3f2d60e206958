/**
 * Receipts: says how much of the store the receipts of items and signals take, because no list of jobs shows them.
 * @module
 */
import { queueOfReceipts, RECEIPT_BYTES } from "../../actors/job/collect/receipt_tally.ts";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { TOMBSTONE_TALLY } from "../../actors/job/tombstone.ts";
import { type Findings, mebibytes, note } from "../../runtime/finding.ts";
import type { Store } from "../../runtime/store/port.ts";
import { REQUEST_TALLY } from "../../services/requests/request_receipts.ts";

/** Fewer take less than a MiB. */
const WORTH_TELLING_MIN = 2_500;

export async function* checkReceipts(store: Pick<Store, "tallies">): Findings {
  const tallies = [...await store.tallies(RECEIPT_KIND)].filter(([tally]) =>
    tally !== TOMBSTONE_TALLY && tally !== REQUEST_TALLY
  ).sort(([, one], [, other]) => other - one);
  const count = tallies.reduce((sum, [, count]) => sum + count, 0);
  if (count < WORTH_TELLING_MIN) return;
  const queue = queueOfReceipts(tallies[0]![0]);
  yield note(
    "receipts",
    `${count} receipts of collected items or of signals for keys take about ${
      mebibytes(count * RECEIPT_BYTES)
    }` +
      (queue === undefined ? "" : `, and the queue ${queue} has the most`) +
      ". They keep a repetition from counting twice. Those of items with clients' ids go when their " +
      "lists are purged or pass their retention, and those of items with idempotency keys stay for " +
      "at least three days. Those of signals stay for their submission's retention.completed and at " +
      "least ten minutes, even after a purge: see docs/capacity.md",
  );
}
