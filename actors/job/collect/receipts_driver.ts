/**
 * Receipts: one small record for each item that has a name, which says what job has it. It outlasts that job, so a
 * repetition is recognised however short the job's retention is. It goes earlier when its sender is known to be done, or
 * its list is purged (receipt_life_driver.ts).
 *
 * Lists, their key and their receipts share a shard: their ids begin with the hash of the key.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../../runtime/snapshot.ts";
import { decoded, withFields } from "../../../runtime/unreadable.ts";
import { RELAYED_KEPT_MIN_MS } from "../submitting/relay.ts";
import type { OpenSpec } from "./list.ts";
import { separatingValuesOf } from "./option_table.ts";
import { RECEIPT_KEPT_MIN_MS, RECEIPT_KIND } from "./receipt_kind.ts";
import { tallyOfReceipts } from "./receipt_tally.ts";

export { RECEIPT_KEPT_MIN_MS, RECEIPT_KIND };

const LIST_ID = /^(c[\w-]{43})@/;
/** Of an item's id, in base64url: 96 bits. */
const ID_CHARS = 16;
/** The form of the ids that our clients give to jobs, so that they can repeat them. */
const CLIENTS_ID = /^[0-9a-hjkmnp-tv-z]{26}$/;

export interface Receipt {
  readonly jobId: string;
  /** As in `JobSpec`; absent: the item came without an Idempotency-Key. */
  readonly fingerprint?: string | undefined;
  /** As in `IdempotentNaming`; absent: `fingerprint` begins with it. */
  readonly withoutWait?: string | undefined;
}

/** Of the latest item: the next one often has the same key. */
let latest = { shared: "", hash: "" };

/** Names what items must have in common to share a list. A handler can submit what its job's API key may, so that counts too. */
export function listKeyHash(spec: OpenSpec): string {
  const shared = JSON.stringify([
    ...separatingValuesOf(spec),
    spec.namespaces,
    spec.limits?.handlers,
  ]);
  if (shared !== latest.shared) latest = { shared, hash: `c${sha256(shared, "base64url")}` };
  return latest.hash;
}

export function isClientsId(id: string): boolean {
  return CLIENTS_ID.test(id);
}

/** The `id` of an item with this name. */
export function itemIdOf(name: string): string {
  return sha256(name, "base64url").slice(0, ID_CHARS);
}

/** It has a form that users' jobs can't have. */
export function receiptId(hash: string, itemId: string): ActorId {
  return actorId(`${hash}@${itemId}@unique`);
}

/** Of an item that was submitted with this id. */
export function receiptIdOfOwn(spec: OpenSpec, id: string): ActorId {
  return receiptId(listKeyHash(spec), itemIdOf(`id ${id}`));
}

/** The hash of the key of a list or a receipt; undefined: the id is of neither. */
export function listHashOf(id: string): string | undefined {
  return LIST_ID.exec(id)?.[1];
}

/** The receipts that go with a purge of this list carry it. */
export function listLabelOf(jobId: string): string {
  return jobId.slice(jobId.indexOf("@"));
}

/** How long the receipt of an item is kept at most, ms. `isOfClient`: as in `Naming`. */
export function receiptKeptMs(
  { collect, retention }: OpenSpec,
  { isOfClient }: { readonly isOfClient?: boolean | undefined },
): number {
  const minMs = isOfClient ? RECEIPT_KEPT_MIN_MS : RELAYED_KEPT_MIN_MS;
  return collect.waitMs + Math.max(retention.completedMs, minMs);
}

export function draftOfReceipt(
  { jobId, fingerprint, withoutWait }: Receipt,
  { id, nowMs, keptMs, queue, goesWithList }: {
    readonly id: ActorId;
    readonly nowMs: number;
    readonly keptMs: number;
    readonly queue: string;
    readonly goesWithList?: boolean | undefined;
  },
): Omit<Draft, "shard"> {
  const labels = goesWithList ? [listLabelOf(jobId)] : [];
  const index = passiveIndexing(RECEIPT_KIND, { expireAtMs: nowMs + keptMs, labels });
  return {
    id,
    kind: RECEIPT_KIND,
    createdAtMs: nowMs,
    head: JSON.stringify({ j: jobId.slice(jobId.indexOf("@")), f: fingerprint, w: withoutWait }),
    body: "null",
    index: { ...index, tally: tallyOfReceipts(queue) },
  };
}

/** Throws a `corrupt` fault. */
export function decodeReceipt({ id, head }: Snapshot): Receipt {
  return decoded(id, "the receipt of an item", () => {
    const { j, f, w } = withFields(JSON.parse(head) as { j: string; f?: string; w?: string }, {
      j: "string",
      f: "string?",
      w: "string?",
    });
    return { jobId: id.slice(0, id.indexOf("@")) + j, fingerprint: f, withoutWait: w };
  });
}
