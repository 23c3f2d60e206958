/**
 * Connections: `GET /connections`, the state of a node's brokers and sources.
 * @module
 */
import { z } from "../../deps.ts";
import type { HealthView } from "../../services/brokers/health.ts";
import type { ConnectionStatus, SourceStatus } from "../../services/brokers/status.ts";
import { type Route, route } from "../http/route.ts";
import type { GatewayServices } from "../options.ts";
import { iso } from "../schemas/moment.ts";

const time = z.string().meta({ format: "date-time" });
const healthShape = {
  since: time.meta({ description: "When it connected or went down." }),
  lastError: z.object({ message: z.string(), at: time }).nullable()
    .meta({ description: "It stays after a recovery." }),
};

const sourceSchema = z.object({
  name: z.string(),
  from: z.string().meta({ description: "The topic or queue." }),
  handler: z.string(),
  state: z.enum(["connecting", "connected", "paused", "down"]),
  ...healthShape,
  pausedBecause: z.string().nullable(),
  lag: z.int().nullable().meta({
    description: "Messages that wait in the broker, for all nodes together; null: unknown.",
  }),
  messages: z.object({ accepted: z.int(), redelivered: z.int(), unreadable: z.int() })
    .meta({ description: "Messages that this node has received since its start." }),
}).meta({ id: "Source" });

const connectionSchema = z.object({
  name: z.string(),
  type: z.enum(["kafka", "amqp", "sqs"]),
  state: z.enum(["connecting", "connected", "down"]),
  ...healthShape,
  published: z.object({ confirmed: z.int(), failed: z.int() })
    .meta({ description: "Attempts to publish on this node since its start." }),
  sources: z.array(sourceSchema),
}).meta({ id: "Connection" });

const listSchema = z.object({
  node: z.string().meta({ description: "The node that answered." }),
  connections: z.array(connectionSchema),
}).meta({ id: "ConnectionList" });

export function connectionsRoute({ node, connections }: GatewayServices): Route {
  return route({
    method: "GET",
    path: "/connections",
    access: { scope: "read", over: "cluster" },
    id: "listConnections",
    tag: "operations",
    summary: "List the connections to Kafka, RabbitMQ and SQS, with their sources",
    responses: { 200: { description: "As this node sees them", schema: listSchema } },
    handle: () => ({
      node: node.node,
      connections: (connections?.() ?? []).map(connectionView),
    }),
  });
}

function connectionView(status: ConnectionStatus): z.output<typeof connectionSchema> {
  const { name, type, state, published, sources } = status;
  return { name, type, state, ...healthView(status), published, sources: sources.map(sourceView) };
}

function sourceView(status: SourceStatus): z.output<typeof sourceSchema> {
  const { name, from, handler, lag, messages } = status;
  const pausedBecause = status.state === "connected" ? status.paused : null;
  const state = pausedBecause === null ? status.state : "paused";
  return { name, from, handler, state, ...healthView(status), pausedBecause, lag, messages };
}

function healthView({ sinceMs, lastError }: HealthView) {
  return {
    since: iso(sinceMs),
    lastError: lastError && { message: lastError.message, at: iso(lastError.atMs) },
  };
}
