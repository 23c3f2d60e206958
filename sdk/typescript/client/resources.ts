/**
 * Resources: schedules, flows, queues and tenants, as calls by their ids.
 * @module
 */
import { checkMethods, VALUE } from "../../../runtime/arguments.ts";
import { withWholeDelay } from "../../../runtime/whole_delay.ts";
import { segment, withQuery } from "./address.ts";
import type * as api from "./api_types.ts";
import type { AnyHandlers } from "./handler_types.ts";
import type { Requester } from "./requester.ts";
import { RetryAge } from "./retry_age.ts";
import { newKey } from "./random_key.ts";
import type {
  FlowRequest,
  KeyChange,
  KeyGrant,
  QueryOf,
  QueueUpdate,
  ScheduleRequest,
  TenantUpdate,
} from "./requests.ts";
import type { Page } from "./shapes.ts";

/** A JSON object whose fields are not known, such as one read from a file. */
export type Document = Readonly<Record<string, unknown>>;

/** Schedules. Each call rejects as `Requester.send` does. */
export class Schedules<Handlers = AnyHandlers> {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Creates it, or replaces its whole spec; may be repeated. */
  async put(id: string, spec: ScheduleRequest<Handlers>): Promise<api.Schedule> {
    const body = spec?.flow ? { ...spec, flow: withWholeDelays(spec.flow) } : spec;
    return await this.#requester.call("PUT", schedule(id), body);
  }

  /** The schedule. */
  async get(id: string): Promise<api.Schedule> {
    return await this.#requester.call("GET", schedule(id));
  }

  /** A page of them. */
  async list(query: QueryOf<"listSchedules"> = {}): Promise<Page<"schedules", api.Schedule>> {
    return await this.#requester.call("GET", withQuery("/schedules", query));
  }

  /** Deletes it; its jobs stay. */
  async delete(id: string): Promise<api.Schedule> {
    return await this.#requester.call("DELETE", schedule(id));
  }

  /** Stops it from firing; `note` says why, for people. */
  async pause(id: string, note?: string): Promise<api.Schedule> {
    const body = note === undefined ? undefined : { note };
    return await this.#requester.call("POST", `${schedule(id)}/pause`, body);
  }

  /** Lets it fire again. */
  async resume(id: string): Promise<api.Schedule> {
    return await this.#requester.call("POST", `${schedule(id)}/resume`);
  }

  /** Fires now: `{jobId}`. Not repeated without an answer. */
  async trigger(
    id: string,
    { unlessRunSince }: { readonly unlessRunSince?: Date } = {},
  ): Promise<api.ScheduleTriggered> {
    const query = { unlessRunSince: unlessRunSince?.toISOString() };
    return await this.#requester.call("POST", withQuery(`${schedule(id)}/trigger`, query));
  }

  /** When it fires next. */
  async next(id: string, count = 10): Promise<api.ScheduleNext> {
    return await this.#requester.call("GET", withQuery(`${schedule(id)}/next`, { count }));
  }

  /** When one that says `timing` would fire; nothing is made. */
  async preview(timing: ScheduleRequest<Handlers>): Promise<api.SchedulePreviewed> {
    const request = { method: "POST", path: "/schedule/preview", json: timing } as const;
    return (await this.#requester.send<api.SchedulePreviewed>({ ...request, repeatable: true }))
      .body;
  }
}

checkMethods(Schedules.prototype, { title: "client.schedules" }, {
  put: [VALUE, VALUE],
  get: [VALUE],
  list: [VALUE],
  delete: [VALUE],
  pause: [VALUE, VALUE],
  resume: [VALUE],
  trigger: [VALUE, { unlessRunSince: true }],
  next: [VALUE, VALUE],
  preview: [VALUE],
});

/** Flows. Each call rejects as `Requester.send` does. */
export class Flows<Handlers = AnyHandlers> {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Submits one; not repeated without an answer when it brings an `id` of its own. */
  async submit(flow: FlowRequest<Handlers>): Promise<api.Flow> {
    const request = { method: "POST", path: "/flow", json: withWholeDelays(flow) } as const;
    const headers = { "idempotency-key": newKey() };
    const named = flow.id !== undefined;
    return (await this.#requester.send<api.Flow>(
      named ? request : { ...request, headers, retryAges: [new RetryAge()] },
    )).body;
  }

  /** The flow and its jobs. */
  async get(id: string): Promise<api.Flow> {
    return await this.#requester.call("GET", flow(id));
  }

