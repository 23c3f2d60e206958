/**
 * RestFields: which request of the HTTP API each GraphQL field is.
 *
 * Intuition: the routes already say what is valid, who may, what is written down and how it is answered. So a field
 * that needs something is a request of a route, and there is nothing here that a key could get around.
 * @module
 */
import { withQuery } from "../../sdk/typescript/client/address.ts";

/** One request of the HTTP API. */
export interface RestRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  readonly idempotencyKey?: string;
}

/** Arguments as GraphQL has checked them; null and undefined are as good as left out, but in `payload` and settings. */
export type Args = Readonly<Record<string, unknown>>;
/** An answer of the API, parsed. */
export type RestResponse = Readonly<Record<string, unknown>>;

/** A field that asks. */
export interface RestField {
  /** From the arguments, and for a nested field the object that it belongs to; null: there is nothing to ask for. */
  readonly request: (args: Args, parent: RestResponse) => RestRequest | null;
  /** The field's value in the answer; the answer itself when it is left out. */
  readonly pick?: (answer: RestResponse) => unknown;
  /** A 404 is null. */
  readonly orNull?: true;
}

/** Fields by their names. */
export type RestFields = Readonly<Record<string, RestField>>;

/** The fields of `Query`. */
export const QUERIES: RestFields = {
  job: { request: ({ id }) => get(one("job", id)), orNull: true },
  uniqueJob: { request: (args) => get("/jobs/unique", args), orNull: true },
  jobs: { request: (args) => get("/jobs", args), pick: pageOf("jobs") },
  counts: { request: (args) => get("/jobs/counts", args), pick: countsOf },
  history: { request: (args) => get("/history", args) },
  queue: { request: ({ name }) => get(one("queue", name)) },
  queues: { request: () => get("/queues"), pick: ({ queues }) => queues },
  tenant: { request: ({ key, ...query }) => get(one("tenant", key), query) },
  tenantLimits: { request: (args) => get("/tenants", args) },
  schedule: { request: ({ id }) => get(one("schedule", id)), orNull: true },
  schedules: { request: (args) => get("/schedules", args), pick: pageOf("schedules") },
  flow: { request: ({ id }) => get(one("flow", id)), orNull: true },
  flows: { request: (args) => get("/flows", args), pick: pageOf("flows") },
  alerts: { request: (args) => get("/alerts", args), pick: pageOf("alerts") },
  alertRules: { request: () => get("/alerts/rules"), pick: ({ rules }) => rules },
  alertChannels: { request: () => get("/alerts/channels"), pick: ({ channels }) => channels },
  jobMatches: { request: (args) => get("/jobs/matches", matchesOf(args)) },
  failures: { request: (args) => get("/failures", args) },
  nodes: { request: () => get("/cluster"), pick: ({ nodes }) => nodes },
  handlers: { request: () => get("/handlers"), pick: ({ handlers }) => handlers },
  handlerProblems: { request: () => get("/handlers"), pick: ({ problems }) => problems },
};

/** The fields of `Mutation`. */
export const MUTATIONS: RestFields = {
  submitJob: {
    request: ({ job, idempotencyKey }) => post("/job", job, idempotencyKey),
  },
  submitJobs: { request: ({ jobs }) => post("/jobs", jobs) },
  cancelJob: { request: ({ id }) => remove(one("job", id)) },
  cancelUniqueJob: {
    request: (args) => ({ ...get("/jobs/unique", args), method: "DELETE" }),
    orNull: true,
  },
  retryJob: {
    request: ({ id, payload, ...terms }) => {
      const edit = {
        ...(payload !== undefined && { payload }),
        ...given(terms),
      };
      return post(`${one("job", id)}/retry`, Object.keys(edit).length === 0 ? undefined : edit);
    },
  },
  revokeJob: { request: ({ id }) => post(`${one("job", id)}/revoke`) },
  runJob: { request: ({ id }) => post(`${one("job", id)}/run`) },
  updateJob: {
    request: ({ id, changes }) => ({ method: "PATCH", path: one("job", id), body: changes }),
  },
  purgeJob: { request: ({ id }) => post(`${one("job", id)}/purge`), pick: ({ id }) => id },
  cancelJobs: { request: (args) => post("/jobs/cancel", actionOf(args)) },
  retryJobs: { request: (args) => post("/jobs/retry", actionOf(args)) },
  runJobs: { request: (args) => post("/jobs/run", actionOf(args)) },
  purgeJobs: { request: (args) => post("/jobs/purge", actionOf(args)) },
  dismissJobs: { request: (args) => post("/jobs/dismiss", actionOf(args)) },
  restoreJobs: { request: (args) => post("/jobs/restore", actionOf(args)) },
  silenceFailure: {
    request: ({ id, ...how }) => post(`${one("failures", id)}/silence`, given(how)),
  },
  createSchedule: { request: ({ schedule }) => post("/schedule", schedule) },
  putSchedule: {
    request: ({ id, schedule }) => put(one("schedule", id), schedule),
  },
  deleteSchedule: { request: ({ id }) => remove(one("schedule", id)) },
  pauseSchedule: {
    request: ({ id, ...how }) => post(`${one("schedule", id)}/pause`, given(how)),
  },
  resumeSchedule: { request: ({ id }) => post(`${one("schedule", id)}/resume`) },
  triggerSchedule: {
    request: ({ id, ...query }) => post(withQuery(`${one("schedule", id)}/trigger`, query)),
  },
  backfillSchedule: {
    request: ({ id, ...period }) => post(`${one("schedule", id)}/backfill`, given(period)),
  },
  submitFlow: { request: ({ flow, idempotencyKey }) => post("/flow", flow, idempotencyKey) },
  cancelFlow: { request: ({ id }) => remove(one("flow", id)) },
  retryFlow: { request: ({ id }) => post(`${one("flow", id)}/retry`) },
  setQueue: {
    request: ({ name, settings }) => put(one("queue", name), settings),
  },
  resetQueue: { request: ({ name, ...how }) => post(`${one("queue", name)}/reset`, given(how)) },
  setTenant: {
    request: ({ key, limits, ...query }) => put(withQuery(one("tenant", key), query), limits),
  },
  deleteTenant: { request: ({ key, ...query }) => remove(withQuery(one("tenant", key), query)) },
  setTenantDefaults: {
    request: ({ limits, ...query }) => put(withQuery("/tenants", query), limits),
  },
  deleteTenantDefaults: { request: (query) => remove(withQuery("/tenants", query)) },
  silenceAlert: {
    request: ({ id, ...how }) => post(`${one("alerts", id)}/silence`, given(how)),
  },
  closeAlert: {
    request: ({ id, ...how }) => post(`${one("alerts", id)}/close`, given(how)),
  },
  putAlertRule: {
    request: ({ name, rule }) => put(one("alerts/rules", name), rule),
  },
  deleteAlertRule: {
    request: ({ name }) => remove(one("alerts/rules", name)),
    pick: ({ name }) => name,
  },
  putAlertChannel: {
    request: ({ name, channel }) => put(one("alerts/channels", name), channel),
  },
  deleteAlertChannel: {
    request: ({ name }) => remove(one("alerts/channels", name)),
    pick: ({ name }) => name,
  },
  reloadHandlers: { request: () => post("/handlers/reload") },
  drainNode: { request: ({ id }) => post(`${one("cluster/node", id)}/drain`) },
};

