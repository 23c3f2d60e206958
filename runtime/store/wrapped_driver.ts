/**
 * Wraps every call of a store, without repeating its twenty methods.
 * @module
 */
import type { Store } from "./port.ts";

/** A method of the store that can fail. */
export type StoreOp = Exclude<
  keyof Store,
  "close" | "commitWritesMax" | "pipelineDepth" | "backup" | "inbox" | "server" | "beginReads"
>;

/** Runs in place of a call: it may call `work` once, later or never, and may change the answer. */
export type StoreInterceptor = <Answer>(
  op: StoreOp,
  work: () => Promise<Answer>,
) => Promise<Answer>;

/** `inner` with `around` applied to each of its calls except `backup`, `inbox` and `close`. */
export function wrapStore(inner: Store, around: StoreInterceptor): Store {
  const { commitWritesMax } = inner;
  return {
    ...(commitWritesMax !== undefined && { commitWritesMax }),
    apply: (batch) => around("apply", () => inner.apply(batch)),
    load: (ids, options) => around("load", () => inner.load(ids, options)),
    find: (query) => around("find", () => inner.find(query)),
    tallies: (kind) => around("tallies", () => inner.tallies(kind)),
    labelCounts: (query) => around("labelCounts", () => inner.labelCounts(query)),
    journal: (query) => around("journal", () => inner.journal(query)),
    lanes: (query) => around("lanes", () => inner.lanes(query)),
    dueInLane: (query) => around("dueInLane", () => inner.dueInLane(query)),
    keyedLanes: (query) => around("keyedLanes", () => inner.keyedLanes(query)),
    dueInLanes: (query) => around("dueInLanes", () => inner.dueInLanes(query)),
    dueBetween: (query) => around("dueBetween", () => inner.dueBetween(query)),
    sweep: (query) => around("sweep", () => inner.sweep(query)),
    renew: (claimant, options) => around("renew", () => inner.renew(claimant, options)),
    leave: (claimant) => around("leave", () => inner.leave(claimant)),
    sessions: () => around("sessions", () => inner.sessions()),
    acquire: (claimant, shards) => around("acquire", () => inner.acquire(claimant, shards)),
    release: (claimant, shards, reservation) =>
      around("release", () => inner.release(claimant, shards, reservation)),
    fences: () => around("fences", () => inner.fences()),
    ...(inner.echo &&
      { echo: (text, options) => around("echo", () => inner.echo!(text, options)) }),
    ...(inner.ping && { ping: () => around("ping", () => inner.ping!()) }),
    pipelineDepth: inner.pipelineDepth,
    backup: inner.backup,
    inbox: inner.inbox,
    beginReads: inner.beginReads,
    server: inner.server,
    eraseOldData: inner.eraseOldData,
    close: () => inner.close(),
  };
}
