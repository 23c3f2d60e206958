/**
 * Reply: successful answers.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";

const LARGE_TEXTS = new WeakMap<Response, string>();

/** JSON text of a `Value`: payloads and results are sent as they are stored, and never parsed on their way out. */
export class JsonText<Value> {
  /** For the compiler alone. */
  declare readonly value: Value;

  constructor(readonly text: string) {}
}

/** An answer of another status than 200, or with headers of its own. */
export class Reply<Status extends number, Value> {
  constructor(
    readonly status: Status,
    readonly body: Value | JsonText<Value>,
    readonly headers: Readonly<Record<string, string>> = {},
  ) {}
}

/** The response to what a handler returned. */
export function responseOf(answer: unknown): Response {
  if (answer instanceof Response) return answer;
  return answer instanceof Reply ? jsonText(textOf(answer.body), answer) : jsonText(textOf(answer));
}

function textOf(body: unknown): string {
  return body instanceof JsonText ? body.text : JSON.stringify(body);
}

/**
 * The headers of every JSON answer. Only a 200 must be told not to be cached: no cache keeps a 202 of its own accord,
 * and on the way of a submission every header counts.
 */
export function jsonHeaders(status: number): Record<string, string> {
  const headers: Record<string, string> = {
    "content-type": "application/json",
    "x-content-type-options": "nosniff",
  };
  if (status === 200) headers["cache-control"] = "no-store";
  return headers;
}

/** A JSON answer from text that is JSON already; `headers` come beside those that every answer has. */
export function jsonText(
  text: string,
  { status = 200, headers }: {
    status?: number;
    headers?: Readonly<Record<string, string>>;
  } = {},
): Response {
  const response = new Response(text, {
    status,
    headers: Object.assign(jsonHeaders(status), headers),
  });
  if (text.length > SMALL_BYTES) LARGE_TEXTS.set(response, text);
  return response;
}

/** The body of a JSON answer, if it is large enough to count towards the memory budget. */
export function largeTextOf(response: Response): string | undefined {
  return LARGE_TEXTS.get(response);
}

/** The text of a JSON object, with `warnings` where there are any: they are for whoever has just asked. */
export function withWarnings(text: string, warnings: readonly string[]): string {
  return warnings.length === 0
    ? text
    : `${text.slice(0, -1)},"warnings":${JSON.stringify(warnings)}}`;
}

/** A page that may load nothing but `style`, which stands in it. */
export function page(html: string, style: string, status = 200): Response {
  const hash = sha256(style, "base64");
  return new Response(html, {
    status,
    headers: {
      "content-type": "text/html; charset=utf-8",
      "cache-control": "no-store",
      "content-security-policy":
        `default-src 'none'; style-src 'sha256-${hash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
      "referrer-policy": "no-referrer",
      "x-content-type-options": "nosniff",
    },
  });
}
