/**
 * Queue: `GET /queues`, `POST /queues/pause|resume`, `GET|PUT /queue/{name}`, `POST /queue/{name}/reset`.
 *
 * Intuition: a PUT changes what it names and leaves the rest, so that pausing a queue does not need
 * to know its concurrency. The queue's actor applies each, so PUTs of different settings at once all count.
 * @module
 */
import { LIMITED_KEYS_MAX, UNLIMITED } from "../../actors/limiter/limits.ts";
import type { NodeSettings } from "../../actors/node_settings.ts";
import { covers, OWN_PREFIX } from "../../actors/queue/namespaces.ts";
import { controlKindOfQueue } from "../../actors/queue/own_traffic.ts";
import {
  detachWarning,
  inheritOf,
  isSetByConfiguration,
  overrideWarning,
  resetChanges,
} from "../../actors/queue/overrides.ts";
import {
  isQueuePattern,
  namespaceOfPattern,
  patternOver,
  queuePattern,
} from "../../actors/queue/pauses.ts";
import { type QueueUpdate, updatedQueue, withAsked } from "../../actors/queue/state.ts";
import type { TimedPause } from "../../actors/timed_pause/state.ts";
import { z } from "../../deps.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import { endlessWarning, type PauseService } from "../../services/pauses/pause_service.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { invalid } from "../http/problem.ts";
import { type Route, route } from "../http/route.ts";
import { queueResponseSchema, warnings } from "../schemas/responses.ts";
import { simpleName, userDefinedName } from "../schemas/fields.ts";
import { lateOrderProblem } from "./late_order.ts";
import { limitsView } from "./limits_view.ts";
import type { ServiceOf } from "./pause_routes.ts";
import { lengthIn, pauseLength, queueSettingsSchema } from "./queue_settings.ts";
import type { JobService, QueueSettings, QueueUse } from "../../services/jobs/service.ts";

const pausesSchema = z.strictObject({
  all: z.boolean().meta({ description: "All queues are paused." }),
  namespaces: z.array(z.string()).meta({ description: "The namespaces whose queues are paused." }),
  warnings,
}).meta({ id: "QueuePauses" });

const pauseRequestSchema = z.strictObject({
  namespace: userDefinedName.optional().meta({
    description: "A namespace: the queue NAME and all queues NAME.*.",
  }),
}).meta({ id: "QueuePauseRequest" });

const queuesResponseSchema = z.strictObject({
  queues: z.array(queueResponseSchema),
  paused: pausesSchema,
})
  .meta({ id: "Queues" });

const resetRequestSchema = z.strictObject({
  dryRun: z.boolean().optional().meta({
    description: "Change nothing, and return the queue as it is, with the `changes` of a reset.",
  }),
}).meta({ id: "QueueResetRequest" });

const LATE_ORDER = { description: "It would become ordered, but has unfinished jobs with keys" };
const TOO_MANY_KEYS =
  `must have at most ${LIMITED_KEYS_MAX} keys per queue: use perKey to limit all keys. ` +
  "Any number of tenants can have their own limits over all queues, with PUT /tenant/{key}: see docs/recipes/plans.md";

/** What the routes need of the node. */
interface QueueParts {
  readonly pausesOf: ServiceOf;
  /** The settings that a queue has without stored ones. */
  readonly configuredOf: (name: string) => QueueSettings;
  readonly node: Pick<NodeSettings, "namespaces" | "tenants">;
}

/** The routes. A queue that nobody has set or used has the default settings. */
export function queueRoutes(parts: QueueParts): Route[] {
  return [
    listRoute(parts),
    getRoute(parts),
    setRoute(parts),
    resetRoute(parts),
    pauseAllRoute(parts.pausesOf, true),
    pauseAllRoute(parts.pausesOf, false),
  ];
}

