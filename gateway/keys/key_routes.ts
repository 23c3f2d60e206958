/**
 * KeyRoutes: `GET /keys`, `POST /key`, `PUT|DELETE /key/{name}`.
 *
 * Invariants: gateway.KR1. A key's secret is in the answer to its creation, and nowhere else. gateway.KR2. Nobody gives
 * a key more than he has himself.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { excessiveGrantReason, grantedBy } from "../../services/keys/grants.ts";
import { forbidden } from "../auth/access_requirements.ts";
import { Problem } from "../http/problem.ts";
import { unmetProblem } from "../http/refusals.ts";
import { Reply } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../services/access/permissions.ts";
import {
  keyChangeSchema,
  keyChangesOf,
  keyCreatedResponseSchema,
  keyName,
  keyRequestSchema,
  keyResponseSchema,
  keysResponseSchema,
  keysView,
  keyView,
} from "./key_request.ts";
import type { KeyGrant, KeyOutcome, KeyService } from "../../services/keys/key_service.ts";

/** What the routes need. */
export interface KeyDeps {
  readonly keys: KeyService;
  readonly clock: Pick<Clock, "wallMs">;
}

const params = z.strictObject({ name: keyName });
const access = { scope: "admin", over: "cluster" } as const;
const tag = "operations" as const;
const IN_A_FILE = { 409: { description: "The nodes' configuration holds it" } };
const FIRST_KEY = "the first key must be able to make others, and gives only scopes that it has: " +
  "let it have read, write and admin, and no namespaces";
/** What a key may do where its request does not say. */
const DEFAULT: KeyGrant = { scopes: [], namespaces: null, expiresMs: null, rate: null };

/** The routes. */
export function keyRoutes(deps: KeyDeps): Route[] {
  return [listRoute(deps), createRoute(deps), changeRoute(deps), revokeRoute(deps)];
}

function listRoute({ keys }: KeyDeps): Route {
  return route({
    method: "GET",
    path: "/keys",
    access,
    id: "listKeys",
    tag,
    summary: "List the API keys, and when each was last used",
    responses: { 200: { description: "All that hold, by name", schema: keysResponseSchema } },
    handle: async () => keysView(await keys.list()),
  });
}

function createRoute({ keys, clock }: KeyDeps): Route {
  return route({
    method: "POST",
    path: "/key",
    access,
    id: "createKey",
    tag,
    summary: "Make an API key",
    description:
      "It holds on every node within a second. Where no key was asked for, keys are from now on: " +
      "the first one needs the scope admin.",
    body: { schema: keyRequestSchema },
    responses: {
      201: {
        description: "What it may do, and the key, this once",
        schema: keyCreatedResponseSchema,
      },
      409: { description: "There is one of this name, or there are too many" },
    },
    handle: async ({ body }, { principal }) => {
      const grant = { ...DEFAULT, ...keyChangesOf(body, clock.wallMs()) };
      const why = excessiveGrantReason(principal, grant);
      if (why !== null) return forbidden(why);
      const isAdmin = grant.scopes.includes("admin") && grant.namespaces === null;
      if (principal === ANONYMOUS_FULL_ACCESS && !isAdmin) {
        return new Problem("conflict", FIRST_KEY);
      }
      const outcome = await keys.create(body.name, grant, principal.name);
      if (outcome.kind !== "done") return unmetProblem(outcome, "key", body.name);
      const { key, secret } = outcome; // (gateway.KR1)
      const location = `/key/${encodeURIComponent(key.entry.name)}`;
      const answer = { ...keyView(key), key: secret };
      return new Reply(201, answer, { location, "cache-control": "no-store" });
    },
  });
}

function changeRoute({ keys, clock }: KeyDeps): Route {
  return route({
    method: "PUT",
    path: "/key/{name}",
    access,
    id: "changeKey",
    tag,
    summary: "Let a key do more or less, or give it an end",
    params,
    description: "What is left out stays. Event streams that it opened end, and can come back.",
    body: { schema: keyChangeSchema },
    responses: { 200: { description: "As it is now", schema: keyResponseSchema }, ...IN_A_FILE },
    handle: async ({ params: { name }, body }, { principal }) => {
      const changes = keyChangesOf(body, clock.wallMs());
      const why = excessiveGrantReason(principal, await grantedBy(keys, name, changes));
      return why === null ? result(await keys.change(name, changes), name) : forbidden(why);
    },
  });
}

function revokeRoute({ keys }: KeyDeps): Route {
  return route({
    method: "DELETE",
    path: "/key/{name}",
    access,
    id: "revokeKey",
    tag,
    summary: "Revoke a key",
    params,
    description: "It is refused on every node within a second, and what it has opened ends.",
    responses: { 200: { description: "As it was", schema: keyResponseSchema }, ...IN_A_FILE },
    handle: async ({ params: { name } }) => result(await keys.revoke(name), name),
  });
}

function result(outcome: KeyOutcome, name: string): z.output<typeof keyResponseSchema> | Problem {
  return outcome.kind === "done" ? keyView(outcome.key) : unmetProblem(outcome, "key", name);
}
