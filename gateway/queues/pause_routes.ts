/**
 * Pauses: `GET /pauses`, and `POST /handlers|tenants|workers/pause|resume`.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { JobService } from "../../services/jobs/service.ts";
import {
  type JobsTarget,
  LISTED_KINDS,
  PauseService,
} from "../../services/pauses/pause_service.ts";
import type { WorkerService } from "../../services/workers/worker_service.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { tagText, userDefinedName } from "../schemas/fields.ts";
import { isoOrNull } from "../schemas/moment.ts";

const pauseSchema = z.strictObject({
  kind: z.enum(LISTED_KINDS).meta({ description: "`queues`: all, or all of `namespace`." }),
  name: z.string().nullable().meta({
    description: "The queue, handler, concurrency key or worker's id; null for `queues`.",
  }),
  namespace: z.string().nullable().meta({
    description: "The namespace to which the pause is limited, or to which the worker belongs.",
  }),
  since: z.string().meta({ format: "date-time" }).nullable()
    .meta({ description: "Null for `queue` and `queues`." }),
  worker: z.strictObject({ name: z.string().nullable(), host: z.string().nullable() }).optional()
    .meta({ description: "Present while the paused worker is connected." }),
}).meta({ id: "Pause" });

const pausesSchema = z.strictObject({
  pauses: z.array(pauseSchema),
  warnings: z.array(z.string()).optional(),
}).meta({ id: "Pauses" });

const namespace = userDefinedName.optional().meta({
  description: "Only in the queue NAME and all queues NAME.*. Default: all queues of the API key.",
});

const REQUESTS = {
  handler: z.strictObject({ name: userDefinedName, namespace }).meta({ id: "HandlerPauseRequest" }),
  tenant: z.strictObject({ name: tagText.meta({ description: "The concurrency key." }), namespace })
    .meta({ id: "TenantPauseRequest" }),
  worker: z.strictObject({
    id: tagText.meta({ description: "The worker's id, or at least its first 8 characters." }),
  }).meta({ id: "WorkerPauseRequest" }),
};

const IN_EFFECT = { description: "The pauses that are in effect", schema: pausesSchema };

type ServiceOf = (caller: { jobs: JobService; principal: Principal }) => PauseService;

export function pauseRoutes(workers: WorkerService | undefined, clock: Clock): Route[] {
  const serviceOf: ServiceOf = ({ jobs, principal: { namespaces } }) =>
    new PauseService({ clock, jobs, namespaces, workers: workers?.connected(namespaces) ?? [] });
  return [
    route({
      method: "GET",
      path: "/pauses",
      access: { scope: "read", over: "queues" },
      id: "listPauses",
      tag: "queues",
      summary: "List the paused queues, handlers, tenants and workers",
      responses: { 200: IN_EFFECT },
      handle: (_, caller) => view(serviceOf(caller)),
    }),
    ...(["pause", "resume"] as const).flatMap((verb) => [
      jobsRoute(serviceOf, { verb, kind: "handler" }),
      jobsRoute(serviceOf, { verb, kind: "tenant" }),
      workerRoute(serviceOf, verb),
    ]),
  ];
}

function jobsRoute(
  serviceOf: ServiceOf,
  { verb, kind }: { readonly verb: "pause" | "resume"; readonly kind: JobsTarget["kind"] },
): Route {
  return route({
    method: "POST",
    path: `/${kind}s/${verb}`,
    access: { scope: "admin", over: "queues" },
    id: verb + capitalized(kind),
    tag: "queues",
    summary: `${capitalized(verb)} the jobs of one ${kind}`,
    description: "During the pause, running jobs continue, and new jobs are accepted and wait.",
    body: { schema: REQUESTS[kind] },
    responses: {
      200: IN_EFFECT,
      409: {
        description: verb === "pause"
          ? "The cluster has older nodes, or there are too many pauses"
          : "It was paused with another namespace",
      },
    },
    handle: async ({ body, raw }, caller) => {
      noteForAudit(raw, { filter: body });
      const service = serviceOf(caller);
      const outcome = await service[verb]({ kind, ...body });
      if (outcome.kind !== "done") return unmetProblem(outcome, kind, body.name);
      return { ...await view(service), ...(outcome.warning && { warnings: [outcome.warning] }) };
    },
  });
}

function workerRoute(serviceOf: ServiceOf, verb: "pause" | "resume"): Route {
  return route({
    method: "POST",
    path: `/workers/${verb}`,
    access: { scope: "admin", over: "queues" },
    id: `${verb}Worker`,
    tag: "queues",
    summary: `${capitalized(verb)} one worker`,
    description: "A paused worker stays connected and finishes its jobs, but gets no new ones.",
    body: { schema: REQUESTS.worker },
    responses: {
      200: IN_EFFECT,
      404: { description: "No such worker is connected" },
      409: { description: "Several ids begin like this, or the cluster has older nodes" },
    },
    handle: async ({ body: { id }, raw }, caller) => {
      noteForAudit(raw, { filter: { id } });
      const service = serviceOf(caller);
      const outcome = await service.setWorker(id, verb === "pause");
      if (outcome.kind !== "done") return unmetProblem(outcome, "connected worker with the id", id);
      return await view(service);
    },
  });
}

async function view(service: PauseService): Promise<z.output<typeof pausesSchema>> {
  const pauses = (await service.list()).map(({ sinceMs, worker, ...pause }) => ({
    ...pause,
    since: isoOrNull(sinceMs),
    ...(worker && { worker: { name: worker.name, host: worker.host } }),
  }));
  return { pauses };
}

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