function listRoute({ pausesOf, configuredOf, node }: QueueParts): Route {
  return route({
    method: "GET",
    path: "/queues",
    access: { scope: "read", over: "queues" },
    id: "listQueues",
    tag: "queues",
    summary: "List the queues that have jobs or settings, or are in the configuration",
    responses: {
      200: { description: "All queues, sorted by name", schema: queuesResponseSchema },
    },
    handle: async (_, caller) => {
      const [{ jobs }, pauses] = [caller, pausesOf(caller)];
      const [known, counts] = await Promise.all([jobs.queueSettings(), jobs.counts()]);
      const byName = new Map(known.map((settings) => [settings.name, settings]));
      const patterns = pausedPatterns(known, pauses);
      const timed = pauses.timed("queue");
      const withTenantLimits = patternsWithTenantLimits(known, node);
      const names = new Set([...byName.keys(), ...counts.keys(), ...timed.map(({ name }) => name)]);
      const queues = [];
      for (const name of [...names].sort()) {
        if (name.startsWith(OWN_PREFIX) || isQueuePattern(name)) continue;
        const configured = configuredOf(name);
        const settings = byName.get(name) ?? configured;
        const counted = { running: counts.get(name)?.get("running") ?? 0, starts: null };
        const inUse = settings.rate === null
          ? counted
          : await jobs.queueUse(settings, counted.running);
        queues.push(view(settings, { inUse, patterns, timed, configured, node, withTenantLimits }));
      }
      return { queues, paused: pausesView(patterns) };
    },
  });
}

function getRoute({ pausesOf, configuredOf, node }: QueueParts): Route {
  return route({
    method: "GET",
    path: "/queue/{name}",
    access: { scope: "read", over: "queues" },
    id: "getQueue",
    tag: "queues",
    summary: "Get a queue's settings and its current usage",
    params: z.strictObject({ name: simpleName }),
    responses: { 200: { description: "The settings", schema: queueResponseSchema } },
    handle: async ({ params: { name } }, caller) => {
      const [{ jobs }, pauses, configured] = [caller, pausesOf(caller), configuredOf(name)];
      return await currentView(await jobs.queue(name), { jobs, pauses, configured, node });
    },
  });
}

function setRoute({ pausesOf, configuredOf, node }: QueueParts): Route {
  return route({
    method: "PUT",
    path: "/queue/{name}",
    access: { scope: "admin", over: "queues" },
    id: "setQueue",
    tag: "queues",
    summary: "Pause a queue or set its cluster-wide limits and its weight",
    params: z.strictObject({ name: userDefinedName }),
    body: { schema: queueSettingsSchema },
    responses: {
      200: { description: "The updated settings", schema: queueResponseSchema },
      409: LATE_ORDER,
    },
    handle: async ({ params: { name }, body }, caller) => {
      const [{ jobs }, pauses, configured] = [caller, pausesOf(caller), configuredOf(name)];
      const { for: forMs, paused, ...limits } = body;
      const now = await jobs.queue(name);
      const hasLimits = Object.keys(limits).length > 0;
      const update = changed(now, forMs === undefined ? body : limits);
      const [before = 0, after = 0] = [update, updatedQueue(update)].map(({ keys = {} }) =>
        Object.keys(keys).length
      );
      if (after > Math.max(before, LIMITED_KEYS_MAX)) {
        return invalid([{ path: "keys", message: TOO_MANY_KEYS }]);
      }
      const lateOrder = await lateOrderProblem(jobs, [now, update]);
      if (lateOrder !== null) return lateOrder;
      if (forMs !== undefined) await pauses.pauseQueues(name, forMs);
      // Jobs that a timed pause holds must meet the new limits. Without any, they needn't wait for a dead node.
      const limited = hasLimits ? await jobs.setQueue(update) : now;
      const [settings] = await Promise.all([
        hasLimits || forMs !== undefined ? limited : jobs.setQueue({ ...update, only: "pause" }),
        paused === false && pauses.pauseQueues(name, 0),
      ]);
      const answer = await currentView(settings, { jobs, pauses, configured, node });
      const isDetached = now.followsConfiguration && answer.limitsFrom === "store";
      const texts = [
        ...isDetached ? [detachWarning(settings, configured)] : answer.warnings ?? [],
        ...forMs !== undefined && settings.paused ? [endlessWarning(`queue "${name}"`)] : [],
        ...(paused || forMs) && controlKindOfQueue(name) === "commands"
          ? [controlWarning(name)]
          : [],
      ];
      return { ...answer, ...(texts.length > 0 && { warnings: texts }) };
    },
  });
}

