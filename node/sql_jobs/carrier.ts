/**
 * Carrier: an internal job that brings calls of `orrery.submit` into another store, after `orrery copy-store`.
 *
 * The first node on the new store admits the rows in it, once the carrier before it has ended.
 * @module
 */
import { RELAY_QUEUE } from "../../actors/job/submitting/relay.ts";
import { decodeJob, draftOfJob, isOver, JOB_KIND, label } from "../../actors/job/codec.ts";
import { RETENTION_DEFAULT, RETRY_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { delay } from "../../runtime/async.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import type { Admission, AdmissionDeps } from "./admission.ts";

/** The name of the carriers' handler, which every node has. */
export const CARRIER_HANDLER = "orrery.sql-submissions";
/** The search that finds them. */
export const CARRIERS = { kind: JOB_KIND, labels: [label.name(CARRIER_HANDLER)] } as const;
const LOOK_EVERY_MS = 50;

/** A carrier's payload. */
interface Cargo {
  readonly rows: readonly InboxRow[];
  /** The id of the carrier with the rows before these. */
  readonly previous: string | null;
  /** When it was made. */
  readonly atMs: number;
}

/** A carrier with at least one row. */
export function carrierDraft(cargo: Cargo): Omit<Draft, "shard"> {
  const { rows: [first], atMs } = cargo;
  return draftOfJob({
    ...SPEC_DEFAULTS,
    name: CARRIER_HANDLER,
    queue: RELAY_QUEUE,
    payload: JSON.stringify(cargo),
    runAtMs: atMs,
    retry: { ...RETRY_DEFAULT, attempts: 100, maxMs: 60_000 },
    retention: { ...RETENTION_DEFAULT, completedMs: 0 },
  }, { id: actorId(`${CARRIER_HANDLER}-${first?.atMs}-${first?.n}`), nowMs: atMs });
}

/** Tells whether a record is a carrier. */
export function isCarrier({ kind, index }: Snapshot): boolean {
  return kind === CARRIERS.kind && index.labels.includes(CARRIERS.labels[0]);
}

/** The rows in a carrier. */
export function rowsIn(carrier: Snapshot): readonly InboxRow[] {
  return (JSON.parse(decodeJob(carrier).spec.payload) as Cargo).rows;
}

/** The handler. It may be repeated at any point. */
export function carrierHandler(
  admission: Admission,
  { system, clock }: Pick<AdmissionDeps, "system" | "clock">,
): (ctx: { readonly signal: AbortSignal }, payload: unknown) => Promise<void> {
  return async ({ signal }, payload) => {
    const { rows, previous, atMs } = payload as Cargo;
    while (previous !== null && !isOver(await system.read(actorId(previous)))) {
      await delay(LOOK_EVERY_MS, { clock, signal });
    }
    await admission.admitCarried(rows, atMs);
  };
}
