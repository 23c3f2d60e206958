/**
 * Repetitions: the `Idempotency-Key` of commands that would have a second effect, such as a trigger or a retry.
 *
 * Not here: submissions, signals and completions, whose jobs remember their keys.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { Fault } from "../../runtime/fault.ts";
import { Refused } from "../../services/refused.ts";
import { type RequestService, TRIES_MAX } from "../../services/requests/request_receipts.ts";
import { faultProblem, Problem } from "./problem.ts";
import { keyReused } from "./refusals.ts";
import { Reply } from "./reply.ts";
import { IDEMPOTENCY_KEY } from "./request_headers.ts";
import type { Route } from "./route.ts";

const HEADER = {
  ...IDEMPOTENCY_KEY,
  description:
    "1 to 255 visible characters; for a day, a repetition with this key isn't done again",
};

const UNKNOWN = new Problem(
  "unknown-outcome",
  "an earlier try of this request is still under way, or its outcome is unknown. It was not done " +
    "again: check whether it has taken effect, and if not, send it with a new Idempotency-Key",
  { members: { repeatable: false } },
);
const TOO_MANY = new Problem(
  "conflict",
  `this request was refused ${TRIES_MAX} times: send it with a new Idempotency-Key`,
);

/** The route, which takes an `Idempotency-Key` if it declares how a repetition is answered. */
export function withRepetitions(route: Route, requests: RequestService): Route {
  const { repetition } = route;
  if (repetition === undefined) return route;
  const handle: Route["handle"] = async (request, caller) => {
    const { params, query, body, headers } = request;
    const { "Idempotency-Key": key } = headers as { "Idempotency-Key": string | null };
    if (key === null || Object(body).dryRun) return await route.handle(request, caller);
    const name = JSON.stringify([caller.principal.name, route.id, params, key]);
    // Callers with one name may have different namespaces, and a first answer is given without a look at its thing.
    const namespaces = caller.principal.namespaces?.toSorted();
    const fingerprint = sha256(JSON.stringify([query, request.sent, namespaces]), "base64url");
    const turn = await requests.begin<Reply<number, unknown> | null>(name);
    if (turn.kind === "unknown") return UNKNOWN;
    if (turn.kind === "too-many") return TOO_MANY;
    if (turn.kind === "done") {
      if (turn.fingerprint !== fingerprint) return keyReused();
      if (repetition === "first-answer") return replayed(turn.note!);
      const answer = await repetition(request, caller);
      return answer instanceof Problem ? answer : replayed(asReply(answer));
    }
    try {
      const answer = await route.handle(request, caller);
      if (!(answer instanceof Problem)) {
        const note = repetition === "first-answer" ? asReply(answer) : null;
        await turn.end({ note, fingerprint });
      } else if (hasChangedNothing(answer)) await turn.end(null);
      return answer;
    } catch (error) {
      const isRefusal = error instanceof Refused ||
        error instanceof Fault && hasChangedNothing(faultProblem(error));
      if (isRefusal) await turn.end(null);
      throw error;
    }
  };
  return {
    ...route,
    headers: { ...route.headers, "Idempotency-Key": HEADER },
    responses: {
      ...route.responses,
      422: { description: "The Idempotency-Key was used with another request" },
    },
    handle,
  };
}

function hasChangedNothing({ kind }: Problem): boolean {
  return kind !== "unknown-outcome" && kind !== "internal";
}

function asReply(answer: unknown): Reply<number, unknown> {
  return answer instanceof Reply ? answer : new Reply(200, answer);
}

function replayed({ status, body, headers }: Reply<number, unknown>): Reply<number, unknown> {
  return new Reply(status, body, { ...headers, "idempotency-replayed": "true" });
}