function controlWarning(queue: string): string {
  return `the queue ${queue} carries Celery's remote control: until it is resumed, workers answer ` +
    "no ping, and running workers hear of no revocation; pausing all queues would spare it";
}

function resetRoute({ pausesOf, configuredOf, node }: QueueParts): Route {
  return route({
    method: "POST",
    path: "/queue/{name}/reset",
    access: { scope: "admin", over: "queues" },
    id: "resetQueue",
    tag: "queues",
    summary: "Reset a queue's settings to those of the configuration",
    description:
      "Drops all that was set through the API, also the limits of single keys. A pause stays.",
    params: z.strictObject({ name: userDefinedName }),
    body: { schema: resetRequestSchema, optional: true, readsOnlyDryRun: true },
    responses: {
      200: { description: "The settings, and what has changed", schema: queueResponseSchema },
      409: LATE_ORDER,
    },
    handle: async ({ params: { name }, body: { dryRun }, raw }, caller) => {
      const [{ jobs }, pauses, configured] = [caller, pausesOf(caller), configuredOf(name)];
      if (dryRun) noteForAudit(raw, { dryRun });
      const before = await jobs.queue(name);
      const lateOrder = await lateOrderProblem(jobs, [before, configured]);
      if (lateOrder !== null) return lateOrder;
      const settings = dryRun ? before : await jobs.setQueue({ ...configured, only: "reset" });
      const changes = resetChanges(before, configured);
      return { ...await currentView(settings, { jobs, pauses, configured, node }), changes };
    },
  });
}

function pauseAllRoute(pausesOf: ServiceOf, paused: boolean): Route {
  return route({
    method: "POST",
    path: paused ? "/queues/pause" : "/queues/resume",
    access: { scope: "admin", over: "queues" },
    id: paused ? "pauseQueues" : "resumeQueues",
    tag: "queues",
    summary: `${paused ? "Pause" : "Resume"} all queues, or all queues in a namespace`,
    description: paused
      ? "This includes queues that appear later. Running jobs continue, and new jobs are accepted."
      : "Queues and namespaces that were paused individually stay paused.",
    body: {
      schema: paused ? pauseRequestSchema.extend({ for: pauseLength }) : pauseRequestSchema,
      optional: true,
    },
    responses: {
      200: { description: "The pauses that are now in effect", schema: pausesSchema },
    },
    handle: async ({ body }, caller) => {
      const [{ jobs }, pauses] = [caller, pausesOf(caller)];
      const [pattern, forMs] = [queuePattern(body.namespace), lengthIn(body)];
      await Promise.all([
        forMs === undefined && jobs.setQueue({ ...defaultQueueSettings(pattern), paused }),
        (forMs !== undefined || !paused) && pauses.pauseQueues(pattern, forMs ?? 0),
      ]);
      const known = await jobs.queueSettings();
      const isEndless = forMs !== undefined &&
        known.some((one) => one.name === pattern && one.paused);
      const what = body.namespace === undefined ? "the cluster" : `namespace "${body.namespace}"`;
      return {
        ...pausesView(pausedPatterns(known, pauses)),
        ...(isEndless && { warnings: [endlessWarning(what)] }),
      };
    },
  });
}