  /** A page of them. */
  async list(query: QueryOf<"listFlows"> = {}): Promise<Page<"flows", api.FlowSummary>> {
    return await this.#requester.call("GET", withQuery("/flows", query));
  }

  /** What has become of the jobs that the job `jobId` of an upfront flow depends on. */
  async parents(id: string, jobId: string): Promise<api.FlowParents["parents"]> {
    const all: api.FlowParents["parents"][number][] = [];
    for (let offset: number | null = 0; offset !== null;) {
      const path = withQuery(`${flow(id)}/parents`, { job: jobId, offset });
      const page: api.FlowParents = await this.#requester.call("GET", path);
      all.push(...page.parents);
      offset = page.next;
    }
    return all;
  }

  /** The `job` of an upfront flow no longer depends on `parent`. Both are ids of jobs. */
  async detach(id: string, edge: QueryOf<"detachFlowParent">): Promise<api.Flow> {
    return await this.#requester.call("DELETE", withQuery(`${flow(id)}/parents`, edge));
  }

  /** Cancels all of it. */
  async cancel(id: string): Promise<api.Flow> {
    return await this.#requester.call("DELETE", flow(id));
  }

  /** Runs again what did not complete. Logs the node's warnings. */
  async retry(id: string): Promise<api.Flow> {
    const retried = await this.#requester.call<api.Flow>("POST", `${flow(id)}/retry`);
    for (const warning of retried.warnings ?? []) {
      console.warn(`orrery: flow ${id} was retried, but ${warning}`);
    }
    return retried;
  }
}

checkMethods(Flows.prototype, { title: "client.flows" }, {
  submit: [VALUE],
  get: [VALUE],
  list: [VALUE],
  parents: [VALUE, VALUE],
  detach: [VALUE, VALUE],
  cancel: [VALUE],
  retry: [VALUE],
});

/** Queues. Each call rejects as `Requester.send` does. */
export class Queues {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** `{queues, paused}`: all that have jobs or settings, or are in the configuration. */
  async list(): Promise<api.Queues> {
    return await this.#requester.call("GET", "/queues");
  }

  /** Its settings, and what of them is in use. */
  async get(name: string): Promise<api.Queue> {
    return await this.#requester.call("GET", `/queue/${segment(name)}`);
  }

  /** Sets what `{paused, for, concurrency, rate, weight, perKey, keys}` names. */
  async put(name: string, settings: QueueUpdate): Promise<api.Queue> {
    return await this.#requester.call("PUT", `/queue/${segment(name)}`, settings);
  }

  /**
   * Drops all that {@link put} has set, except a pause, so that the queue follows `cluster.json` again. The answer
   * lists the `changes`; with `dryRun`, they aren't made.
   */
  reset(name: string, request: api.QueueResetRequest | undefined): Promise<api.Queue>;
  /** The same without a dry run. It suits `names.forEach`. */
  reset(name: string): Promise<api.Queue>;
  async reset(name: string, request?: unknown): Promise<api.Queue> {
    // The node knows a dry run in any spelling. `forEach` passes an index or the name.
    const body = typeof request === "object" ? request : { dryRun: request === true };
    return await this.#requester.call("POST", `/queue/${segment(name)}/reset`, body);
  }

  /**
   * Sets the cooldown of a queue, or of one `key` in it, as `ctx.postpone` does with `pause`; `for: 0` ends it. Other
   * pauses stay as they are. {@link get} has the end of a queue's in `cooldownUntil`.
   */
  async cooldown(name: string, request: api.CooldownRequest): Promise<api.Pauses> {
    return await this.#requester.call("PUT", `/queue/${segment(name)}/cooldown`, request);
  }

  /** Pauses all queues, or those of a namespace, including later ones. Returns what is paused: `{all, namespaces}`. */
  async pauseAll(
    options: {
      readonly namespace?: string | undefined;
      readonly for?: string | number | undefined;
    } = {},
  ): Promise<api.QueuePauses> {
    const body = { namespace: options.namespace, for: options.for };
    return await this.#requester.call("POST", "/queues/pause", body);
  }

  /** Undoes {@link pauseAll}. Queues and namespaces that were paused by themselves stay paused. */
  async resumeAll(
    { namespace }: { readonly namespace?: string | undefined } = {},
  ): Promise<api.QueuePauses> {
    return await this.#requester.call("POST", "/queues/resume", { namespace });
  }
}

checkMethods(Queues.prototype, { title: "client.queues" }, {
  list: [],
  get: [VALUE],
  put: [VALUE, VALUE],
  // The compiler sees only the last overload.
  reset: [VALUE, VALUE] as never,
  cooldown: [VALUE, VALUE],
  pauseAll: [{ namespace: true, for: true }],
  resumeAll: [{ namespace: true }],
});

