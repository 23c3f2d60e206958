/**
 * Http: the built-in handler that calls a URL.
 *
 * Intuition: the request names its job, attempt and fence, so that a receiver can drop repeated and late requests. An
 * unexpected answer is an error that says whether a retry can help.
 *
 * Secrets that the payload names are read for the URL's origin, and removed from the answer.
 *
 * Not here: addresses (addresses.ts), one exchange (http_request.ts), payloads and redirects (http_rules.ts).
 * @module
 */
import { invalid } from "../../handler/attempt/payload_schema.ts";
import type { Clock } from "../../runtime/clock.ts";
import { RETRY_NO_SOONER, retryAfterMs } from "../../actors/job/retry_after.ts";
import { firstChars } from "../../runtime/cut.ts";
import type { AttemptSecrets, JobSecrets } from "./job_secrets_driver.ts";
import { fitJson } from "../../handler/attempt/json.ts";
import type { HandlerContext } from "../../handler/define.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import { isPublicAddress } from "../../runtime/http/addresses.ts";
import type { ConnectionRules } from "../../runtime/http/connection.ts";
import { type Answer, type Exchange, performExchange } from "../../runtime/http/http_request.ts";
import { withSecretUrl } from "../../runtime/http/secret_url.ts";
import { readText, type TextAnswer } from "./answer_text.ts";
import {
  followRedirect,
  type HttpPayload,
  isRetryableStatus,
  readHttpPayload,
} from "./http_rules.ts";
import type { EgressSettings } from "../../runtime/http/proxy.ts";
import { COOLDOWN_MS_MAX } from "../../actors/timed_pause/state.ts";
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";

/** After a 429 that names no time in the future, ms. */
const COOLDOWN_MS = 10_000;
const REDIRECTS_MAX = 5;
/** Bytes of the answer's body that are read. */
const BODY_BYTES_MAX = 256 * 1024;
/** Characters of JSON for headers and the rest of the result. */
const HEADERS_CHARS_MAX = 32 * 1024;
/** Characters of the body in an error's message. */
const EXCERPT_CHARS_MAX = 500;
const USE_FINAL_URL = "if that is a mistake, put the final address into `url`";

/** An answer with an unexpected status. */
class HttpStatusError extends Error {
  override readonly name = "HttpStatusError";
  readonly status: number;
  readonly retryable: boolean;
  /** The pause that the receiver asked for, ms. */
  readonly [RETRY_NO_SOONER]: number;

  constructor(answer: TextAnswer, { expected, nowMs }: { expected: string; nowMs: number }) {
    const excerpt = firstChars(answer.text, EXCERPT_CHARS_MAX);
    super(`expected ${expected}, got ${answer.status}${excerpt === "" ? "" : `: ${excerpt}`}`);
    this.status = answer.status;
    this.retryable = isRetryableStatus(answer.status);
    this[RETRY_NO_SOONER] = retryAfterMs(answer.headers["retry-after"], nowMs);
  }
}

/** The handler; `allowPrivate` allows addresses in the operator's own network. */
export function httpHandler(
  { allowPrivate, egress, clock, secrets }: {
    readonly allowPrivate: boolean;
    readonly egress: EgressSettings | undefined;
    readonly clock: Clock;
    readonly secrets: JobSecrets;
  },
): InlineRun {
  const allows = (address: string) => allowPrivate || isPublicAddress(address);
  return async (ctx, payload, text, job) => {
    const order = readHttpPayload(payload, text);
    const own = secrets.of(job?.queue);
    const hidden = await secretHeaders(order, own);
    const exchange = {
      ...order.exchange,
      headers: { ...attemptHeaders(ctx), ...order.exchange.headers, ...hidden },
    };
    const deadline = new AbortController();
    const timer = order.timeoutMs === null ? null : clock.after(order.timeoutMs, () => {
      const message = `no answer within ${order.timeoutMs} ms`;
      deadline.abort(new DOMException(message, "TimeoutError"));
    });
    try {
      const signal = AbortSignal.any([ctx.signal, deadline.signal]);
      const rules = { allows, egress, signal };
      const { came, last } = await withSecretUrl(() => perform(exchange, rules, order.expects));
      const answer = withoutSecrets(await readText(came, { bytesMax: BODY_BYTES_MAX }), own);
      if (order.expects(answer.status)) return resultOf(answer);
      const dropped = [...Object.keys(order.exchange.headers), ...Object.keys(hidden)]
        .filter((name) => !(name in last.headers));
      if (dropped.length > 0) {
        ctx.log(`a redirect has dropped the headers ${dropped.join(", ")}: ${USE_FINAL_URL}`);
      }
      const error = new HttpStatusError(answer, {
        expected: order.expected,
        nowMs: clock.wallMs(),
      });
      if (answer.status !== 429 || order.pauseOn429 === undefined) throw error;
      ctx.log(error.message);
      const forMs = Math.min(error[RETRY_NO_SOONER] || COOLDOWN_MS, COOLDOWN_MS_MAX);
      return ctx.postpone(`${Math.ceil(forMs)}ms`, { pause: order.pauseOn429 });
    } catch (error) {
      throw own.cleaned(error);
    } finally {
      timer?.cancel();
    }
  };
}

