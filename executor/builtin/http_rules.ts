/**
 * HttpRules: parses the `http` handler's payload, follows redirects, and decides which statuses are worth a retry.
 * Pure; the exchanges themselves are in http_request.ts.
 *
 * Invariants: builtin.Y1. Headers that may identify the sender are only sent to the origin that they were meant for.
 * builtin.Y2. A redirect never leads from https to http.
 * builtin.Y3. No secret is in a header that builtin.Y1 allows for other origins.
 * builtin.Y4. No redirect is followed that would drop the method or the body.
 * @module
 */
import { isPauseScope, type PauseScope } from "../../actors/job/attempt/postponement.ts";
import { invalid } from "../../handler/attempt/payload_schema.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { type JsonPart, parseWithParts } from "../../runtime/json/part.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import type { SecretRef } from "../../runtime/secrets/source.ts";
import type { Exchange } from "../../runtime/http/http_request.ts";
import { record, textsAndSecrets } from "./payload.ts";

/** A parsed payload. */
export interface HttpPayload {
  readonly exchange: Exchange;
  /** Headers whose values are secrets that the payload names. */
  readonly secretHeaders: Readonly<Record<string, SecretRef>>;
  readonly expects: (status: number) => boolean;
  /** For messages. */
  readonly expected: string;
  readonly timeoutMs: number | null;
  /** Undefined: a 429 fails the attempt. */
  readonly pauseOn429: PauseScope | undefined;
}

