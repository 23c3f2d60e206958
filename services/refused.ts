/**
 * Refused: why a service does not do what it is asked for, whoever asks.
 *
 * Not here: what it is in HTTP (gateway/http/refusals.ts).
 * @module
 */

/** Why a request is refused. */
export type RefusalReason =
  /** Whoever asks may not. */
  | "not-permitted"
  /** As many jobs wait as may. */
  | "too-many-waiting"
  /** The namespace has no storage left. */
  | "storage-full"
  /** A worker uses an id or a poll number that is taken. */
  | "worker-conflict"
  /** The key that secrets are encrypted with can't be read. */
  | "no-key"
  /** This node takes no part in its cluster: another one may do it. */
  | "excluded"
  /** It takes no messages now: nothing happened. */
  | "busy";

/** Thrown by services; `message` is for people. */
export class Refused extends Error {
  override readonly name = "Refused";

  constructor(
    readonly reason: RefusalReason,
    message: string,
    /** When it may be worth to try again, s; absent: nobody knows. */
    readonly retryAfterS?: number,
  ) {
    super(message);
  }
}
