/**
 * Limits: every bound of the services, with its unit in its name and its reason beside it.
 *
 * Not here: the bounds of HTTP (gateway/limits.ts) and of the runtime (runtime/limits.ts).
 * @module
 */
import { invariant } from "../runtime/fault.ts";
import { ASK_DEADLINE_MS, FIND_LIMIT_MAX } from "../runtime/limits.ts";

/** Events of one answer to another node that listens; it asks for the rest at once. ~250 KB. */
export const POLL_EVENTS_MAX = 1_000;
/** How long an answer to another node waits for more events once it has one, ms: 100 answers a second at most. */
export const POLL_BATCH_MS = 10;
/** How long another node's ask is held while there is nothing to tell, ms: well within an ask's time. */
export const POLL_HOLD_MS = 1_000;
/** A node that listens and did not ask for this long is forgotten, ms: several asks held to their end. */
export const SUBSCRIBER_LEASE_MS = 10_000;
/** How long after its birth a node still tells all of its life to who finds it, ms: views agree within seconds. */
export const REPLAY_FROM_START_MS = 30_000;
/** Pause after an ask for events that got no answer, ms. */
export const POLL_RETRY_MS = 500;
/** How often it is looked which nodes there are while somebody listens, ms. */
export const PEERS_REFRESH_MS = 1_000;
/** The longest that a stream's beginning waits until the other nodes know of it, ms. */
export const REMOTE_SUBSCRIBE_MS_MAX = 1_000;
/** How long all events are still listened to when no client does any more, ms: reconnects, and proxies' time-outs. */
export const REMOTE_UNSUBSCRIBE_DELAY_MS = 30_000;
/** How long an event waits for earlier ones of its job that take another way, ms: a gathering and a round trip. */
export const REORDER_WAIT_MS = 50;
/** How often it is looked whether events waited long enough, ms. */
export const REORDER_CHECK_MS = 10;
/** Events that wait for earlier ones; beyond it they pass as they come. */
export const REORDER_BUFFERED_MAX = 1_000;
/** Jobs whose latest version is remembered to keep their events in order: ~2 MB. */
export const REORDER_JOBS_MAX = 20_000;

/** Items of a list that are asked for at once; the page ends early at its bound of bytes. */
export const LIST_STEP = 50;

/** Coming occurrences of a new schedule that are looked at to see whether it ever fires. */
export const FIRES_CHECKED_MAX = 100;

/** API keys: a request costs a look at each, some 5 ns. */
export const KEYS_MAX = 2_000;

/** Webhooks: each costs every transition of a job a look, and every node holds them all. */
export const WEBHOOKS_MAX = 100;

/** Callers whose rate is kept: ~2 MB. Beyond it the longest unused bucket goes. */
export const RATE_BUCKETS_MAX = 10_000;
/** How long a request waits for what other gateways can spare of its caller's rate, ms: a round trip takes some tenths. */
export const RATE_BORROW_MS = 250;
/** How long other gateways are left alone once they could not spare enough, ms. */
export const RATE_PAUSE_MS_MIN = 20;
export const RATE_PAUSE_MS_MAX = 1_000;
/** How often it is looked how many gateways share a rate, ms. */
export const RATE_PEERS_REFRESH_MS = 100;

/** Ids of one audit line: as many as a line of the node's log holds. */
export const AUDIT_IDS_MAX = 50;

invariant(2 * POLL_HOLD_MS < ASK_DEADLINE_MS, "a held ask is answered in time");
invariant(SUBSCRIBER_LEASE_MS > ASK_DEADLINE_MS + POLL_HOLD_MS, "a lost answer costs no lease");
invariant(REORDER_WAIT_MS > POLL_BATCH_MS, "an event waits for those that are being gathered");
invariant(LIST_STEP <= FIND_LIMIT_MAX, "a step is at most a page");

/** Nesting of a job's JSON: deeper than anything real, far from any stack's end. */
export const JSON_DEPTH_MAX = 64;

/** Characters of jobs' outcomes that a feed holds, or that wait for one reader: eight of the largest results. */
export const OUTCOME_CHARS_MAX = 16 * 1024 * 1024;
/** An answer to another node ends with the outcome that brings it to so many characters. */
export const POLL_OUTCOME_CHARS = 1024 * 1024;
/** How long after a job's end its outcome is shown, ms. */
export const OUTCOME_SHOWN_MS = 60_000;