/** The headers whose values are secrets that the payload names. */
async function secretHeaders(
  { exchange, secretHeaders }: HttpPayload,
  secrets: AttemptSecrets,
): Promise<Record<string, string>> {
  const headers: Record<string, string> = {};
  for (const [name, ref] of Object.entries(secretHeaders)) {
    const text = await secrets.read(ref, { kind: "host", origin: exchange.url.origin });
    if (!/^[\x20-\x7e]*$/.test(text)) {
      throw invalid(
        `http: header \`${name}\` with the secret ${ref.secret} contains characters that are ` +
          "not allowed in a header",
      );
    }
    headers[name] = text;
  }
  // A compressed answer can't be searched for secrets.
  return Object.keys(headers).length === 0
    ? headers
    : { ...headers, "accept-encoding": "identity" };
}

/** `answer` without the secrets that it repeats. */
function withoutSecrets(answer: TextAnswer, { redactor }: AttemptSecrets): TextAnswer {
  if (redactor.longest === 0) return answer;
  const { headers, text, truncated } = answer;
  return {
    ...answer,
    headers: Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, redactor.clean(value)]),
    ),
    text: truncated ? redactor.cleanCut(text) : redactor.clean(text),
  };
}

function attemptHeaders(ctx: HandlerContext): Record<string, string> {
  return {
    "user-agent": "orrery",
    "idempotency-key": headerText(ctx.idempotencyKey),
    "orrery-job-id": headerText(ctx.jobId),
    "orrery-attempt": String(ctx.attempt),
    "orrery-fence": String(ctx.fence),
    "orrery-scheduled-for": ctx.scheduledFor.toISOString(),
  };
}

/** Ids only have characters that are valid in headers; this holds even if that ever changes. */
function headerText(text: string): string {
  return text.replace(/[^\x21-\x7e]/g, "_");
}

/** The exchange and its redirects, each one checked again. `last` is the request that got the answer. */
async function perform(
  first: Exchange,
  rules: ConnectionRules,
  expects: HttpPayload["expects"],
): Promise<{ readonly came: Answer; readonly last: Exchange }> {
  let exchange = first;
  for (let hops = 0; hops <= REDIRECTS_MAX; hops++) {
    const answer = await performExchange(exchange, { ...rules, bodyBytesMax: BODY_BYTES_MAX });
    const next = followRedirect(exchange, {
      status: answer.status,
      location: answer.headers.location,
    }, expects);
    if (next === null) return { came: answer, last: exchange };
    exchange = next;
  }
  throw new Error(`more than ${REDIRECTS_MAX} redirects`);
}

function resultOf({ status, headers, text, truncated }: TextAnswer) {
  const kept: Record<string, string> = {};
  let room = HEADERS_CHARS_MAX;
  for (const [name, value] of Object.entries(headers)) {
    room -= JSON.stringify(name).length + JSON.stringify(value).length + 2;
    if (room < 0) break;
    kept[name] = value;
  }
  const fitting = fitJson(text, SMALL_VALUE_BYTES_MAX - HEADERS_CHARS_MAX - 100);
  const cut = truncated || fitting.length < text.length;
  return { status, headers: kept, body: fitting, ...(cut ? { truncated: true } : {}) };
}
