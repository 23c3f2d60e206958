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

/** `message`, and what to do where a certificate is not believed. */
export function withHint(message: string): string {
  const isUntrusted = /self.signed|unknown.?issuer|unable to (get|verify)/i.test(message);
  return isUntrusted
    ? `${message}; set the channel's caFile to the CA certificate to trust`
    : message;
}
