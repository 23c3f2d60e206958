/**
 * Limits of the store in PostgreSQL.
 * @module
 */
import { invariant } from "../../fault.ts";
import { HANDOVER_QUIET_MS } from "../../limits.ts";

/** The oldest server, as `server_version_num` has it: 14 brought `bit_xor` and `string_to_table`. */
export const SERVER_VERSION_MIN = 140_000;
/** A call that could not be sent within this time is refused, ms. */
export const QUEUED_MS = 2_000;
/** A statement without an answer is given up after this long, ms: within a session's life. */
export const ANSWER_MS = 2_500;
/** The same for a migration, which may wait for another node's, ms. */
export const MIGRATION_MS = 60_000;
/** A statement that the server has had for this long was given up by its node (postgres.PL1), ms. */
export const STALLED_MS = QUEUED_MS + ANSWER_MS;
/** How often a node looks for such statements although none is in its way, ms: they keep vacuum from its work. */
export const STALL_LOOK_EVERY_MS = 60_000;
/** The least time between two looks that calls have asked for, ms. */
export const STALL_LOOKS_APART_MS = 500;
/** Calls that wait for one connection; more are `overloaded`. */
export const QUEUED_CALLS_MAX = 2_000;
/** A connection is slow while its last statements, so many, have each taken so long, ms: either of these. */
export const SLOW_STATEMENTS = [{ count: 2, ms: 100 }, { count: 16, ms: 4 }] as const;
/** Statements under way on a slow connection: the reads of all lanes of a rescan, and the commits beside them. */
export const PIPELINED_MAX = 32;
/** Prepared statements of one connection, and the length of each: enough for all reads and the usual commits. */
export const PREPARED_MAX = 64;
export const PREPARED_CHARS_MAX = 400;
/** The default of `connect_timeout`, ms: a serverless database takes some seconds to wake up. */
export const CONNECT_MS = 10_000;
/** The next host of a URL is tried when the one before has failed, or has not answered within this time, ms. */
export const NEXT_HOST_MS = 500;
/** After a failed attempt to connect, calls fail at once for this long, ms. */
export const RECONNECT_MS = 200;
/** How long after a commit the logs are folded, ms. Every read goes through what was logged in this time. */
export const FOLD_AFTER_MS = 500;
/** Rows of the log of changes in one fold: ~100 ms if each has a label of its own. */
export const FOLD_ROWS_MAX = 4_000;
/** Bytes of actors after which a load stops, and the next statement goes on. */
export const LOAD_BYTES_MAX = 8 * 1024 * 1024;

invariant(
  QUEUED_MS + ANSWER_MS < HANDOVER_QUIET_MS,
  "a write must have ended before nobody waits for it",
);
