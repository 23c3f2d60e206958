/**
 * The limits of the MongoDB store.
 * @module
 */
import { invariant } from "../../fault.ts";
import { HANDOVER_QUIET_MS, SESSION_TTL_MS } from "../../limits.ts";

/** The oldest major version of MongoDB that is supported. */
export const SERVER_VERSION_MIN = 6;
/** A call is given up after this long, ms, including its wait for earlier writes and its retries. */
export const CALL_MS = 4_000;
/** How long a call waits for a primary, and for a new connection, ms. */
export const CONNECT_MS = 3_000;
/** Calls under way at once. Beyond it: `overloaded`. */
export const CALLS_MAX = 2_000;
/** Longest pause before a transaction that conflicted with another is tried again, ms. */
export const CONFLICT_PAUSE_MAX_MS = 50;
/** A transaction that has had no command for this long is aborted if it holds up another, ms. */
export const ABANDONED_AFTER_MS = 1_000;
/** How often a call that is held up looks for abandoned transactions, ms. */
export const ABANDONED_CHECK_MS = 200;
/** An actor's head and body, in bytes: a document may have 16 MiB, and labels need some of them. */
export const ACTOR_BYTES_MAX = 15 * 1024 * 1024;
/** Commits of one node after which the changes of counts are added to the totals. */
export const FOLD_EVERY_COMMITS = 32;
/** Commits whose changes are added to the totals at once. */
export const FOLD_COMMITS_MAX = 256;
/** Actors that one page of a search checks against its conditions: ~10 ms. */
export const SEARCH_VISITS_MAX = 4_000;
/** The same for a search that reads their texts. */
export const TEXT_VISITS_MAX = 1_000;
/** Of either kind of page, the actors with `LARGE_LABEL`. */
export const LARGE_VISITS_MAX = { search: 128, text: 4 } as const;
/**
 * A read of due actors by time, in a store with more than `large` large ones: the server reads `batch` actors at a
 * time, until `large` large ones or `all` have come.
 */
export const DUE_VISITS_MAX = { large: 32, batch: 64, all: 1_024 } as const;
/** Entries of the due index that one query reads to find the names of lanes. */
export const LANE_ENTRIES_MAX = 64;
/** Queries of one page of lanes with keys, or of their groups. */
export const LISTING_QUERIES_MAX = 16;
/** Entries that a query of many lanes reads for each: so many cost less than a query for the lane alone. */
export const SHORT_LANE_MAX = 16;
/** A transaction of a sweep ends with the actor that brings its journal lines to so many: ~100 ms. */
export const SWEEP_LINES_MAX = 4_000;

invariant(CALL_MS < HANDOVER_QUIET_MS, "a write must have ended before nobody waits for it");
invariant(
  ABANDONED_AFTER_MS + ABANDONED_CHECK_MS < SESSION_TTL_MS,
  "a dead node's transaction must not delay the takeover of its shards",
);
