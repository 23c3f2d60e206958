/**
 * Webhooks: `GET /webhooks`, `POST /webhook`, `GET|PUT|DELETE /webhook/{id}`, `POST /webhook/{id}/pause|resume|replay|test`.
 *
 * Whoever may use them sees the events of every queue, so all of it needs `admin` over the cluster.
 * @module
 */
import { z } from "../../deps.ts";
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
}

const params = z.strictObject({ id: webhookName });
const access = { scope: "admin", over: "cluster" } as const;
const tag = "webhooks" as const;
const AS_NOW = { 200: { description: "The webhook as it is now", schema: webhookResponseSchema } };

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
    responses: { 200: { description: "All of them, by name", schema: webhooksResponseSchema } },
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
    summary: "Have the events of jobs sent to a receiver",
    description: "It hears of what happens from now on, on other nodes within some seconds.",
    body: { schema: webhookPostSchema },
    responses: {
      201: { description: "The webhook, and its secret", schema: webhookCreatedResponseSchema },
      409: { description: "There is one of this name, or there are too many" },
    },
    handle: async ({ body }) => {
      const problems = problemsOf(body, rules);
      if (problems.length > 0) return invalid(problems);
      return created(await webhooks.create(body.id, termsOf(body)), body.id);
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
    summary: "Get a webhook, and how far its receiver is",
    params,
    responses: AS_NOW,
    handle: async ({ params: { id } }) => {
      const webhook = await webhooks.get(id);
      return webhook === undefined ? missing("webhook", id) : webhookView(webhook);
    },
  });
}

function putRoute({ webhooks, rules }: WebhookDeps): Route {
  return route({
    method: "PUT",
    path: "/webhook/{id}",
    access,
    id: "putWebhook",
    tag,
    summary: "Give a webhook other settings",
    params,
    description: "What is left out has its default; a secret that is left out stays as it is.",
    body: { schema: webhookPutSchema },
    responses: AS_NOW,
    handle: async ({ params: { id }, body }) => {
      const problems = problemsOf(body, rules);
      if (problems.length > 0) return invalid(problems);
      return result(await webhooks.put(id, termsOf(body)), id);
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
    summary: "Delete a webhook; what waits is sent no more",
    params,
    responses: { 200: { description: "As it was", schema: webhookResponseSchema } },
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
      ? "Send nothing for a while; events wait"
      : "Send what waits, and what comes",
    handle: async ({ params: { id } }) => result(await webhooks[verb](id), id),
  });
}

function replayRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "POST",
    path: "/webhook/{id}/replay",
    access,
    id: "replayWebhook",
    tag,
    summary: "Go on with an earlier event, or a later one",
    description: "`from`: with the first kept event that came then; `sequence`: with this one.",
    params,
    body: { schema: replaySchema },
    responses: AS_NOW,
    handle: async ({ params: { id }, body }) => result(await webhooks.replay(id, body), id),
  });
}

function testRoute({ webhooks }: WebhookDeps): Route {
  return route({
    method: "POST",
    path: "/webhook/{id}/test",
    access,
    id: "testWebhook",
    tag,
    summary: "Send an event that is none, and say what came of it",
    params,
    responses: { 200: { description: "What came", schema: webhookTestResponseSchema } },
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
): Reply<201, z.output<typeof webhookCreatedResponseSchema>> | Problem {
  switch (outcome.kind) {
    case "created": {
      const webhook = { ...webhookView(outcome.webhook), signingSecret: outcome.secret };
      const location = `/webhook/${encodeURIComponent(name)}`;
      return new Reply(201, webhook, { location, "cache-control": "no-store" });
    }
    case "exists":
      return new Problem("conflict", `there is a webhook ${name}`);
    case "too-many":
      return new Problem("conflict", `there are ${outcome.max} webhooks: delete one first`);
    default:
      return unmetProblem(outcome, "webhook", name);
  }
}

function result(
  outcome: WebhookOutcome,
  name: string,
): z.output<typeof webhookResponseSchema> | Problem {
  return outcome.kind === "done"
    ? webhookView(outcome.webhook)
    : unmetProblem(outcome, "webhook", name);
}
