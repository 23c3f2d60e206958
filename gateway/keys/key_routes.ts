/**
 * KeyRoutes: `GET /keys`, `POST /key`, `PUT|DELETE /key/{name}`.
 *
 * Invariants: gateway.KR1. A key's secret is in the answer to its creation, and nowhere else. gateway.KR2. Nobody gives
 * a key more than he has himself.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import {
  canCreateKeys,
  endsKeyCreation,
  excessiveGrantReason,
  grantedBy,
} from "../../services/keys/grants.ts";
import { forbidden } from "../auth/access_requirements.ts";
import { invalid, Problem } from "../http/problem.ts";
import { unmetProblem } from "../http/refusals.ts";
import { Reply } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import { ANONYMOUS_FULL_ACCESS, FULL_SCOPES } from "../../services/access/permissions.ts";
import {
  keyChangeSchema,
  keyChangesOf,
  keyCreatedResponseSchema,
  keyNameInPath,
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

const params = z.strictObject({ name: keyNameInPath });
const access = { scope: "admin", over: "cluster" } as const;
const tag = "operations" as const;
const IN_A_FILE = { 409: { description: "The key is defined in the configuration file" } };
const FIRST_KEY =
  "the first key must be able to create other keys, and can only grant scopes that it has: " +
  `give it ${FULL_SCOPES.join(", ")}, and no namespaces, handlers, queue or waitingMax`;
const LAST_KEY =
  "no other valid key can create keys, so this change could never be undone: first " +
  "create another key with the scope admin, and without namespaces, handlers, queue or waitingMax";
const EXPIRED = invalid([{
  path: "expires",
  message: "is in the past: choose a later time, or revoke the key to end it now",
}]);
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
    responses: {
      200: { description: "All valid keys, sorted by name", schema: keysResponseSchema },
    },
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
    summary: "Create an API key",
    description: "The key works on every node within a second. Creating the first key turns " +
      "authentication on, so that key needs the admin scope.",
    body: { schema: keyRequestSchema },
    responses: {
      201: {
        description: "The key's permissions and its secret, which is only returned once",
        schema: keyCreatedResponseSchema,
      },
      409: { description: "A key with this name exists, or there are too many keys" },
    },
    handle: async ({ body }, { principal }) => {
      const nowMs = clock.wallMs();
      const grant = { ...DEFAULT, ...keyChangesOf(body, nowMs) };
      if ((grant.expiresMs ?? Infinity) <= nowMs) return EXPIRED;
      const why = excessiveGrantReason(principal, grant);
      if (why !== null) return forbidden(why);
      if (principal === ANONYMOUS_FULL_ACCESS && !canCreateKeys(grant, nowMs)) {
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
    summary: "Change a key's permissions, limits or expiry",
    params,
    description:
      "Omitted fields stay unchanged. The key's event streams are closed, and clients can " +
      "reconnect.",
    body: { schema: keyChangeSchema },
    responses: {
      200: { description: "The updated key", schema: keyResponseSchema },
      409: {
        description: "The key is defined in the configuration file, or it is the caller's own, " +
          "and no key could create keys afterwards",
      },
    },
    handle: async ({ params: { name }, body }, { principal }) => {
      const nowMs = clock.wallMs();
      const changes = keyChangesOf(body, nowMs);
      if ((changes.expiresMs ?? Infinity) <= nowMs) return EXPIRED;
      const why = excessiveGrantReason(principal, await grantedBy(keys, name, changes));
      if (why !== null) return forbidden(why);
      // Anybody else who may change the key can also change it back.
      const isOwn = principal.name === name && principal.person === undefined;
      if (isOwn && await endsKeyCreation(keys, name, { changes, nowMs })) {
        return new Problem("conflict", LAST_KEY);
      }
      return result(await keys.change(name, changes), name);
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
    description: "Within a second every node rejects the key and closes its streams.",
    responses: { 200: { description: "The revoked key", schema: keyResponseSchema }, ...IN_A_FILE },
    handle: async ({ params: { name } }) => result(await keys.revoke(name), name),
  });
}

function result(outcome: KeyOutcome, name: string): z.output<typeof keyResponseSchema> | Problem {
  return outcome.kind === "done" ? keyView(outcome.key) : unmetProblem(outcome, "key", name);
}
