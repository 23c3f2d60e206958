/**
 * Audit: who changed what, from where, and what came of it: one line per request that could change something, and
 * per read of callers whose reads are wanted.
 *
 * Intuition: the line is made from the route and the answer, not by the routes, so that none can be forgotten.
 * It tells names and ids, never bodies: payloads are users' data, and secrets hide in them.
 *
 * Invariants: audit.V1. A line never holds what was shown as a proof, a query string or any part of a body but the
 * filter of an operation on many things, and the name of a Celery command. audit.V2. A
 * request never waits for its line. audit.V3. Refusals are written at a bounded rate; what is left out is counted and
 * told with the next line.
 * Not here: where lines go (audit_file_driver.ts, or the node's log).
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { firstChars } from "../../runtime/cut.ts";
import { fullBucket, refill, take, type TokenBucket } from "../../services/rates/token_bucket.ts";
import type { AuditNotes } from "./audit_notes.ts";
import { AUDIT_REFUSALS_AT_ONCE, AUDIT_REFUSALS_PER_S } from "../limits.ts";

/** Where a request came from. */
export interface AuditOrigin {
  /** The address of whoever connected: a proxy's, where one stands before the node. */
  readonly from: string | null;
  /** What `X-Forwarded-For` says: a claim, which anyone can make. */
  readonly forwardedFor?: string;
}

/** One line. */
export interface AuditEntry extends AuditOrigin, AuditNotes {
  /** A key's name, `jwt:` and a subject, `oidc:` and a person, or `anyone`; null: nobody who is known. */
  readonly who: string | null;
  /** What the identity provider calls a person, for ever. */
  readonly subject?: string;
  /** The operation's id in the API, e.g. `cancelJob`. */
  readonly action: string;
  /** The path of what it is about, e.g. `/job/order-7`. */
  readonly target: string;
  readonly status: number;
  /** The kind of problem, of requests that were refused. */
  readonly problem?: string;
}

/** Where lines go; it must neither throw nor wait. */
export type AuditSink = (line: Readonly<Record<string, unknown>>) => void;

const TARGET_CHARS_MAX = 300;
const FORWARDED = /^[0-9A-Fa-f:., \[\]]{1,200}$/;
const REFUSALS = {
  rate: { requests: AUDIT_REFUSALS_PER_S, perMs: 1_000, burst: AUDIT_REFUSALS_AT_ONCE },
  of: 1,
};

/** Writes the lines of one node (audit.V1–audit.V3). */
export class Audit {
  readonly #clock: Clock;
  readonly #sink: AuditSink;
  readonly #wanted: () => boolean;
  readonly #refusals: TokenBucket;
  #left = 0;

  /** `wanted`: whether lines are written now; absent: always. */
  constructor({ clock, sink, wanted = () => true }: {
    readonly clock: Clock;
    readonly sink: AuditSink;
    readonly wanted?: () => boolean;
  }) {
    this.#clock = clock;
    this.#sink = sink;
    this.#wanted = wanted;
    this.#refusals = fullBucket(REFUSALS, clock.monotonicMs());
  }

  /** Whether lines are written now. */
  get isOn(): boolean {
    return this.#wanted();
  }

  /** Writes one line, or counts it when there are too many refusals. Never throws. */
  record({ target, ...entry }: AuditEntry): void {
    if (!this.isOn) return;
    const outcome = outcomeOf(entry.status);
    if (outcome === "refused" && !this.#hasRoom()) return void this.#left++;
    const left = this.#left;
    this.#left = 0;
    this.#sink({
      event: "audit",
      ...entry,
      target: firstChars(target, TARGET_CHARS_MAX),
      outcome,
      ...(left > 0 && { leftOut: left }),
    });
  }

  #hasRoom(): boolean {
    refill(this.#refusals, REFUSALS, this.#clock.monotonicMs());
    return take(this.#refusals, 1);
  }
}

/** Where a request came from; `address` is the one of the connection. */
export function originOf(headers: Headers, address: string | undefined): AuditOrigin {
  const forwarded = headers.get("x-forwarded-for");
  return {
    from: address ?? null,
    ...(forwarded !== null && FORWARDED.test(forwarded) && { forwardedFor: forwarded }),
  };
}

/** A 504 is neither: nobody knows. */
function outcomeOf(status: number): "done" | "refused" | "failed" | "unknown" {
  if (status < 400) return "done";
  if (status < 500) return "refused";
  return status === 504 ? "unknown" : "failed";
}
