/**
 * Gateway: the HTTP API of a node: every route on one Hono app, and what holds for all of them.
 *
 * Intuition: a request passes the policy (bounds, stop, host name, other sites), is found by Hono, passes the guard
 * (who asks, and whether he may), and is answered by its route with a response or a problem. What a route throws
 * is a fault of the store or a bug; both become problems, so that nothing ever escapes.
 *
 * Invariants:
 *   gateway.G1. Every answer to a request that reaches {@link Gateway.fetch} is made by it; it never rejects.
 *   gateway.G2. Every refusal is `application/problem+json`.
 *   gateway.G3. After `refuseWork`, requests that could change something are refused with 503, except reports and heartbeats of workers.
 *   gateway.G4. A failure that nobody expected is logged once, and tells clients nothing of our inside.
 *
 * Not here: sockets (serve.ts), what happens between the policy and a route (http/mount.ts).
 * @module
 */
import type { Hono } from "../deps.ts";
import { apiRoutes } from "./api.ts";
import { Guard } from "./auth/guard.ts";
import { EventStreams } from "./events/event_streams.ts";
import { BodyReader } from "./http/body.ts";
import { Deadlines } from "./http/deadlines.ts";
import { createRequestPolicy, Lifecycle, type RequestPolicy } from "./http/lifecycle.ts";
import type { Connection } from "./http/connection.ts";
import { mount } from "./http/mount.ts";
import { failureProblem, type Unexpected } from "./http/refusals.ts";
import { problemResponse } from "./http/problem.ts";
import { GATEWAY_LIMITS, type GatewayLimits } from "./limits.ts";
import type { GatewayOptions, GatewayServices } from "./options.ts";
import { healthRoutes } from "./routes/operations.ts";

/** A gateway, not yet listening. */
export interface Gateway {
  /** Answers a request (gateway.G1). `connection`: what it came over, for the audit log. */
  fetch(request: Request, connection?: Connection): Response | Promise<Response>;
  /** Refuses requests that could change something (gateway.G3). Idempotent. */
  refuseWork(): void;
  /** Refuses work, ends streams with `bye`, lets go of timers; resolves when nothing is under way. Idempotent. */
  stop(): Promise<void>;
  /** Requests under way. */
  readonly underWay: number;
}

/** Makes a gateway. */
export function createGateway(services: GatewayServices, options: GatewayOptions): Gateway {
  const limits: GatewayLimits = { ...GATEWAY_LIMITS, ...options.limits };
  const { clock, log } = options;
  const lifecycle = new Lifecycle();
  const streams = new EventStreams(clock, limits);
  const bodyDeadlines = new Deadlines(clock, limits.requestBodyMs);
  const idle = new Deadlines(clock, limits.streamIdleMs);
  const unexpected = (error: unknown, where: string): void =>
    log("error", "a request failed unexpectedly", { event: "request.failed", where, error });

  const { security, audit, routed } = options;
  const dispatch = (request: Request, connection?: Connection) => app.fetch(request, connection);
  const bodies = new BodyReader(bodyDeadlines, clock);
  const parts = { audit, limits, lifecycle, streams, bodies, idle, unexpected, dispatch };
  const guard = new Guard(services, { security, clock });
  const { bodyBytesMax } = limits;
  const memory = { budget: options.memory, deadlines: bodyDeadlines };
  const common = { guard, clock, audit, bodies, bodyBytesMax, unexpected, routed, ...memory };
  const app: Hono = options.api === false
    ? mount(healthRoutes(services.node, options), { ...common, hint: NO_API })
    : mount(apiRoutes(services, { ...options, ...parts }), { ...common, hint: SEE_DOCS });
  const { hosts, names } = options;
  const { requestsMax } = limits;
  const policy = createRequestPolicy({ hosts, names, requestsMax, lifecycle, clock });
  return {
    fetch: guarded(app, { policy, lifecycle, unexpected }),
    refuseWork: () => lifecycle.stop(),
    get underWay() {
      return lifecycle.underWay;
    },
    async stop() {
      lifecycle.stop();
      streams.close();
      await lifecycle.whenIdle();
      bodyDeadlines.close();
      idle.close();
    },
  };
}

const SEE_DOCS = "see /docs for the available routes";
const NO_API = "this node only runs jobs and has no API: use a node with the gateway role";

/** The app behind its policy, counting what is under way (gateway.G1, gateway.G3). */
function guarded(
  app: Hono,
  { policy, lifecycle, unexpected }: {
    policy: RequestPolicy;
    lifecycle: Lifecycle;
    unexpected: Unexpected;
  },
): Gateway["fetch"] {
  const leave = (response: Response): Response => {
    lifecycle.end();
    return response;
  };
  const fail = (error: unknown, request: Request): Response => {
    const where = new URL(request.url).pathname;
    return leave(problemResponse(failureProblem(error, { where, unexpected }), where));
  };
  return (request, connection) => {
    const refusal = policy(request);
    if (refusal !== null) return problemResponse(refusal, new URL(request.url).pathname);
    lifecycle.begin();
    try {
      const answer = app.fetch(request, connection);
      return answer instanceof Promise
        ? answer.then(leave, (error) => fail(error, request))
        : leave(answer);
    } catch (error) {
      return fail(error, request);
    }
  };
}