const METHODS: ReadonlySet<string> = new Set([
  "GET",
  "HEAD",
  "POST",
  "PUT",
  "PATCH",
  "DELETE",
  "OPTIONS",
]);
/** Set by the connection itself. */
const RESERVED_HEADERS: ReadonlySet<string> = new Set([
  "connection",
  "content-length",
  "expect",
  "host",
  "keep-alive",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);
/** Headers that do not identify the sender; only these follow a redirect to another origin (builtin.Y1). */
const ANONYMOUS_HEADERS: ReadonlySet<string> = new Set([
  "accept",
  "accept-language",
  "content-type",
  "user-agent",
]);
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
/** Client errors that may be temporary: request timeout, too early, too many requests. */
const RETRYABLE_CLIENT_ERRORS: ReadonlySet<number> = new Set([408, 425, 429]);

/**
 * Reads the payload `{url, method?, headers?, body?, expect?, timeout?, pauseOn429?}`; throws when it is invalid.
 * `text`: the payload as it was written, for the digits of the body.
 */
export function readHttpPayload(payload: unknown, text = ""): HttpPayload {
  const { url, method = "GET", headers, body, expect = "2xx", timeout, pauseOn429 = null } = record(
    "http",
    payload,
  );
  if (pauseOn429 !== null && !isPauseScope(pauseOn429)) {
    throw invalid('http: `pauseOn429` must be "queue" or "key"');
  }
  if (typeof method !== "string" || !METHODS.has(method.toUpperCase())) {
    throw invalid(`http: \`method\` must be one of ${[...METHODS].join(", ")}`);
  }
  const timeoutMs = timeout === undefined || timeout === null ? null : parseDuration(timeout);
  if (timeoutMs === undefined || timeoutMs === 0) {
    throw invalid("http: `timeout` must be a duration above zero");
  }
  const { texts: sent, secrets: secretHeaders } = readHeaders(headers);
  const sentText = bodyText(body, text);
  if (sentText !== null && typeof body !== "string") sent["content-type"] ??= "application/json";
  if (sentText !== null && (method.toUpperCase() === "GET" || method.toUpperCase() === "HEAD")) {
    throw invalid("http: GET and HEAD have no `body`");
  }
  return {
    exchange: { url: readUrl(url), method: method.toUpperCase(), headers: sent, body: sentText },
    secretHeaders,
    expects: readExpect(expect),
    expected: [expect].flat().join(" or "),
    timeoutMs,
    pauseOn429: pauseOn429 ?? undefined,
  };
}

/** The exchange after an answer with `status` and `location`; null when that answer is the last. */
export function followRedirect(
  from: Exchange,
  { status, location }: { status: number; location: string | undefined },
  expects: HttpPayload["expects"],
): Exchange | null {
  if (!REDIRECTS.has(status) || location === undefined) return null;
  const { method } = from;
  const becomesGet = status === 303
    ? method !== "GET" && method !== "HEAD"
    : status < 303 && method === "POST";
  if (becomesGet && expects(status)) return null;
  const url = URL.canParse(location, from.url) ? new URL(location, from.url) : null;
  if (!url || !isHttp(url)) {
    // Alerts and spans repeat this message, and the address may have a token.
    const shown = url ? `${url.protocol}…` : "a malformed address";
    throw invalid(`http: the server redirects to ${shown}, which is not an http URL`);
  }
  if (becomesGet) { // (builtin.Y4)
    throw invalid(
      `http: the server redirects the ${method} with ${status} to ${
        withoutTokens(url)
      }, where it ` +
        "would arrive as a GET without a body. If the address has moved, put the new one into " +
        `\`url\`. If the server answers so after it has done the work, add ${status} to \`expect\``,
    );
  }
  if (from.url.protocol === "https:" && url.protocol === "http:") { // (builtin.Y2)
    throw invalid("http: the server redirects from https to http");
  }
  const headers = Object.entries(from.headers).filter(([name]) =>
    url.origin === from.url.origin || ANONYMOUS_HEADERS.has(name) // (builtin.Y1)
  );
  return { ...from, url, headers: Object.fromEntries(headers) };
}

/** The address without its credentials, its query, and the parts of its path that are long enough for a token. */
function withoutTokens({ origin, pathname }: URL): string {
  return origin + pathname.replace(/[^/]{16,}/g, "…");
}

/** Tells whether the same request may succeed later. */
export function isRetryableStatus(status: number): boolean {
  return status < 400 || status >= 500 || RETRYABLE_CLIENT_ERRORS.has(status);
}

function bodyText(body: unknown, payload: string): string | null {
  if (body === undefined || body === null) return null;
  if (typeof body === "string") return body;
  if (scanJson(payload).hasPlainNumbers) return JSON.stringify(body);
  return (parseWithParts(payload, "body") as { readonly body: JsonPart }).body.text;
}

function readUrl(value: unknown): URL {
  if (typeof value !== "string" || !URL.canParse(value)) {
    throw invalid("http: `url` must be an absolute URL");
  }
  const url = new URL(value);
  if (!isHttp(url)) throw invalid("http: `url` must begin with http:// or https://");
  if (url.username !== "" || url.password !== "") {
    throw invalid("http: `url` must not contain credentials; send a header instead");
  }
  return url;
}

function isHttp(url: URL): boolean {
  return url.protocol === "http:" || url.protocol === "https:";
}

function readHeaders(value: unknown): ReturnType<typeof textsAndSecrets> {
  const { texts, secrets } = textsAndSecrets(value, "http: headers");
  const unknown = Object.keys(secrets).map((name) => [name, ""] as const);
  for (const [name, text] of [...Object.entries(texts), ...unknown]) {
    if (!/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(name) || /[\r\n\0]/.test(text)) {
      throw invalid(`http: header ${JSON.stringify(name)} is not valid`);
    }
    if (RESERVED_HEADERS.has(name.toLowerCase())) {
      throw invalid(`http: header \`${name}\` is set by the connection`);
    }
  }
  const named = lowerCased(secrets);
  const anonymous = Object.keys(named).find((name) => ANONYMOUS_HEADERS.has(name));
  if (anonymous !== undefined) { // (builtin.Y3)
    throw invalid(
      `http: header \`${anonymous}\` can't contain a secret, because redirects forward it to ` +
        "other hosts",
    );
  }
  return { texts: lowerCased(texts), secrets: named };
}

function lowerCased<Value>(headers: Readonly<Record<string, Value>>): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]),
  );
}

function readExpect(value: unknown): (status: number) => boolean {
  const rules = [value].flat().map((rule) => {
    if (typeof rule === "number" && Number.isInteger(rule)) {
      return (status: number) => status === rule;
    }
    const hundreds = typeof rule === "string" ? /^([1-5])xx$/.exec(rule)?.[1] : undefined;
    if (hundreds === undefined) {
      throw invalid('http: `expect` must be a status, a class such as "2xx", or a list of these');
    }
    return (status: number) => Math.floor(status / 100) === Number(hundreds);
  });
  return (status) => rules.some((rule) => rule(status));
}
