/**
 * DeliveryError: a channel that could not be told.
 * @module
 */
import { RETRY_NO_SOONER } from "../../job/retry_after.ts";

/** Why, and whether another try may help. */
export class DeliveryError extends Error {
  override readonly name = "DeliveryError";
  readonly retryable: boolean;
  /** What the receiver asked for, ms. */
  readonly [RETRY_NO_SOONER]: number;

  constructor(
    message: string,
    { retryable = true, afterMs = 0 }: {
      readonly retryable?: boolean;
      readonly afterMs?: number;
    } = {},
  ) {
    super(message);
    this.retryable = retryable;
    this[RETRY_NO_SOONER] = afterMs;
  }

  /** The same, said by `clean`. */
  cleaned(clean: (text: string) => string): DeliveryError {
    const { retryable, [RETRY_NO_SOONER]: afterMs } = this;
    return new DeliveryError(clean(this.message), { retryable, afterMs });
  }
}

/** For the advice about a certificate that is refused. */
export const CA_SETTING = "the channel's caFile";