/** Fields of other types that ask for more. */
export const NESTED: Readonly<Record<string, RestFields>> = {
  Job: {
    logs: { request: (args, { id }) => get(`${one("job", id)}/logs`, args) },
    schedule: {
      request: (_, { scheduleId }) => scheduleId == null ? null : get(one("schedule", scheduleId)),
      orNull: true,
    },
    flow: {
      request: (_, { flowId }) => flowId == null ? null : get(one("flow", flowId)),
      orNull: true,
    },
  },
  Schedule: {
    next: {
      request: (args, { id }) => get(`${one("schedule", id)}/next`, args),
      pick: ({ next }) => next,
    },
    occurrences: {
      request: (args, { id }) => get(`${one("schedule", id)}/occurrences`, args),
      pick: pageOf("occurrences"),
    },
    jobs: {
      request: (args, { id }) => get("/jobs", { ...args, scheduleId: id }),
      pick: pageOf("jobs"),
    },
  },
};

/** Names of fields that ask, wherever they stand: they cost more than those that are there already. */
export const REST_FIELD_NAMES: ReadonlySet<string> = new Set(
  [QUERIES, MUTATIONS, ...Object.values(NESTED)].flatMap((fields) => Object.keys(fields)),
);

/** The stream of events that a subscription is. Its resolver filters by state, name and queue. */
export function streamPath(field: "jobEvents" | "job", { id, ...args }: Args): string {
  if (field === "job") return `${one("job", id)}/events`;
  return withQuery("/events", { ...args, state: null, name: null, queue: null });
}

function get(path: string, query: Args = {}): RestRequest {
  return { method: "GET", path: withQuery(path, query) };
}

function post(path: string, body?: unknown, idempotencyKey?: unknown): RestRequest {
  return {
    method: "POST",
    path,
    ...(body !== undefined && { body }),
    ...(idempotencyKey != null && { idempotencyKey: String(idempotencyKey) }),
  };
}

function put(path: string, body: unknown): RestRequest {
  return { method: "PUT", path, body };
}

function remove(path: string): RestRequest {
  return { method: "DELETE", path };
}

function one(kind: string, id: unknown): string {
  return `/${kind}/${encodeURIComponent(String(id))}`;
}

function given(fields: Args): Args {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value != null));
}

function actionOf({ filter, ...terms }: Args): Args {
  return given({ ...filter as Args | null, ...terms });
}

/** A URL can't hold an empty list, and without `ids` every job would count. */
function matchesOf(args: Args): Args {
  const { ids, ...terms } = actionOf(args);
  return { ...terms, ids: Array.isArray(ids) && ids.length === 0 ? "" : ids };
}

/** A page with its list under the one name that all pages have. */
function pageOf(list: string): (answer: RestResponse) => unknown {
  return ({ [list]: nodes, cursor, previous }) => ({ nodes, cursor, previous });
}

/** Lists in place of objects whose keys are data, which GraphQL cannot select from. */
function countsOf({ total, states, queues }: RestResponse): RestResponse {
  const counted = (counts: unknown) =>
    Object.entries(counts as Record<string, number>).map(([state, count]) => ({ state, count }));
  return {
    total,
    states: counted(states),
    queues: Object.entries(queues as RestResponse).map(([queue, counts]) => ({
      queue,
      states: counted(counts),
    })),
  };
}