type Within = QueryOf<"getTenant">;

/**
 * The limits of concurrency keys over all queues, or over those of a `namespace`. Each call rejects as `Requester.send`
 * does.
 */
export class Tenants {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** The default limits, and a page of the tenants that have their own. */
  async list(query: QueryOf<"listTenants"> = {}): Promise<api.Tenants> {
    return await this.#requester.call("GET", withQuery("/tenants", query));
  }

  /** Its limits, where they come from, and how many of its jobs are running. */
  async get(key: string, within?: Within): Promise<api.Tenant> {
    return await this.#requester.call("GET", tenant(key, within));
  }

  /** Sets what `{concurrency, rate}` names, also for its waiting jobs. Null: the default; `"none"`: no limit. */
  async put(key: string, limits: TenantUpdate, within?: Within): Promise<api.Tenant> {
    return await this.#requester.call("PUT", tenant(key, within), limits);
  }

  /** Removes its own limits, so that it has the default ones. Its jobs stay. */
  async delete(key: string, within?: Within): Promise<api.Tenant> {
    return await this.#requester.call("DELETE", tenant(key, within));
  }

  /** Sets the limits of every tenant that doesn't have its own. Null: that of `cluster.json`. */
  async putDefault(limits: TenantUpdate, within: Within = {}): Promise<api.TenantDefaults> {
    return await this.#requester.call("PUT", withQuery("/tenants", within), limits);
  }

  /** Undoes {@link putDefault}, so that `cluster.json` applies again. Tenants keep their own limits. */
  async deleteDefault(within: Within = {}): Promise<api.TenantDefaults> {
    return await this.#requester.call("DELETE", withQuery("/tenants", within));
  }
}

const WITHIN = { namespace: true } as const;

checkMethods(Tenants.prototype, { title: "client.tenants" }, {
  list: [VALUE],
  get: [VALUE, WITHIN],
  put: [VALUE, VALUE, WITHIN],
  delete: [VALUE, WITHIN],
  putDefault: [VALUE, WITHIN],
  deleteDefault: [WITHIN],
});

/** API keys. Each call rejects as `Requester.send` does. */
export class Keys {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** All that hold: `{keys, usesSince}`. */
  async list(): Promise<api.Keys> {
    return await this.#requester.call("GET", "/keys");
  }

  /** Makes one: `{key}` is the key itself, this once. Not repeated without an answer. */
  async create(name: string, grant: KeyGrant): Promise<api.KeyCreated> {
    return await this.#requester.call("POST", "/key", { name, ...grant });
  }

  /** Changes what `changes` names. */
  async change(name: string, changes: KeyChange): Promise<api.Key> {
    return await this.#requester.call("PUT", `/key/${segment(name)}`, changes);
  }

  /** Refuses it on all nodes from now on. */
  async revoke(name: string): Promise<api.Key> {
    return await this.#requester.call("DELETE", `/key/${segment(name)}`);
  }
}

checkMethods(Keys.prototype, { title: "client.keys" }, {
  list: [],
  create: [VALUE, VALUE],
  change: [VALUE, VALUE],
  revoke: [VALUE],
});

/** The handlers of the node that is asked. Each call rejects as `Requester.send` does. */
export class NodeHandlers {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** `{node, handlers, problems, loading}`: what is loaded, and what is wrong with which file. */
  async get(): Promise<api.Handlers> {
    return await this.#requester.call("GET", "/handlers");
  }

  /** Has the node read its handlers folder again; the same, as it is then. */
  async reload(): Promise<api.Handlers> {
    return await this.#requester.call("POST", "/handlers/reload");
  }
}

checkMethods(NodeHandlers.prototype, { title: "client.handlers" }, {
  get: [],
  reload: [],
});

function schedule(id: string): string {
  return `/schedule/${segment(id)}`;
}

function tenant(key: string, within: Within = {}): string {
  return withQuery(`/tenant/${segment(key)}`, within);
}

/** What is no flow stays as it is, for the node to refuse. */
function withWholeDelays(flow: { readonly jobs: unknown; readonly callback?: unknown }): unknown {
  if (!Array.isArray(flow.jobs)) return flow;
  const jobs = flow.jobs.map((one) => one?.job ? { ...one, job: withWholeDelay(one.job) } : one);
  return { ...flow, jobs, callback: withWholeDelay(flow.callback) };
}

function flow(id: string): string {
  return `/flow/${segment(id)}`;
}
