/**
 * Webhooks: `GET /webhooks`, `POST /webhook`, `GET|PUT|DELETE /webhook/{id}`, `POST /webhook/{id}/pause|resume|replay|test`.
 *
 * Whoever may use them sees the events of every queue, so all of it needs `admin` over the cluster.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { invalid, Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { Reply } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import type {
  WebhookCreation,
  WebhookOutcome,
  WebhookService,
} from "../../services/webhooks/webhook_service.ts";
import {
  privateAddressWarnings,
  problemsOf,
  replaySchema,
  termsOf,
  webhookName,
  webhookPostSchema,
  webhookPutSchema,
  type WebhookRules,
} from "./webhook_request.ts";
import {
  webhookCreatedResponseSchema,
  webhookResponseSchema,
  webhooksResponseSchema,
  webhookTestResponseSchema,
  webhookView,
} from "./webhook_view.ts";

/** What the routes need. */
export interface WebhookDeps {
  readonly webhooks: WebhookService;
  readonly rules: WebhookRules;
  readonly clock: Pick<Clock, "wallMs">;
}

const params = z.strictObject({ id: webhookName });
const access = { scope: "admin", over: "cluster" } as const;
const tag = "webhooks" as const;
const AS_NOW = { 200: { description: "The updated webhook", schema: webhookResponseSchema } };
/** A sender's "now" may be so far ahead, ms. */
const CLOCKS_DIFFER_MS = 60_000;
const IN_THE_FUTURE =
  "is in the future, so the replay would skip every event that waits: choose an earlier time";

/** The routes. */
export function webhookRoutes(deps: WebhookDeps): Route[] {
  return [
    listRoute(deps),
    createRoute(deps),
    getRoute(deps),
    putRoute(deps),
    deleteRoute(deps),
    stopRoute(deps, "pause"),
    stopRoute(deps, "resume"),
    replayRoute(deps),
    testRoute(deps),
  ];
}

function listRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "GET",
    path: "/webhooks",
    access,
    id: "listWebhooks",
    tag,
    summary: "List the webhooks",
    responses: {
      200: { description: "All webhooks", schema: webhooksResponseSchema },
    },
    handle: async () => ({ webhooks: (await webhooks.list()).map(webhookView) }),
  });
}

function createRoute({ webhooks, rules }: WebhookDeps): Route {
  return route({
    method: "POST",
    path: "/webhook",
    access,
    id: "createWebhook",
    tag,
    summary: "Create a webhook that receives job events",
    description:
      "The webhook receives events from now on. Other nodes pick it up within a few seconds.",
    body: { schema: webhookPostSchema },
    responses: {
      201: { description: "The webhook, and its secret", schema: webhookCreatedResponseSchema },
      409: { description: "A webhook with this id exists, or there are too many webhooks" },
    },
    handle: async ({ body }) => {
      const problems = problemsOf(body, rules);
      if (problems.length > 0) return invalid(problems);
      return created(
        await webhooks.create(body.id, termsOf(body)),
        body.id,
        privateAddressWarnings([body.url], rules),
      );
    },
  });
}

function getRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "GET",
    path: "/webhook/{id}",
    access,
    id: "getWebhook",
    tag,
    summary: "Get a webhook and its delivery status",
    params,
    responses: AS_NOW,
    handle: ({ params: { id } }) => current(webhooks, id),
  });
}

async function current(webhooks: WebhookService, id: string) {
  const webhook = await webhooks.get(id);
  return webhook === undefined ? missing("webhook", id) : webhookView(webhook);
}

function putRoute({ webhooks, rules }: WebhookDeps): Route {
  return route({
    method: "PUT",
    path: "/webhook/{id}",
    access,
    id: "putWebhook",
    tag,
    summary: "Replace a webhook's settings",
    params,
    description: "Omitted fields are reset to their defaults, except the secret, which is kept.",
    body: { schema: webhookPutSchema },
    responses: AS_NOW,
    handle: async ({ params: { id }, body }) => {
      const problems = problemsOf(body, rules);
      if (problems.length > 0) return invalid(problems);
      return result(
        await webhooks.put(id, termsOf(body)),
        id,
        privateAddressWarnings([body.url], rules),
      );
    },
  });
}

function deleteRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "DELETE",
    path: "/webhook/{id}",
    access,
    id: "deleteWebhook",
    tag,
    summary: "Delete a webhook and drop its undelivered events",
    params,
    responses: { 200: { description: "The deleted webhook", schema: webhookResponseSchema } },
    handle: async ({ params: { id } }) => result(await webhooks.remove(id), id),
  });
}

function stopRoute({ webhooks }: WebhookDeps, verb: "pause" | "resume"): Route {
  return route({
    method: "POST",
    path: `/webhook/{id}/${verb}`,
    access,
    id: `${verb}Webhook`,
    tag,
    params,
    responses: AS_NOW,
    summary: verb === "pause"
      ? "Pause delivery; events are kept until you resume"
      : "Resume delivery, starting with the waiting events",
    handle: async ({ params: { id } }) => result(await webhooks[verb](id), id),
  });
}

function replayRoute({ webhooks, clock }: WebhookDeps): Route {
  return route({
    method: "POST",
    path: "/webhook/{id}/replay",
    access,
    id: "replayWebhook",
    tag,
    summary: "Replay events from an earlier point, or skip ahead",
    description:
      "`from` starts at the first retained event since that time; `sequence` starts at that " +
      "event number. Earlier events that still wait are skipped, and a warning says how many.",
    params,
    body: { schema: replaySchema },
    responses: AS_NOW,
    repetition: ({ params: { id } }) => current(webhooks, id),
    handle: async ({ params: { id }, body, raw }) => {
      if (body.dryRun) noteForAudit(raw, { dryRun: true });
      if ("atMs" in body && body.atMs > clock.wallMs() + CLOCKS_DIFFER_MS) {
        return invalid([{ path: "from", message: IN_THE_FUTURE }]);
      }
      const outcome = await webhooks.replay(id, body);
      const { skipped } = outcome;
      const events = skipped === 1 ? "1 event that was" : `${skipped} events that were`;
      const warnings = [`this replay skips ${events} never delivered`];
      return result(outcome, id, skipped ? { warnings } : {});
    },
  });
}

function testRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "POST",
    path: "/webhook/{id}/test",
    access,
    id: "testWebhook",
    tag,
    summary: "Send a test event and return the result",
    params,
    responses: { 200: { description: "The delivery result", schema: webhookTestResponseSchema } },
    repetition: "first-answer",
    handle: async ({ params: { id } }) => {
      const tried = await webhooks.test(id);
      if (tried.kind === "missing") return missing("webhook", id);
      return { delivered: tried.why === null, error: tried.why };
    },
  });
}

function created(
  outcome: WebhookCreation,
  name: string,
  notes: { warnings?: string[] },
): Reply<201, z.output<typeof webhookCreatedResponseSchema>> | Problem {
  switch (outcome.kind) {
    case "created": {
      const webhook = { ...webhookView(outcome.webhook), signingSecret: outcome.secret, ...notes };
      const location = `/webhook/${encodeURIComponent(name)}`;
      return new Reply(201, webhook, { location, "cache-control": "no-store" });
    }
    case "exists":
      return new Problem("conflict", `a webhook named ${name} already exists`);
    case "too-many":
      return new Problem(
        "conflict",
        `the limit of ${outcome.max} webhooks is reached: delete one first`,
      );
    default:
      return unmetProblem(outcome, "webhook", name);
  }
}

function result(
  outcome: WebhookOutcome,
  name: string,
  notes: { warnings?: string[] } = {},
): z.output<typeof webhookResponseSchema> | Problem {
  return outcome.kind === "done"
    ? { ...webhookView(outcome.webhook), ...notes }
    : unmetProblem(outcome, "webhook", name);
}