/** Sorted, so that wider patterns come first. */
function pausedPatterns(known: readonly QueueSettings[], pauses: PauseService): string[] {
  const endless = known.filter(({ name, paused }) => paused && isQueuePattern(name));
  const timed = pauses.timed("queues").map(({ place }) => place);
  return [...new Set([...endless.map(({ name }) => name), ...timed])].sort();
}

function patternsWithTenantLimits(
  known: readonly QueueSettings[],
  { tenants = UNLIMITED }: QueueParts["node"],
): string[] {
  const stored = known.filter((one) => one.tenants !== undefined).map(({ name }) => name);
  return tenants.concurrency === null && tenants.rate === null ? stored : [queuePattern()];
}

function pausesView(patterns: readonly string[]): z.output<typeof pausesSchema> {
  return {
    all: patterns.includes(queuePattern()),
    namespaces: patterns.flatMap((pattern) => namespaceOfPattern(pattern) ?? []),
  };
}

async function currentView(
  settings: QueueSettings,
  { jobs, pauses, configured, node }: {
    readonly jobs: JobService;
    readonly pauses: PauseService;
    readonly configured: QueueSettings;
    readonly node: QueueParts["node"];
  },
) {
  const [inUse, known] = await Promise.all([
    jobs.queueUse(settings),
    jobs.queueSettings(settings.name),
  ]);
  return view(settings, {
    inUse,
    patterns: pausedPatterns(known, pauses),
    timed: pauses.timed("queue"),
    configured,
    node,
    withTenantLimits: patternsWithTenantLimits(known, node),
  });
}

function changed(
  now: QueueSettings,
  { keys, ...asked }: z.output<typeof queueSettingsSchema>,
): QueueUpdate {
  return { ...withAsked(now, asked), asked, ...(keys && { keyChanges: keys }) };
}

function view(
  settings: QueueSettings,
  { inUse, patterns, timed, configured, node, withTenantLimits }: {
    readonly withTenantLimits: readonly string[];
    readonly configured: QueueSettings;
    readonly node: QueueParts["node"];
    readonly inUse: QueueUse;
    readonly patterns: readonly string[];
    readonly timed: readonly TimedPause[];
  },
): z.output<typeof queueResponseSchema> {
  const { name, paused, weight, perKey } = settings;
  const keys = Object.entries(settings.keys ?? {}).map(([key, own]) => [key, limitsView(own)]);
  const shared = Object.entries(node.namespaces)
    .flatMap(([one, { slots }]) => slots !== null && covers([one], name) ? [[one, slots]] : []);
  const pausedBy = patternOver(patterns, name);
  const warning = overrideWarning(settings, configured);
  const [pausedUntil, cooldownUntil] = [false, true].map((isCooldown) => {
    const pause = timed.find((one) =>
      one.name === name && one.isCooldown === isCooldown && !one.hold
    );
    return pause && new Date(pause.untilMs).toISOString();
  });
  return {
    name,
    paused: paused || pausedUntil !== undefined,
    ...(!paused && pausedUntil !== undefined && { pausedUntil }),
    ...(cooldownUntil !== undefined && { cooldownUntil }),
    ...(timed.some((one) => one.name === name && one.hold) && { hasHold: true }),
    ...(pausedBy !== undefined && { pausedBy }),
    ...limitsView(settings),
    ...(weight !== undefined && { weight }),
    perKey: {
      ...limitsView(perKey),
      ...(perKey.ordered && { ordered: true }),
      ...(inheritOf(settings, configured) !== false && { inherit: true }),
    },
    ...(keys.length > 0 && { keys: Object.fromEntries(keys) }),
    ...(shared.length > 0 && { namespaceSlots: Object.fromEntries(shared) }),
    ...(patternOver(withTenantLimits, name) !== undefined && { hasTenantLimits: true }),
    inUse,
    ...(isSetByConfiguration(configured) &&
      { limitsFrom: settings.followsConfiguration ? "configuration" : "store" }),
    ...(warning !== undefined && { warnings: [warning] }),
  };
}
