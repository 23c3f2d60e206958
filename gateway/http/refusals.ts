/**
 * Refusals: what the refusals of services are to clients: the one table from their words to problems.
 *
 * No such thing 404, not in this state 409, nothing happened 503, nobody knows 504.
 * @module
 */
import type { Unanswered } from "../../runtime/actor/unanswered.ts";
import { type RefusalReason, Refused } from "../../services/refused.ts";
import { forbidden } from "../auth/access_requirements.ts";
import { Fault } from "../../runtime/fault.ts";
import { UnreadableRecord } from "../../runtime/unreadable.ts";
import { faultProblem, goElsewhere, Problem, type ProblemKind } from "./problem.ts";

/** Told of failures that nobody expected. */
export type Unexpected = (error: unknown, where: string) => void;

const KINDS: Readonly<Record<Exclude<RefusalReason, "not-permitted" | "excluded">, ProblemKind>> = {
  "too-many-waiting": "too-many-waiting",
  "storage-full": "storage-full",
  "worker-conflict": "conflict",
  "no-key": "conflict",
  "busy": "overloaded",
};

/** What becomes of a failure: a refusal and a fault have words of their own; anything else is a bug of ours, told once. */
export function failureProblem(
  error: unknown,
  { where, unexpected }: { readonly where: string; readonly unexpected: Unexpected },
): Problem {
  if (error instanceof Refused) return refusedProblem(error);
  if (error instanceof UnreadableRecord) {
    unexpected(error, where);
    return unreadableProblem(error.id);
  }
  if (error instanceof Fault) {
    if (!error.retryable) unexpected(error, where);
    return faultProblem(error);
  }
  unexpected(error, where);
  return new Problem("internal", "an unexpected error occurred; see the node's log");
}

function refusedProblem(refused: Refused): Problem {
  const { reason, message, retryAfterS } = refused;
  if (reason === "not-permitted") return forbidden(message);
  if (reason === "excluded") return goElsewhere(message);
  if (retryAfterS === undefined) return new Problem(KINDS[reason], message);
  return new Problem(KINDS[reason], message, { headers: { "retry-after": String(retryAfterS) } });
}

/** The outcomes of all services by which nothing is known to have been done. */
export type Unmet =
  /** `state`: the one that does not allow it. `isTooEarly`: it is allowed once all nodes are upgraded. */
  | {
    readonly kind: "refused";
    readonly why: string;
    readonly state?: string;
    readonly isTooEarly?: true;
  }
  | Unanswered;

/** Why nothing is known to have been done to the `thing` (a job, a schedule) that is called `id`. */
export function unmetProblem(outcome: Unmet, thing: string, id: string): Problem {
  switch (outcome.kind) {
    case "missing":
      return missing(thing, id);
    case "refused": {
      const { why, state, isTooEarly } = outcome;
      if (isTooEarly) return new Problem("not-ready", why);
      return new Problem("conflict", why, state === undefined ? {} : { members: { state } });
    }
    case "unreadable-record":
      return unreadableProblem(outcome.actor);
    case "busy":
      return new Problem(
        "overloaded",
        `the ${thing} is temporarily unavailable; nothing was changed`,
      );
    case "unknown":
      return new Problem(
        "unknown-outcome",
        `the outcome is unknown: the change may still happen; check the ${thing}`,
      );
  }
}

function unreadableProblem(record: string): Problem {
  const detail =
    `the stored record ${record} can't be read: it is damaged, or was written by a newer ` +
    `version. Replace it, or delete it with DELETE /unreadable/${encodeURIComponent(record)}`;
  return new Problem("unreadable-record", detail, { members: { record } });
}

/** The refusal of an id that no `thing` has. */
export function missing(thing: string, id: string): Problem {
  return new Problem("not-found", `there is no ${thing} ${id}`);
}

/** The refusal of an id or a key that is in use, in a request that is valid by itself. */
export function fieldProblem(
  kind: ProblemKind,
  { path, message, detail = message, members }: {
    readonly path: string;
    readonly message: string;
    /** More than is said of the field. */
    readonly detail?: string;
    readonly members?: Readonly<Record<string, unknown>>;
  },
): Problem {
  const errors = [{ path, message, code: "taken" } as const];
  return new Problem(kind, `${path}: ${detail}`, { errors, ...(members && { members }) });
}

/** The refusal of an `Idempotency-Key` that another request has had; `members` say more. */
export function keyReused(members?: Readonly<Record<string, unknown>>): Problem {
  const message = "was used for another request";
  return fieldProblem("key-reused", {
    path: "Idempotency-Key",
    message,
    ...(members && { members }),
  });
}
