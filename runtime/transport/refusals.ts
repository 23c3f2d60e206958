/**
 * Refusals: counts refused messages by reason.
 *
 * Intuition: anyone who can reach the port can send anything, as often as they like. The first message of a kind is
 * logged, all are counted, and none causes a crash.
 *
 * Invariants: transport.R1. A reason is logged once per process, however often it occurs. transport.R2. The counts are
 * exact, and there is one for each reason: strangers can't make the table grow.
 * @module
 */

/** The reasons, with their texts for the log. */
export const REFUSAL_TEXTS = {
  "frames": "a message with frames that this program never sends",
  "garbage": "a message that can't be read",
  "version": "a message with an unsupported protocol version",
  "body": "a body that can't be unpacked",
  "channel": "a message on an unknown channel",
  "late-reply": "a late or unexpected reply",
  "stolen-name": "a node name that belongs to another key",
  "handshake": "a connection with an invalid or slow handshake",
  "key": "a connection with an unknown key, or none",
  "overload": "more requests than can be handled at once",
  "dropped": "messages that the peer didn't accept in time",
} as const;

/** One of the {@link REFUSAL_TEXTS}. */
export type Refusal = keyof typeof REFUSAL_TEXTS;

export class Refusals {
  readonly #counts = new Map<Refusal, number>();

  /** Counts `times` more; true when it is the first of its kind, and so to be logged (transport.R1). */
  count(reason: Refusal, times = 1): boolean {
    const before = this.#counts.get(reason) ?? 0;
    this.#counts.set(reason, before + times);
    return before === 0;
  }

  /** How often `reason` came. */
  of(reason: Refusal): number {
    return this.#counts.get(reason) ?? 0;
  }
}
