/**
 * Problem: every refusal of the gateway, as RFC 9457 `application/problem+json`.
 *
 * Intuition: a refusal is a value. Routes return it; one function turns it into a response, so that
 * status, title, `Retry-After` and `Allow` cannot disagree.
 * @module
 */
import { AdvisedFault, type Fault, LockFault } from "../../runtime/fault.ts";
import { WRITES_PENDING_MAX } from "../../runtime/limits.ts";
import { riskOf } from "../../runtime/data_loss.ts";
import { RETRY_AFTER_S } from "../limits.ts";
import type { FieldError } from "../schemas/validate.ts";

/** Each kind of refusal with its status and title; `type` is `urn:orrery:problem:<kind>`. */
export const PROBLEM_KINDS = {
  "not-json": [400, "The body is not JSON"],
  "invalid": [400, "The request is not valid"],
  "body-broken": [400, "The request body is incomplete"],
  "unknown-declaration": [400, "The worker must send its whole declaration"],
  "old-library": [400, "The library is too old"],
  "unauthorized": [401, "A valid API key is required"],
  "forbidden": [403, "The key does not allow this"],
  "cross-site": [403, "Cross-site requests are not allowed"],
  "no-such-route": [404, "No such route"],
  "not-found": [404, "Not found"],
  "wrong-method": [405, "Method not allowed"],
  "too-slow": [408, "The body did not arrive in time"],
  "conflict": [409, "Not allowed in the current state"],
  "deadlock": [409, "The wait would never end"],
  "mailbox-full": [409, "The job's mailbox is full"],
  "too-large": [413, "The request is too large"],
  "wrong-media-type": [415, "The content type is not accepted"],
  "wrong-host": [421, "This host name is not allowed"],
  "unsound-flow": [422, "The flow is invalid"],
  "reserved": [422, "This name is reserved"],
  "key-reused": [422, "The Idempotency-Key belongs to another request"],
  "rate-limited": [429, "Too many requests"],
  "too-many-waiting": [429, "Too many waiting jobs"],
  "storage-full": [429, "The namespace's storage is full"],
  "internal": [500, "An unexpected error occurred"],
  "unreadable-record": [500, "A stored record can't be read"],
  "overloaded": [503, "The node is overloaded"],
  "unavailable": [503, "The store is unavailable"],
  "no-issuer-keys": [503, "Tokens cannot be checked now"],
  "draining": [503, "The node is stopping"],
  "not-ready": [503, "The node is not ready"],
  "late-request": [503, "The request arrived too late"],
  "unknown-outcome": [504, "The outcome is unknown"],
} as const satisfies Record<string, readonly [number, string]>;

/** The name of a kind of refusal. */
export type ProblemKind = keyof typeof PROBLEM_KINDS;

/** A refusal. */
export class Problem {
  constructor(
    readonly kind: ProblemKind,
    /** What went wrong this time, for people. */
    readonly detail: string,
    readonly more: {
      readonly errors?: readonly FieldError[];
      /** Methods that the path does offer. */
      readonly allow?: readonly string[];
      /** Further members of the document. */
      readonly members?: Readonly<Record<string, unknown>>;
      /** Headers of the response beside those that every refusal has. */
      readonly headers?: Readonly<Record<string, string>>;
    } = {},
  ) {}

  get status(): number {
    return PROBLEM_KINDS[this.kind][0];
  }

  get title(): string {
    return PROBLEM_KINDS[this.kind][1];
  }

  /** When to try again, s; undefined: that won't help, or nobody knows. */
  get retryAfterS(): number | undefined {
    const header = this.more.headers?.["retry-after"];
    return this.status === 503 ? RETRY_AFTER_S : header === undefined ? undefined : Number(header);
  }

  /** The wrong fields as clients get them, each with a code. */
  get errors(): readonly FieldError[] | undefined {
    const standard = this.kind === "too-large" ? "too-large" : "invalid";
    return this.more.errors?.map(({ path, message, code = standard, choices }) => ({
      path,
      message,
      code,
      ...(choices && { choices }),
    }));
  }

  /** The document; `instance` is the path of the request. */
  document(instance: string): Record<string, unknown> {
    return {
      type: `urn:orrery:problem:${this.kind}`,
      title: this.title,
      status: this.status,
      detail: this.detail,
      instance,
      ...(this.more.errors !== undefined && { errors: this.errors }),
      ...this.more.members,
    };
  }
}

/** A refusal of invalid fields, with a detail that repeats the first of them. */
export function invalid(errors: readonly FieldError[], kind: ProblemKind = "invalid"): Problem {
  const first = errors[0];
  const detail = first === undefined
    ? "the request is not valid"
    : `${first.path === "" ? "the request" : first.path}: ${first.message}`;
  return new Problem(kind, detail, { errors });
}

/** The connection is closed, because a load balancer may choose a node only for new ones. */
export function goElsewhere(detail: string): Problem {
  return new Problem("not-ready", detail, { headers: { connection: "close" } });
}

const STORE_LIMITS =
  `. Too much waits for the store: a node queues at most ${WRITES_PENDING_MAX} writes, ` +
  "and fewer reads. Send fewer jobs at once, or add nodes";

/** What a {@link Fault} means to clients. Its message stays inside: it may name files and hosts. */
export function faultProblem(fault: Fault): Problem {
  if (fault.op === "node.clock") return goElsewhere(fault.message);
  if (fault instanceof AdvisedFault) {
    return new Problem(fault.ambiguous ? "unknown-outcome" : "overloaded", fault.advice);
  }
  const risk = riskOf(fault);
  if (risk !== undefined) {
    return new Problem("unavailable", `the store could lose jobs; nothing was accepted. ${risk}`);
  }
  switch (fault.code) {
    case "timeout":
      return new Problem(
        "unknown-outcome",
        "the outcome is unknown. If the request had an Idempotency-Key or a job's id, repeat it " +
          "with the same one; otherwise check first whether it has taken effect",
      );
    case "unavailable":
      return new Problem(
        "unavailable",
        fault instanceof LockFault
          ? "another transaction holds a lock in the store; nothing was accepted"
          : "the store is unreachable; nothing was accepted",
      );
    case "full":
      return new Problem(
        "unavailable",
        "the store has no space left; nothing was accepted. Run orrery doctor to see what fills it",
      );
    case "read-only":
      return new Problem("unavailable", "the store is read-only; nothing was accepted");
    case "overloaded":
      return new Problem(
        "overloaded",
        "the node is overloaded, or the shard is moving to another node; nothing was accepted" +
          (fault.op.startsWith("store.") ? STORE_LIMITS : ""),
      );
    case "corrupt":
    case "mismatch":
      return new Problem("internal", "the store needs an operator's attention; see the node's log");
  }
}

/** A refusal as a response. */
export function problemResponse(problem: Problem, instance: string): Response {
  const headers = new Headers({
    "content-type": "application/problem+json",
    "cache-control": "no-store",
    "x-content-type-options": "nosniff",
    ...problem.more.headers,
  });
  if (problem.status === 503) headers.set("retry-after", String(RETRY_AFTER_S));
  if (problem.more.allow !== undefined) headers.set("allow", problem.more.allow.join(", "));
  // The rest of the body was not read: the connection cannot be used again.
  if (problem.status === 408 || problem.status === 413) headers.set("connection", "close");
  return new Response(JSON.stringify(problem.document(instance)), {
    status: problem.status,
    headers,
  });
}
