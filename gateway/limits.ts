/**
 * Limits: every bound of the gateway, with its unit in its name and its reason beside it.
 *
 * With the node's memory budget (http/request_memory.ts) they bound its memory. Reaching one is answered with 413, 408
 * or 503 and never by growing.
 * @module
 */
import { invariant } from "../runtime/fault.ts";
import { BATCH_BYTES_MAX, FIND_LIMIT_MAX, JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import { REMOTE_UNSUBSCRIBE_DELAY_MS } from "../services/limits.ts";
import { SMALL_VALUE_BYTES_MAX, VALUE_BYTES_MAX } from "../actors/job/value_limit.ts";

/** Bytes of one request's body, unless it may have a job's payload: see {@link jobBodyBytesMax}. */
export const BODY_BYTES_MAX = 512 * 1024;
/** Bytes of a JSON array of jobs, which is read as a whole. More than that should be streamed. */
const BULK_BYTES_MAX = 16 * 1024 * 1024;
/** Bytes of a flow, or those of a job if that is more: it is kept as a whole, and read whenever one of its jobs ends. */
export const FLOW_BODY_BYTES_MAX = 2 * 1024 * 1024;
/** A large flow counts so many more times in the memory budget: it is written again while it creates its jobs. */
export const FLOW_COPIES = 8;
/** Jobs of one JSON array. */
export const BULK_ITEMS_MAX = 50_000;
/** Submissions of one bulk request that wait for the store: two full commits. */
export const BULK_IN_FLIGHT_MAX = 1_024;
/** Characters of the jobs of one bulk request that wait for the store: two full commits. */
export const BULK_IN_FLIGHT_CHARS_MAX = 2 * BATCH_BYTES_MAX;
/** Streams of jobs under way, of one key and in all: each may keep a line and its answer for ever. Beyond it: 503. */
export const JOB_STREAMS_MAX = { key: 16, all: 48 } as const;
/** Nesting of a JSON array of jobs that is still parsed, so that a deep job spoils only itself. */
export const BULK_DEPTH_MAX = 1_000;
/** Accepted jobs that the collected answer to a stream lists; the rest are counted. ~5 MB of text. */
export const BULK_JOBS_LISTED_MAX = 100_000;
/** Refused jobs that the collected answer to a stream lists; the rest are counted. */
export const BULK_ERRORS_LISTED_MAX = 1_000;

/** Submissions of one `POST /jobs/batch`, all of which wait for the store at once. */
export const BATCH_SUBMISSIONS_MAX = 1_000;
/** The size of such a request, as a multiple of that of any other; or that of a job, if that is more. */
export const BATCH_BODIES_MAX = 4;
/** How long a batch waits for the one that was sent before it, ms. */
export const BATCH_WAIT_MS = 50;
/** Names of batches that are remembered at least: more than requests can be under way. */
export const BATCH_NAMES_MAX = 4_096;

/** How long a request waits for room in the memory budget, ms: less than clients wait for an answer. Beyond it: 503. */
export const MEMORY_WAIT_MS = 5_000;
/** Each value of a large body counts as at least so many bytes: `[{},{},…]` takes twenty times its text when parsed. */
export const VALUE_COUNTED_BYTES = 8;
/** A large answer is sent in pieces of this size, bytes. Its client has as long for each as for a request's body. */
export const ANSWER_PIECE_BYTES = 256 * 1024;
/** From when a request has room to the end of its body, ms. Beyond it: 408. */
const REQUEST_BODY_MS = 10_000;
/** A stream of jobs that sends nothing for this long is taken to be over, ms. */
const STREAM_IDLE_MS = 60_000;
/** Requests under way. Beyond it: 503. Event streams are counted apart. */
const REQUESTS_MAX = 2_000;

/** Open event streams. Beyond it: 503. */
const EVENT_STREAMS_MAX = 1_000;
/** New events waiting for one event stream's reader; a slower reader is cut. Seconds of a busy node. */
const EVENTS_WAITING_MAX = 1_000;
/** Encoded bytes waiting for one event stream's reader: what the socket takes at once. */
export const EVENT_BUFFER_BYTES = 64 * 1024;
/** Silence on an event stream after which a comment is sent, ms: shorter than proxies' usual 30 s. */
const EVENT_HEARTBEAT_MS = 15_000;
/** How long one job's stream waits for an event that is missing before it reads the job, ms: other nodes' come that late. */
export const EVENT_GAP_MS = 200;
/** A job of which nothing was heard for this long is read again by each stream of it, ms. 1,000 streams: 100 reads a second. */
export const EVENT_REREAD_MS = 10_000;
/** What event streams tell clients to wait before they come back, ms. */
export const EVENT_RETRY_MS = 2_000;

/** Jobs that one `POST /jobs/wait` waits for. */
export const WAIT_IDS_MAX = 10_000;
/** So many awaited jobs count as one event stream: all waits together take some 150 MB at most. */
export const WAIT_IDS_PER_STREAM = 200;
/** Jobs that one wait reads at once, if they are small. */
export const WAIT_READS_MAX = 32;
/** How many of the latest events a wait looks at for each of its jobs, to find those that were just submitted. */
export const WAIT_EVENTS_PER_ID = 16;
/** How long the response to a wait is held back in the hope that it needs no stream, ms. */
export const WAIT_HOLD_MS = 50;

export { JSON_DEPTH_MAX } from "../services/limits.ts";
/** Values of one body that are parsed: ~50 MB. The largest payload has at most two in three bytes. */
export const JSON_VALUES_MAX = VALUE_BYTES_MAX * 3 / 4;
/** JSON with more values is not parsed in one go: an object of so many keys takes some 30 ms. */
export const PARSED_AT_ONCE_VALUES_MAX = 50_000;
/** Values of a request outside of its payloads, each of which a schema may find wrong: more than the largest flow has. */
export const CHECKED_VALUES_MAX = 120_000;
/** Problems named in one answer. */
export const FIELD_ERRORS_MAX = 20;
/** Characters of user text that an error repeats. */
export const ECHO_CHARS_MAX = 100;
/** Longest Idempotency-Key, characters. */
export const IDEMPOTENCY_KEY_CHARS_MAX = 255;

/** Longest key that submissions share, characters; it is kept as a hash. */
export const SHARED_KEY_CHARS_MAX = 255;

/** Jobs, schedules or flows of one page of a list. */
export const LIST_LIMIT_MAX = FIND_LIMIT_MAX;
/** The same, where the request does not say. */
export const LIST_LIMIT_DEFAULT = 50;
/** Bytes after which a list's page is cut short: full payloads would make it 250 MB. */
export const LIST_BYTES_MAX = 8 * 1024 * 1024;
/** Bytes of a GraphQL response: more than the largest page of a list. */
export const GRAPHQL_RESPONSE_BYTES_MAX = 24 * 1024 * 1024;
/** Memory for all that the fields of one GraphQL document have read, bytes. */
export const GRAPHQL_READ_BYTES_MAX = 64 * 1024 * 1024;
/** Jobs that one bulk retry or cancel may touch: one page of a search. */
export const ACTION_LIMIT_MAX = FIND_LIMIT_MAX;
/** Lines of one page of a job's log. */
export const LOG_LINES_MAX = 1_000;

/** Characters of a schedule's rule: a cron text takes tens, an rrule with long lists some hundred. */
export const RULE_CHARS_MAX = 1_000;
/** Characters of a time zone's name: the longest that there is has 32. */
export const ZONE_CHARS_MAX = 100;
/** Fires in all that one schedule may be bounded to: once a second for thirty years. */
export const FIRES_MAX = 1_000_000_000;
/** Largest jitter of a schedule, ms: a day. */
export const JITTER_MS_MAX = 86_400_000;
/** Characters of the note that a pause leaves. */
export const PAUSE_NOTE_CHARS_MAX = 500;
/** Coming occurrences that are told at once: some ms of work. */
export const NEXT_COUNT_MAX = 1_000;
/** The same, where the request does not say. */
export const NEXT_COUNT_DEFAULT = 10;
/** Lines of one page of a schedule's ledger: all that is kept. */
export const OCCURRENCES_MAX = JOURNAL_LINES_MAX;

/** Tokens of other issuers whose proof is remembered: ~2 MB. */
export const JWT_PROVED_MAX = 2_000;
/** Signatures that are checked at once: each takes about 0.1 ms of another thread. Beyond it: 503. */
export const JWT_CHECKS_MAX = 64;
/** Bytes of an issuer's key set, and keys in it. */
export const JWKS_BYTES_MAX = 256 * 1024;
export const JWKS_KEYS_MAX = 100;
/** How long an issuer may take to send its key set, ms. */
export const JWKS_FETCH_MS = 5_000;
/** After this long the key set is read again, ms: an issuer may withdraw a key. */
export const JWKS_FRESH_MS = 600_000;
/** The key set is not read more often than this, ms, however many tokens name keys that it lacks. */
export const JWKS_RETRY_MS = 30_000;
/** A key set that could not be read again for this long is no longer believed, ms. */
export const JWKS_STALE_MS = 86_400_000;

/** Bytes of audit lines that wait to be written; beyond it they are counted and dropped. Minutes of a busy node. */
export const AUDIT_BYTES_MAX = 8 * 1024 * 1024;
/** Refused requests that are written down a second, and at once: whoever has no key can send more. */
export const AUDIT_REFUSALS_PER_S = 100;
export const AUDIT_REFUSALS_AT_ONCE = 1_000;
/** How long the ids of a slow stream wait for more, ms. */
export const AUDIT_IDS_MS = 1_000;

/** What a 503 tells clients to wait, s. */
export const RETRY_AFTER_S = 1;
/** How long a stop waits for requests under way, ms. */
export const STOP_GRACE_MS = 10_000;

/** Bytes of a body or a line with one job: a full payload, even if it is written with escapes. */
export function jobBodyBytesMax(valueBytesMax: number): number {
  return 2 * valueBytesMax;
}

invariant(
  BODY_BYTES_MAX >= jobBodyBytesMax(SMALL_VALUE_BYTES_MAX),
  "a schedule must fit in a body",
);
invariant(
  BULK_BYTES_MAX >= jobBodyBytesMax(VALUE_BYTES_MAX),
  "an array must hold at least one full job",
);
invariant(EVENT_GAP_MS < EVENT_REREAD_MS, "a hole is looked into sooner than silence");
invariant(REMOTE_UNSUBSCRIBE_DELAY_MS > 2 * EVENT_RETRY_MS, "who comes back finds what it missed");

/** The bounds that an operator or a test may change. */
export interface GatewayLimits {
  readonly bodyBytesMax: number;
  /** `limits.valueKiB`. */
  readonly valueBytesMax: number;
  readonly bulkBytesMax: number;
  readonly requestBodyMs: number;
  readonly streamIdleMs: number;
  readonly requestsMax: number;
  readonly eventStreamsMax: number;
  readonly eventsWaitingMax: number;
  readonly eventHeartbeatMs: number;
}

/** What holds unless it is changed. */
export const GATEWAY_LIMITS: GatewayLimits = {
  bodyBytesMax: BODY_BYTES_MAX,
  valueBytesMax: VALUE_BYTES_MAX,
  bulkBytesMax: BULK_BYTES_MAX,
  requestBodyMs: REQUEST_BODY_MS,
  streamIdleMs: STREAM_IDLE_MS,
  requestsMax: REQUESTS_MAX,
  eventStreamsMax: EVENT_STREAMS_MAX,
  eventsWaitingMax: EVENTS_WAITING_MAX,
  eventHeartbeatMs: EVENT_HEARTBEAT_MS,
};

/** How long somebody may take at the identity provider to sign in, s. */
export const SIGN_IN_S = 600;
/** Sign-ins and checks of people that ask the provider at once. Beyond it: 503. */
export const PROVIDER_ASKS_MAX = 64;
/** How long the provider may take for one answer, s. */
export const PROVIDER_ANSWER_S = 8;
/** How long it is gone by what the provider said of itself, or by its silence, ms: people are not sent to a dead one. */
export const PROVIDER_FRESH_MS = 5_000;
/** How long sessions go on while the provider can't be asked whether they may, ms. */
export const SESSION_UNCONFIRMED_MS = 3_600_000;
/** How long after a check that got no answer the next one is tried, ms. */
export const SESSION_RETRY_MS = 30_000;
/** How often it is looked whether another node has checked a session, ms. */
export const SESSION_POLL_MS = 100;
/** Sessions whose holders are remembered between requests: ~5 MB. */
export const SESSIONS_HELD_MAX = 10_000;
