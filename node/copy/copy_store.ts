/**
 * CopyStore: copies a stopped installation from one store to another, through the store's port alone.
 *
 * Intuition: records are inserted in the source's order, and an insert of what exists changes nothing. So an interrupted
 * copy leaves the first part of the source in the target, and is continued by doing everything again. A target that
 * holds anything else is refused before the first write.
 *
 * Invariants: copy.CP1. Nothing is written to the source. copy.CP2. A copy succeeds only after both stores were read
 * again and found equal. copy.CP3. Memory holds one page of each kind, whatever the size of the store.
 * Not copied: sessions and owners of shards, which the nodes make anew.
 * @module
 */
import { journalsOf } from "../../actors/features.ts";
import { Fault } from "../../runtime/fault.ts";
import { instanceId, type NodeName, type ShardId } from "../../runtime/ids.ts";
import { BATCH_BYTES_MAX, BATCH_WRITES_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Claimant, Store } from "../../runtime/store/port.ts";
import { VERSION } from "../../runtime/version.ts";
import { firstDifference } from "./comparison.ts";
import { copyJournal, type JournalOf } from "./journals.ts";
import type { CopyOptions, Progress } from "./options.ts";
import { countsOf, inBatches, mergedRecords, type Reader } from "./records.ts";
import { CopyRefused } from "./refusal.ts";
import { carryWaitingRows } from "./waiting_rows.ts";

/** The name under which the copy owns the target's shards. No node can have it. */
const COPIER = "orrery copy-store" as NodeName;
/** How long a node must wait for the target after a copy was killed, ms; and how often the copy renews that. */
const SESSION_MS = 30_000;
const RENEW_EVERY_MS = 2_000;
const JOURNALS_AT_ONCE = 32;

/** What the target holds now. */
export interface CopyReport {
  /** By kind. */
  readonly records: Readonly<Record<string, number>>;
  readonly journalLines: number;
  /** Calls of `orrery.submit` that no node had taken yet. */
  readonly sqlSubmissions: number;
}

/** Rejects with {@link CopyRefused}, or with a store's `Fault`; after either it can be called again. */
export async function copyStore(options: CopyOptions): Promise<CopyReport> {
  const { source, target, clock, progress = () => {} } = options;
  await refuseRunning(source, { which: "source", clock });
  await refuseRunning(target, { which: "target", clock });
  const counts = await countsOf(source);
  const total = counts.values().reduce((sum, count) => sum + count, 0);
  const counter = (step: Progress["step"], done = 0) => (more = 1) =>
    progress({ step, done: done += more, total });

  const compared = counter("checking the target");
  const foreign = await firstDifference(options, { complete: false, compared });
  if (foreign !== null) {
    throw new CopyRefused(`the target holds other data (${foreign}): use an empty one`);
  }
  await using owner = await ownShards(options);
  let journalLines = 0;
  const copied = counter("copying");
  const insert = inserterOf(target);
  const countMax = Math.min(target.commitWritesMax ?? BATCH_WRITES_MAX, BATCH_WRITES_MAX);
  const records = mergedRecords(source, counts.keys());
  for await (const batch of inBatches(records, { countMax, bytesMax: BATCH_BYTES_MAX })) {
    await insert(batch);
    journalLines += await copyJournals(batch, { ...options, epochs: owner.epochs });
    copied(batch.length);
  }
  const sqlSubmissions = await carryWaitingRows(options);

  const difference = await firstDifference(options, {
    complete: true,
    compared: counter("comparing"),
  }); // (copy.CP2)
  await refuseRunning(source, { which: "source", clock });
  await refuseRunning(target, { which: "target", clock });
  if (difference !== null) {
    throw new CopyRefused(
      `the stores differ (${difference}). Did a node run meanwhile? Empty the target, and copy again`,
    );
  }
  return { records: Object.fromEntries(counts), journalLines, sqlSubmissions };
}

/** Returns the number of journal lines. */
async function copyJournals(
  batch: readonly Snapshot[],
  options: CopyOptions & { readonly epochs: readonly number[] },
): Promise<number> {
  const { epochs } = options;
  const journals: Iterator<JournalOf> = batch.values().flatMap((record) => {
    const { id, shard } = record;
    return journalsOf(record).map((stream) => ({ id, shard, stream, epoch: epochs[shard]! }));
  });
  const copySome = async () => {
    let lines = 0;
    for (let next = journals.next(); !next.done; next = journals.next()) {
      lines += await copyJournal(options, next.value);
    }
    return lines;
  };
  // All of them end before the stores are closed.
  const ends = await Promise.allSettled(Array.from({ length: JOURNALS_AT_ONCE }, copySome));
  return ends.reduce((sum, end) => {
    if (end.status === "rejected") throw end.reason;
    return sum + end.value;
  }, 0);
}

/** A busy target may not finish a large commit in time, however often it is asked. So from then on it gets smaller ones. */
function inserterOf(target: Store): (records: readonly Snapshot[]) => Promise<void> {
  let countMax = Infinity;
  return async (records) => {
    for (let at = 0; at < records.length;) {
      const part = records.slice(at, at + countMax);
      try {
        await target.apply(
          part.map((draft) => ({ kind: "insert", draft, version: draft.version })),
        );
        at += part.length;
      } catch (error) {
        const isLate = error instanceof Fault && ["timeout", "unavailable"].includes(error.code);
        if (!isLate || part.length === 1) throw error;
        countMax = Math.ceil(part.length / 2);
      }
    }
  };
}

async function refuseRunning(
  store: Reader,
  { which, clock }: { readonly which: string; readonly clock: CopyOptions["clock"] },
): Promise<void> {
  const running = (await store.sessions())
    .filter(({ node, leaseUntilMs }) => node !== COPIER && leaseUntilMs > clock.wallMs())
    .map(({ node }) => node);
  if (running.length === 0) return;
  throw new CopyRefused(
    `nodes are running on the ${which} (${running.join(", ")}): stop them all. A node that was ` +
      "killed counts as running for a few seconds",
  );
}

/** Journals can only be written by a shard's owner. Owning them also keeps a node that starts too early from running jobs. */
async function ownShards({ target, shards, clock }: CopyOptions) {
  const boot = instanceId(crypto.randomUUID().replaceAll("-", "").slice(0, 16), VERSION);
  const me: Claimant = { node: COPIER, boot };
  await target.renew(me, { ttlMs: SESSION_MS, opening: true });
  const all = Array.from({ length: shards }, (_, shard) => shard as ShardId);
  const epochs: number[] = [];
  for (const outcome of await target.acquire(me, all)) {
    if (outcome.kind === "acquired") epochs[outcome.shard] = outcome.epoch;
    else throw new CopyRefused("a node is running on the target: stop it");
  }
  const renew = () => {
    // If the session is lost to a node, the next write of a journal or the final comparison fails.
    target.renew(me, { ttlMs: SESSION_MS, opening: false }).catch(() => {});
    timer = clock.after(RENEW_EVERY_MS, renew);
  };
  let timer = clock.after(RENEW_EVERY_MS, renew);
  return {
    epochs,
    async [Symbol.asyncDispose]() {
      timer.cancel();
      await target.leave(me).catch(() => {});
    },
  };
}
