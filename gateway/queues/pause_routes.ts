/**
 * Pauses: `GET /pauses`, `PUT /queue/{name}/cooldown`, and `POST /handlers|tenants|workers/pause|resume`.
 * @module
 */
import { COOLDOWN_MS_MAX, HOLD_MS_MAX, TIMED_KINDS } from "../../actors/timed_pause/state.ts";
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { type JobsTarget, PauseService } from "../../services/pauses/pause_service.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import type { GatewayServices } from "../options.ts";
import { duration, tagText, userDefinedName } from "../schemas/fields.ts";
import { isoOrNull } from "../schemas/moment.ts";
import { lengthIn, pauseLength } from "./queue_settings.ts";

/** Every open dashboard reads the list every few seconds. */
const COOLDOWNS_LISTED_MAX = 200;

const pauseSchema = z.strictObject({
  kind: z.enum(TIMED_KINDS).meta({ description: "`queues`: all, or all of `namespace`." }),
  name: z.string().nullable().meta({
    description: "The queue, handler, concurrency key or worker's id; null for `queues`.",
  }),
  namespace: z.string().nullable().meta({
    description: "The namespace to which the pause is limited, or to which the worker belongs.",
  }),
  since: z.string().meta({ format: "date-time" }).nullable()
    .meta({ description: "Null for `queue` and `queues` without an end." }),
  until: z.string().meta({ format: "date-time" }).optional()
    .meta({ description: "Absent: it lasts until it is resumed." }),
  cooldown: z.strictObject({
    queue: z.string(),
    job: z.string().nullable().meta({ description: "The job that set its end; null: a request." }),
    count: z.int().meta({ description: "How often jobs have asked for it, from `since` on." }),
  }).optional().meta({ description: "Present: it is a cooldown, which resuming doesn't end." }),
  worker: z.strictObject({ name: z.string().nullable(), host: z.string().nullable() }).optional()
    .meta({ description: "Present while the paused worker is connected." }),
}).meta({ id: "Pause" });

const pausesSchema = z.strictObject({
  pauses: z.array(pauseSchema),
  unlisted: z.int().optional()
    .meta({
      description: `How many cooldowns there are beyond the first ${COOLDOWNS_LISTED_MAX}.`,
    }),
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

const TIMED_REQUESTS = {
  handler: REQUESTS.handler.extend({ for: pauseLength }),
  tenant: REQUESTS.tenant.extend({ for: pauseLength }),
  worker: REQUESTS.worker.extend({ for: pauseLength }),
};

const cooldownSchema = z.strictObject({
  for: duration({ maxMs: COOLDOWN_MS_MAX, about: "How long it lasts from now; 0 ends it" }),
  key: tagText.optional().meta({ description: "Only for this concurrency key." }),
  hold: tagText.optional().meta({
    description:
      "Your name for a separate cooldown while you remove jobs. Meanwhile, a submission " +
      "whose id or unique key is taken gets a 503.",
  }),
}).refine(
  ({ hold, key, for: ms }) => hold === undefined || key === undefined && ms <= HOLD_MS_MAX,
  {
    path: ["hold"],
    message: "a hold has no key, and lasts a minute at most: renew it",
  },
).meta({ id: "CooldownRequest" });

const IN_EFFECT = { description: "The pauses that are in effect", schema: pausesSchema };

export type ServiceOf = (caller: { jobs: JobService; principal: Principal }) => PauseService;

export function pausesOf(
  { workers, timedPauses: timed }: GatewayServices,
  clock: Clock,
): ServiceOf {
  return ({ jobs, principal: { namespaces } }) =>
    new PauseService({
      clock,
      jobs,
      timed,
      namespaces,
      workers: workers.connected(namespaces),
    });
}

export function pauseRoutes(serviceOf: ServiceOf): Route[] {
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
    cooldownRoute(serviceOf),
    ...(["pause", "resume"] as const).flatMap((verb) => [
      jobsRoute(serviceOf, { verb, kind: "handler" }),
      jobsRoute(serviceOf, { verb, kind: "tenant" }),
      workerRoute(serviceOf, verb),
    ]),
  ];
}

function cooldownRoute(serviceOf: ServiceOf): Route {
  return route({
    method: "PUT",
    path: "/queue/{name}/cooldown",
    access: { scope: "admin", over: "queues" },
    id: "setCooldown",
    tag: "queues",
    summary: "Set or end the cooldown of a queue, or of one tenant in it",
    description:
      "This is the pause that a postponed job can ask for. Other pauses are not affected.",
    params: z.strictObject({ name: userDefinedName }),
    body: { schema: cooldownSchema },
    responses: {
      200: IN_EFFECT,
      409: { description: "There are too many pauses" },
    },
    handle: async ({ params: { name }, body, raw }, caller) => {
      noteForAudit(raw, { filter: body });
      const service = serviceOf(caller);
      const outcome = await service.coolDown(name, {
        key: body.key,
        hold: body.hold,
        forMs: body.for,
      });
      return outcome.kind === "done" ? await view(service) : unmetProblem(outcome, "queue", name);
    },
  });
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
    body: { schema: (verb === "pause" ? TIMED_REQUESTS : REQUESTS)[kind] },
    responses: {
      200: IN_EFFECT,
      409: {
        description: verb === "pause"
          ? "There are too many pauses"
          : "It was paused with another namespace",
      },
    },
    handle: async ({ body, raw }, caller) => {
      noteForAudit(raw, { filter: body });
      const service = serviceOf(caller);
      const outcome = await service[verb]({ kind, ...body }, lengthIn(body));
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
    body: { schema: (verb === "pause" ? TIMED_REQUESTS : REQUESTS).worker },
    responses: {
      200: IN_EFFECT,
      404: { description: "No such worker is connected" },
      409: { description: "Several ids begin like this" },
    },
    handle: async ({ body, raw }, caller) => {
      const { id } = body;
      noteForAudit(raw, { filter: body });
      const service = serviceOf(caller);
      const outcome = await service.setWorker(id, verb === "pause", lengthIn(body));
      if (outcome.kind !== "done") return unmetProblem(outcome, "connected worker with the id", id);
      return { ...await view(service), ...(outcome.warning && { warnings: [outcome.warning] }) };
    },
  });
}

async function view(service: PauseService): Promise<z.output<typeof pausesSchema>> {
  const all = await service.list();
  // They are the last in the list.
  const unlisted = Math.max(
    0,
    all.filter(({ timed }) => timed?.isCooldown).length - COOLDOWNS_LISTED_MAX,
  );
  const pauses = all.slice(0, all.length - unlisted).map((
    { sinceMs, worker, timed, ...pause },
  ) => ({
    ...pause,
    since: isoOrNull(sinceMs),
    ...(timed && { until: new Date(timed.untilMs).toISOString() }),
    ...(timed?.isCooldown &&
      { cooldown: { queue: timed.place, job: timed.jobId ?? null, count: timed.count } }),
    ...(worker && { worker: { name: worker.name, host: worker.host } }),
  }));
  return { pauses, ...(unlisted > 0 && { unlisted }) };
}

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
