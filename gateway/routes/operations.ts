/**
 * Operations: health, readiness, metrics, the cluster as this node sees it, and the loaded handlers.
 *
 * Intuition: alive means that the process answers, and is what a supervisor restarts on; ready means
 * that it can do its work, and is what a load balancer routes on. A store that is away makes
 * a node unready, not dead.
 * @module
 */
import { z } from "../../deps.ts";
import type { HandlersStatus } from "../../dispatch/executor.ts";
import type { ReplayWarning } from "../../services/jobs/replay_warnings.ts";
import { nodeTimeHeader } from "../http/arrive_by.ts";
import { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { Reply } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import type { GatewayOptions, GatewayServices } from "../options.ts";
import { clusterResponseSchema, handlersResponseSchema } from "../schemas/responses.ts";
import type { Readiness } from "../../runtime/system/actor_system.ts";
import type { NodeService } from "../../services/jobs/service.ts";

type Services = Pick<GatewayServices, "node" | "replayWarnings">;
type Options = Pick<GatewayOptions, "api" | "clock" | "storeFingerprint">;

/** The header in which `/healthz` sends the node's fingerprint. */
export const FINGERPRINT_HEADER = "orrery-fingerprint";

const nodeParams = z.strictObject({ id: z.string() });
const healthSchema = z.strictObject({ status: z.string(), node: z.string() }).meta({
  id: "Health",
});
const readinessSchema = z.strictObject({ ready: z.boolean(), reasons: z.array(z.string()) })
  .meta({ id: "Readiness" });
const drainSchema = z.strictObject({ id: z.string(), state: z.string() }).meta({ id: "Drain" });

/** `/healthz`, `/readyz`, `/metrics`: all that a node without an API answers. */
export function healthRoutes(node: NodeService, options: Options): Route[] {
  const headers = node.fingerprint === undefined ? {} : { [FINGERPRINT_HEADER]: node.fingerprint };
  return [
    route({
      method: "GET",
      path: "/healthz",
      access: "open",
      id: "health",
      tag: "operations",
      summary: "Liveness check",
      responses: { 200: { description: "The process is alive", schema: healthSchema } },
      handle: () => new Reply(200, { status: "alive", node: node.node }, headers),
    }),
    route({
      method: "GET",
      path: "/readyz",
      access: "open",
      id: "readiness",
      tag: "operations",
      summary: "Readiness check",
      responses: {
        200: { description: "The node is ready", schema: readinessSchema },
        503: { description: "The node is not ready; `reasons` says why" },
      },
      handle: () => readiness(node, options),
    }),
    ...metricsRoute(node),
  ];
}

function metricsRoute({ metrics }: NodeService): Route[] {
  if (metrics === undefined) return [];
  return [route({
    method: "GET",
    path: "/metrics",
    // Names of all queues and jobs.
    access: { scope: "read", over: "cluster", or: "metrics" },
    id: "metrics",
    tag: "operations",
    summary: "Get the node's Prometheus metrics",
    responses: { 200: { description: "Metrics in Prometheus text format", type: "text/plain" } },
    handle: async () => {
      const { contentType, text } = await metrics();
      const headers = {
        "content-type": contentType,
        "cache-control": "no-store",
        "x-content-type-options": "nosniff",
      };
      return new Response(text, { headers });
    },
  })];
}

/** {@link healthRoutes}, `/handlers`, `/handlers/reload`, `/cluster`, `/cluster/node/{id}/drain`. */
export function operationRoutes(services: Services, options: Options): Route[] {
  const { node } = services;
  return [...healthRoutes(node, options), ...handlerRoutes(services), ...clusterRoutes(node)];
}

function handlerRoutes({ node, replayWarnings }: Services): Route[] {
  const answer = async (status: HandlersStatus, namespaces: readonly string[] | null) => ({
    ...handlers(node, status),
    replayWarnings: (await replayWarnings(namespaces)).map(replayWarningView),
  });
  return [
    route({
      method: "GET",
      path: "/handlers",
      access: { scope: "read", over: "queues" },
      id: "listHandlers",
      tag: "operations",
      summary:
        "List this node's handlers, errors in their files, and the cluster's replay warnings",
      responses: {
        200: {
          description: "The handlers of the node that received the request",
          schema: handlersResponseSchema,
        },
      },
      handle: (_request, { principal }) => answer(node.handlers(), principal.namespaces),
    }),
    route({
      method: "POST",
      path: "/handlers/reload",
      access: { scope: "admin", over: "cluster" },
      id: "reloadHandlers",
      tag: "operations",
      summary: "Reload this node's handlers folder, as SIGHUP does",
      responses: {
        200: {
          description: "The handlers now in use; files in `loading` are not ready yet",
          schema: handlersResponseSchema,
        },
      },
      handle: async (_request, { principal }) =>
        answer(await node.reloadHandlers(), principal.namespaces),
    }),
  ];
}

function clusterRoutes(node: NodeService): Route[] {
  return [
    route({
      method: "GET",
      path: "/cluster",
      access: { scope: "read", over: "cluster" },
      id: "cluster",
      tag: "operations",
      summary: "List the cluster's nodes and shard owners",
      responses: {
        200: { description: "The cluster as this node sees it", schema: clusterResponseSchema },
      },
      handle: () => cluster(node),
    }),
    route({
      method: "POST",
      path: "/cluster/node/{id}/drain",
      access: { scope: "admin", over: "cluster" },
      id: "drainNode",
      tag: "operations",
      summary: "Drain a node: let it finish its running jobs and leave the cluster",
      params: nodeParams,
      responses: { 202: { description: "The drain has begun", schema: drainSchema } },
      handle: async ({ params: { id } }) =>
        await node.drain(id) ? new Reply(202, { id, state: "draining" }) : missing("node", id),
    }),
  ];
}

/** Not ready is a problem document too: whoever reads only the status needs no more. */
function readiness(node: NodeService, options: Options): Reply<200, Readiness> | Problem {
  const { ready, reasons } = node.readiness();
  const store = options.storeFingerprint?.();
  const headers = {
    ...nodeTimeHeader(options.clock),
    ...(store && { "node-store": store }),
    ...(options.api === false && { "node-api": "none" }),
  };
  if (ready) return new Reply(200, { ready, reasons }, headers);
  return new Problem("not-ready", reasons.join("; "), { members: { ready, reasons }, headers });
}

function handlers({ node }: NodeService, status: HandlersStatus) {
  const list = status.handlers.map((
    { name, kind, isolation, timeoutMs, idleTimeoutMs, file, queue, warnings },
  ) => ({
    name,
    kind,
    isolation,
    timeout: timeoutMs,
    ...(idleTimeoutMs !== undefined && { idleTimeout: idleTimeoutMs }),
    file,
    ...(queue !== undefined && { queue }),
    ...(warnings !== undefined && { warnings }),
  }));
  const problems = status.problems.map(({ file, problem, handler, names }) => ({
    file,
    problem,
    handler,
    names,
  }));
  return { node, handlers: list, problems, loading: status.loading };
}

function replayWarningView({ handler, queue, text, jobId, seenAtMs }: ReplayWarning) {
  return { handler, queue, text, jobId, lastSeenAt: new Date(seenAtMs).toISOString() };
}

async function cluster(node: NodeService) {
  const [nodes, shards] = await Promise.all([node.nodes(), node.shards()]);
  return {
    nodes,
    shards: shards.map(({ shard, owner, epoch }) => ({ shard, owner, epoch })),
  };
}
