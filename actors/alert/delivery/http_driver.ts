/**
 * Http: one POST to a channel's receiver, and what its answer means for another try.
 *
 * Invariants: alert.DD1. No redirect is followed, and no private address reached unless the channel allows it.
 * alert.DD2. Whatever may pass is tried again; only what no repetition mends is the end.
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { firstChars } from "../../../runtime/cut.ts";
import { retryAfterMs } from "../../job/retry_after.ts";
import { isPublicAddress } from "../../../runtime/http/addresses.ts";
import { type Answer, performExchange } from "../../../runtime/http/http_request.ts";
import type { EgressSettings } from "../../../runtime/http/proxy.ts";
import type { Secrets } from "../../../runtime/secrets/secrets_driver.ts";
import { withSecretUrl } from "../../../runtime/http/secret_url.ts";
import type { AlertChannel } from "../channel.ts";
import type { HttpMessage } from "../channels/http_message.ts";
import { CA_SETTING, DeliveryError } from "./delivery_error.ts";

/** How long a receiver may take, ms: one that is slow would be told twice. */
const ANSWER_MS_MAX = 60_000;
/** Bytes of an answer that are read, and characters of it that an error quotes. */
const ANSWER_BYTES_MAX = 16 * 1024;
const EXCERPT_CHARS_MAX = 200;
/** A receiver that wants to be left alone for longer than this is asked again all the same, ms. */
const RETRY_AFTER_MAX_MS = 3_600_000;
/** Answers that the same message would get again. */
const FINAL_STATUSES: ReadonlySet<number> = new Set([400, 405, 413, 415, 422]);

/** How a message is sent. */
export interface PostRules {
  readonly channel: Pick<AlertChannel, "allowPrivate" | "caFile">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly secrets: Secrets;
  /** Whether requests go through a proxy; absent: the defaults. */
  readonly egress?: EgressSettings | undefined;
}

/** Sends `message`; resolves when it was taken, else rejects with a {@link DeliveryError} or a connection's error. */
export async function post(
  { url, headers, body }: HttpMessage,
  { channel: { allowPrivate, caFile }, clock, signal, secrets, egress }: PostRules,
): Promise<{ readonly status: number }> {
  const ca = caFile === undefined ? undefined : await secrets.text(caFile);
  const overdue = new AbortController();
  const late = new Error(`the receiver took longer than ${ANSWER_MS_MAX} ms`);
  const limit = clock.after(ANSWER_MS_MAX, () => overdue.abort(late));
  try {
    const answer = await withSecretUrl(() =>
      performExchange({ url: new URL(url), method: "POST", headers, body }, {
        allows: (address) => allowPrivate || isPublicAddress(address),
        bodyBytesMax: ANSWER_BYTES_MAX,
        ca,
        caSetting: CA_SETTING,
        egress,
        signal: AbortSignal.any([signal, overdue.signal]),
      })
    );
    if (answer.status >= 200 && answer.status < 300) return { status: answer.status };
    throw refusedBy(answer, secrets, clock.wallMs());
  } finally {
    limit.cancel();
  }
}

function refusedBy(
  { status, headers, body }: Answer,
  secrets: Secrets,
  nowMs: number,
): DeliveryError {
  const excerpt = firstChars(secrets.clean(new TextDecoder().decode(body)), EXCERPT_CHARS_MAX);
  return new DeliveryError(
    `the receiver answered ${status}${excerpt === "" ? "" : `: ${excerpt}`}`,
    {
      retryable: !FINAL_STATUSES.has(status),
      afterMs: Math.min(retryAfterMs(headers["retry-after"], nowMs), RETRY_AFTER_MAX_MS),
    },
  );
}
