/**
 * ArriveBy: the header by which a client says when it may have given a request up.
 *
 * Intuition: a system goes on sending a request after its program has closed the connection. When a cut link works
 * again, the request arrives, and would undo what its client has done since. The deadline is by the node's own clock,
 * which `/readyz` and the refusal tell, so the two clocks need not agree.
 *
 * Invariants: http.AB1. A write that arrives after its deadline does nothing. http.AB2. Nor does one without a body whose
 * deadline passes before its handler begins, as when the node stands still while it checks the caller.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { invalid, Problem } from "./problem.ts";
import type { Route } from "./route.ts";

/** Clients allow a request two minutes. */
const AHEAD_MS_MAX = 150_000;

const INVALID = invalid([{
  path: "Arrive-By",
  message: "must be whole milliseconds since 1970, by the clock in the Node-Time of /readyz",
}]);

/** For every answer of `/readyz`: the node's clock, in ms since 1970. */
export function nodeTimeHeader(clock: Clock): Record<"node-time", string> {
  return { "node-time": String(Math.floor(clock.wallMs())) };
}

/** Tells the node's clock to a client whose deadline shows that its own is ahead. No refusal would. */
export function tellTimeIfAhead(headers: Headers, response: Response, clock: Clock): void {
  const deadline = headers.get("arrive-by");
  if (deadline === null || Number(deadline) - clock.wallMs() <= AHEAD_MS_MAX) return;
  response.headers.set("node-time", nodeTimeHeader(clock)["node-time"]);
}

/** The route, which looks at the deadline once more (http.AB2). The time of an upload doesn't count against it. */
export function unlessLate(route: Route, clock: Clock): Route {
  if (route.method === "GET" || (route.body ?? route.rawBody) !== undefined) return route;
  return {
    ...route,
    handle: (request, caller) =>
      latenessProblem(request.raw.headers, clock) ?? route.handle(request, caller),
  };
}

/** Null if the request has no deadline, or is in time. */
export function latenessProblem(headers: Headers, clock: Clock): Problem | null {
  const deadline = headers.get("arrive-by");
  if (deadline === null) return null;
  if (!/^\d{1,15}$/.test(deadline)) return INVALID;
  const nodeTime = Math.floor(clock.wallMs());
  const lateMs = nodeTime - Number(deadline);
  if (lateMs <= 0) return null;
  return new Problem(
    "late-request",
    `the request arrived ${lateMs} ms after its Arrive-By, so its client may have repeated it ` +
      "since; nothing was accepted. A slow upload through a proxy that buffers it needs a " +
      "later Arrive-By. Otherwise check the network, the client's clock and the node's load",
    { members: { nodeTime } },
  );
}
