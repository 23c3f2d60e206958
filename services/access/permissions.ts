/**
 * Permissions: callers, and what they may do.
 *
 * Intuition: a right has two sides. The scope says what may be done: `read`, `write` (jobs, schedules,
 * flows) or `admin` (settings of queues, nodes, keys); `metrics` and `alerts` are small parts of the first two; `work`
 * is for remote workers; `observe` is `read` without the values of jobs.
 * The namespaces say to what: a queue belongs to the namespace of its own name and to those that its name begins
 * with at a dot, so `billing` has the queues `billing` and `billing.eu`, not `billings`. Jobs, schedules and flows
 * belong where their queues do.
 *
 * Invariants: access.A1. Of `read`, `write` and `admin` none contains another. access.A2. A caller with namespaces
 * reaches nothing that belongs to the cluster as a whole, the queues of the node's own jobs included, whatever the
 * namespaces' names. access.A3. No key, token or group has `observe` beside a scope that can reach a value.
 * @module
 */
import { revealedBy, unclearScopes } from "../../actors/api_key/scopes.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { RequestRate } from "../rates/token_bucket.ts";
import { Refused } from "../refused.ts";

export { covers, revealedBy, unclearScopes };

/** What may be done, in the order in which it is told. */
export const SCOPES = ["read", "write", "admin", "metrics", "alerts", "work", "observe"] as const;
/** One of {@link SCOPES}. */
export type Scope = (typeof SCOPES)[number];

/** All that one key can have. */
export const FULL_SCOPES: readonly Scope[] = SCOPES.filter((scope) => scope !== "observe");

/** Who calls, as far as it was proved. */
export interface Principal {
  /** For the audit log and the rate limit: a key's name, or `jwt:` and a subject. */
  readonly name: string;
  readonly scopes: ReadonlySet<Scope>;
  /** Null: the whole cluster. */
  readonly namespaces: readonly string[] | null;
  /** When the proof ends, ms of the wall clock; null: never. */
  readonly untilMs: number | null;
  /** Null: no limit. */
  readonly rate: RequestRate | null;
  /** Aborts when the proof is taken back, with the reason for people; absent: it can't be. */
  readonly revoked?: AbortSignal;
  /** The user who signed in; absent: it is a program. */
  readonly person?: SignedInUser;
  /** Whether the audit log has its reads, too. */
  readonly auditReads?: boolean;
  /** What holds for its jobs; absent: nothing. */
  readonly limits?: KeyLimits;
}

/** Somebody who signed in through the identity provider. */
export interface SignedInUser {
  /** The display name. */
  readonly name: string;
  /** The provider's id of the user, which never changes. */
  readonly subject: string;
  /** When the user has to sign in again at the latest, ms of the wall clock. */
  readonly endsAtMs: number;
  /** What may surprise the user about the scopes of his groups; absent: nothing. */
  readonly warnings?: readonly string[];
}

/** What a key's jobs are held to; null: nothing. */
export interface KeyLimits {
  /** Names of the only jobs that it may have run. */
  readonly handlers: readonly string[] | null;
  /** The queue of jobs that name none. */
  readonly queue: string | null;
  /** Most jobs that may wait in its queues when it submits one. */
  readonly waitingMax: number | null;
}

/** Who calls where nobody is asked for a key. */
export const ANONYMOUS_FULL_ACCESS: Principal = {
  name: "anyone",
  scopes: new Set(FULL_SCOPES),
  namespaces: null,
  untilMs: null,
  rate: null,
};

/** The caller of open routes, about whom nothing is known. */
export const ANONYMOUS_NO_ACCESS: Principal = {
  ...ANONYMOUS_FULL_ACCESS,
  name: "nobody",
  scopes: new Set(),
  namespaces: [],
};

/** Tells whether the caller sees jobs, but not their values. */
export function isObserver({ scopes }: Pick<Principal, "scopes">): boolean {
  return scopes.has("observe") && !scopes.has("read");
}

/** Throws {@link Refused} unless `queue`, which a request names, belongs to the caller; undefined: it names none. */
export function assertQueueAccess(
  { namespaces }: Pick<Principal, "namespaces">,
  queue: string | undefined,
): void {
  if (queue === undefined || covers(namespaces, queue)) return;
  throw new Refused("not-permitted", `the queue ${queue} is outside the key's namespaces`);
}
