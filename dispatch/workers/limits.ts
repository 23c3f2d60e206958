/**
 * Limits and timings of remote workers. spec/worker-protocol.md repeats those that workers must know.
 * @module
 */

/** The lease of a worker that names none, and the range of those that do, ms. */
export const LEASE_MS = { standard: 15_000, min: 1_000, max: 3_600_000 } as const;
/** The longest that a poll waits, ms: the libraries ask for 10 s at most. */
export const POLL_WAIT_MS_MAX = 20_000;
/** Attempts in the answer to one poll. */
export const POLL_ATTEMPTS_MAX = 256;
/** Polls of one key that wait at one node; fewer while other keys have many (key_shares.ts). Beyond it: 503. */
export const POLLS_MAX = 10_000;
/** The same for the workers of one key, and for the characters of their declarations together. */
export const WORKERS_MAX = 10_000;
export const DECLARATIONS_CHARS_MAX = 64 * 1024 * 1024;
/** An answer takes only small attempts once it has this many characters, histories included: it must fit into a message between nodes. */
export const ANSWER_CHARS_MAX = 512 * 1024;
/** The slowest transfer of a large answer that keeps its leases, characters per ms: the gateway cuts slower readers. */
export const TRANSFER_CHARS_PER_MS_MIN = 25;
/** How long a node waits for the store before it answers a report with `retry`, or a poll with what it has, ms. */
export const STORE_WAIT_MS = 4_000;
/** How long a node waits for another one about a worker, ms: one that hangs must not delay the next heartbeat. */
export const PEER_WAIT = { deadlineMs: 500 } as const;
/** What all nodes must hear regularly goes to one of them this often, ms: so the messages don't grow with the nodes. */
export const REPEAT_TO_ONE_MS = 250;
/** How long an attempt may clean up after a stop order, unless its handler says otherwise, ms. */
export const GRACE_MS = 5_000;

/** How often a worker sends heartbeats, ms: three in a row may be lost. */
export function heartbeatMsOf(leaseMs: number): number {
  return Math.min(2_000, Math.floor(leaseMs / 4));
}
