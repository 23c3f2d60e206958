/**
 * Failures: what a call of the client can reject with, beside the reason of its own signal.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import type { Problem } from "./api_types.ts";
import type { ErrorReport, Job } from "./shapes.ts";
import type { ResponseHead } from "./transport.ts";

/** A problem document (RFC 9457) as the API sends it; `type` is `urn:orrery:problem:<kind>`. */
export interface ProblemDocument {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly errors?: readonly {
    readonly path: string;
    /** For people; its words may change. */
    readonly message: string;
    /** For programs. */
    readonly code?: NonNullable<NonNullable<Problem["errors"]>[number]["code"]>;
    /** The allowed values, if the field must be one of a few. */
    readonly choices?: readonly string[];
  }[];
  /** Of an unknown outcome: repeating the request can't settle it, and may make a second job. */
  readonly repeatable?: false;
  readonly [member: string]: unknown;
}

const EARLIER_ATTEMPT = "an earlier attempt of this call may have been accepted";

/** The API refused; or, with status 502, 504, or 520 and above, it is unknown whether the call took effect. */
export class RefusedError extends Error {
  override readonly name = "RefusedError";
  /** Of a submission that is safe to repeat with it: pass it to `submit`, and no second job is made. */
  idempotencyKey: string | undefined;

  constructor(
    readonly problem: ProblemDocument,
    /** An earlier attempt of the same call got no answer: what is refused now may have been done then. */
    readonly doubtful = false,
  ) {
    const doubt = doubtful && !isOutcomeUnknown(problem.status) ? ` (${EARLIER_ATTEMPT})` : "";
    super(`${problem.status} ${problem.title}: ${problem.detail}${doubt}`);
  }

  get status(): number {
    return this.problem.status;
  }

  /** The kind of refusal, as in `"not-found"` and `"conflict"`. */
  get kind(): string {
    return this.problem.type.replace("urn:orrery:problem:", "");
  }
}

/**
 * Tells whether a request that was answered with `status` may have been accepted. From 520 on, proxies such as
 * Cloudflare have their own statuses for an answer that broke or came too late.
 */
export function isOutcomeUnknown(status: number): boolean {
  return status === 502 || status === 504 || status >= 520;
}

/** Tells whether the same request may succeed later. */
export function isTransient(status: number): boolean {
  return status === 429 || status === 503 || isOutcomeUnknown(status);
}

/** The problem of a request that may have been accepted, although its last attempt was refused with `status`. */
export function unknownOutcome(status: number): ProblemDocument {
  return {
    type: "urn:orrery:problem:unknown-outcome",
    title: "The outcome is unknown",
    status: 504,
    detail: `${EARLIER_ATTEMPT}, and the last one was answered with ${status}`,
  };
}

/** Tells whether a job was refused because a job of the caller's has its id. Other things can conflict too. */
export function isIdTaken(
  { status, errors, takenBy }: Pick<ProblemDocument, "status" | "errors"> & { takenBy?: unknown },
): boolean {
  return status === 409 && takenBy === undefined && errors?.[0]?.path === "id";
}

/** No answer came, however often it was tried. Whether the request arrived is unknown. */
export class UnreachableError extends Error {
  override readonly name = "UnreachableError";
  readonly url: string;
  /** Of a submission that is safe to repeat with it: pass it to `submit`, and no second job is made. */
  idempotencyKey: string | undefined;

  constructor(url: string, cause: unknown) {
    const why = String(cause instanceof Error ? cause.message : cause);
    const told = withoutPassword(why);
    super(`no answer from ${withoutPassword(url)}: ${told}${certificateHint(cause)}`, {
      cause: told === why ? cause : new Error(told),
    });
    this.url = withoutPassword(url);
  }
}

/** What was asked cannot be sent: a payload that is no JSON, an address or a key that is none. Nothing was sent. */
export class UnsendableError extends TypeError {
  override readonly name = "UnsendableError";
}

/** The job ended otherwise than completed; `job.error` says why it failed. */
export class JobNotCompletedError extends Error {
  override readonly name = "JobNotCompletedError";

  constructor(readonly job: Job) {
    super(`job ${job.id} is ${job.state}${job.error === null ? "" : `: ${errorText(job.error)}`}`);
  }
}

/** Throws if a job has come without its values, because the key has the scope `observe`. */
export function assertValues({ id, valuesHidden }: Job): void {
  if (valuesHidden) throw valuesRefusal(`the payload and result of ${id} are`);
}

/** `what` ends with its verb, such as "the result is". */
export function valuesRefusal(what: string): RefusedError {
  return new RefusedError({
    type: "urn:orrery:problem:forbidden",
    title: "Forbidden",
    status: 403,
    detail: `${what} hidden: use a key with the scope read`,
  });
}

/** An error's name and message, and in brackets what led to it, unless that is said already. */
export function errorText({ name, message, cause }: ErrorReport): string {
  const text = `${name}: ${message}`;
  return cause === undefined || message.includes(cause.message)
    ? text
    : `${text} (${errorText(cause)})`;
}

/** `text` with its addresses as they may be shown. */
export function withoutPassword(text: string): string {
  return text.replace(/\/\/[^/?#@\s]*@/g, "//");
}

/** The problem that a refusing answer tells; made up from its status when a proxy answered in its own words. */
export function problemOf(response: ResponseHead, text: string): ProblemDocument {
  if (response.headers.get("content-type")?.includes("json")) {
    try {
      const document = JSON.parse(text);
      if (typeof document?.type === "string") return document;
    } catch {
      // Not JSON after all: its status says enough.
    }
  }
  return {
    type: "about:blank",
    title: response.statusText || "Refused",
    status: response.status,
    detail: detailOf(response.status, response.headers.get("location"), text),
  };
}

/** Tells whether a refusal that wouldn't be repeated isn't a node's. It may be that of a proxy in front of one. */
export function isForeign({ type, status }: ProblemDocument): boolean {
  return !type.startsWith("urn:orrery:") && !(status >= 500) && status !== 429;
}

/**
 * The cause of a failure at an address that answers, but isn't a node. A proxy may have put that answer in place of a
 * node's, so the outcome is unknown.
 */
export function noNode(status: number): Error {
  return new Error(`the server at that address is not an Orrery node: it answered with ${status}`);
}

/** What an answer says that is not a node's. The query of a redirect may have a token. */
export function detailOf(status: number, location: string | null, text: string): string {
  if (status < 300 || status >= 400) return firstChars(text, 200);
  const target = location?.split("?")[0] ?? "another address";
  return `the server redirects to ${target}: use the address at which Orrery itself answers`;
}

/** `fetch` says only "fetch failed" when it refuses a certificate. */
function certificateHint(error: unknown): string {
  const cause = error instanceof TypeError ? error.cause : undefined;
  const why = cause instanceof Error
    ? cause.message.replace(/^error sending .*\(Connect\): /, "")
    : "";
  if (!/certificate/.test(why)) return "";
  return ` (${withoutPassword(why)}); the server needs a valid certificate of X.509 version 3, ` +
    "from a public authority or one in NODE_EXTRA_CA_CERTS";
}
