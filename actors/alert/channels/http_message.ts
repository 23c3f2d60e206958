/**
 * HttpMessage: what a channel that speaks HTTP sends, before it is signed.
 * @module
 */

/** One POST. */
export interface HttpMessage {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** A POST of JSON. Half a character in a user's text becomes U+FFFD, because a strict receiver would refuse it. */
export function jsonMessage(
  url: string,
  body: unknown,
  headers: Readonly<Record<string, string>> = {},
): HttpMessage {
  return {
    url,
    headers: { "content-type": "application/json", "user-agent": "orrery", ...headers },
    body: JSON.stringify(
      body,
      (_, value) => typeof value === "string" ? value.toWellFormed() : value,
    ),
  };
}
