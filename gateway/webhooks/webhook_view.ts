/**
 * WebhookView: a webhook as users see it. Its secret is in no answer but that to its creation.
 * @module
 */
import { sequencesOf } from "../../actors/webhook/aside.ts";
import type { WebhookSecret, WebhookState } from "../../actors/webhook/state.ts";
import { z } from "../../deps.ts";
import { jobStateName } from "../schemas/fields.ts";
import { moment, warnings } from "../schemas/responses.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import { webhookName } from "./webhook_request.ts";

/** A webhook. */
export const webhookResponseSchema = z.strictObject({
  id: webhookName,
  url: z.string(),
  description: z.string().nullable(),
  states: z.array(jobStateName),
  queues: z.array(z.string()),
  names: z.array(z.string()),
  tags: z.array(z.string()),
  progress: z.boolean(),
  batch: z.int(),
  secret: z.string().meta({
    description: "Where the secret is kept: `stored`, `env:NAME` or `file:NAME`.",
  }),
  status: z.enum(["active", "failing", "paused"]),
  why: z.string().nullable().meta({ description: "Why it is paused." }),
  sequence: z.int().meta({ description: "The sequence number of the webhook's latest event." }),
  waiting: z.int().meta({ description: "Events that have not been delivered yet." }),
  lost: z.int().meta({
    description:
      "Events that were dropped because the backlog was too large, or a replay no longer found them.",
  }),
  createdAt: moment,
  deliveredAt: moment.nullable(),
  failingSince: moment.nullable(),
  nextTryAt: moment.nullable(),
  lastError: z.strictObject({ message: z.string(), at: moment }).nullable(),
  warnings,
}).meta({ id: "Webhook" });

/** The answer to a creation. */
export const webhookCreatedResponseSchema = webhookResponseSchema.extend({
  signingSecret: z.string().nullable()
    .meta({ description: "The generated signing secret. It is only returned once." }),
}).meta({ id: "WebhookCreated" });

/** All webhooks. */
export const webhooksResponseSchema = z.strictObject({ webhooks: z.array(webhookResponseSchema) })
  .meta({ id: "Webhooks" });

/** What became of a test. */
export const webhookTestResponseSchema = z.strictObject({
  delivered: z.boolean(),
  error: z.string().nullable(),
}).meta({ id: "WebhookTest" });

/** A webhook in the shape of {@link webhookResponseSchema}. */
export function webhookView(state: WebhookState): z.input<typeof webhookResponseSchema> {
  const { spec: { name, url, description, filter, batch, secret }, cursor, next, ahead } = state;
  const { states, queues, names, tags, progress } = filter;
  const { lastError, paused, lost, aside } = state;
  const failingSinceMs = state.failingSinceMs ?? aside[0]?.sinceMs ?? null;
  return {
    id: name,
    url,
    description,
    states: [...states],
    queues: [...queues],
    names: [...names],
    tags: [...tags],
    progress,
    batch,
    lost,
    secret: placeOf(secret),
    status: paused !== null ? "paused" : failingSinceMs !== null ? "failing" : "active",
    why: paused === null ? null : paused === "asked" ? "it was asked for" : "the receiver failed",
    sequence: next - 1,
    waiting: next - cursor - ahead.length + sequencesOf(aside).length,
    createdAt: iso(state.createdAtMs),
    deliveredAt: isoOrNull(state.deliveredAtMs),
    failingSince: isoOrNull(failingSinceMs),
    nextTryAt: failingSinceMs === null ? null : isoOrNull(state.dueAtMs),
    lastError: lastError && { message: lastError.message, at: iso(lastError.atMs) },
  };
}

function placeOf(secret: WebhookSecret): string {
  switch (secret.kind) {
    case "text":
    case "sealed":
      return "stored";
    case "env":
      return `env:${secret.name}`;
    case "file":
      return `file:${secret.path}`;
  }
}
