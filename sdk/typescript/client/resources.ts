/**
 * Resources: schedules, flows and queues, as calls by their ids.
 * @module
 */
import { type Query, segment, withQuery } from "./address.ts";
import type { Requester } from "./requester.ts";
import { newKey } from "./random_key.ts";
import type { Page } from "./shapes.ts";

/** A thing that the client does not type further; docs/api.md says its fields. */
export type Document = Readonly<Record<string, unknown>>;

/** Schedules. Each call rejects as `Requester.send` does. */
export class Schedules {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Creates it, or replaces its whole spec; may be repeated. */
  async put(id: string, spec: Document): Promise<Document> {
    return await this.#requester.call("PUT", schedule(id), spec);
  }

  /** The schedule. */
  async get(id: string): Promise<Document> {
    return await this.#requester.call("GET", schedule(id));
  }

  /** A page of them. */
  async list(query: Query = {}): Promise<Page<"schedules", Document>> {
    return await this.#requester.call("GET", withQuery("/schedules", query));
  }

  /** Deletes it; its jobs stay. */
  async delete(id: string): Promise<Document> {
    return await this.#requester.call("DELETE", schedule(id));
  }

  /** Stops it from firing; `note` says why, for people. */
  async pause(id: string, note?: string): Promise<Document> {
    const body = note === undefined ? undefined : { note };
    return await this.#requester.call("POST", `${schedule(id)}/pause`, body);
  }

  /** Lets it fire again. */
  async resume(id: string): Promise<Document> {
    return await this.#requester.call("POST", `${schedule(id)}/resume`);
  }

  /** Fires now: `{jobId}`. Not repeated without an answer. */
  async trigger(id: string): Promise<Document> {
    return await this.#requester.call("POST", `${schedule(id)}/trigger`);
  }

  /** When it fires next. */
  async next(id: string, count = 10): Promise<Document> {
    return await this.#requester.call("GET", withQuery(`${schedule(id)}/next`, { count }));
  }

  /** When one that says `timing` would fire; nothing is made. */
  async preview(timing: Document): Promise<Document> {
    const request = { method: "POST", path: "/schedule/preview", json: timing } as const;
    return (await this.#requester.send<Document>({ ...request, repeatable: true })).body;
  }
}

/** Flows. Each call rejects as `Requester.send` does. */
export class Flows {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Submits one; not repeated without an answer when it brings an `id` of its own. */
  async submit(flow: Document): Promise<Document> {
    const request = { method: "POST", path: "/flow", json: flow } as const;
    const headers = { "idempotency-key": newKey() };
    const named = flow.id !== undefined;
    return (await this.#requester.send<Document>(named ? request : { ...request, headers })).body;
  }

  /** The flow and its jobs. */
  async get(id: string): Promise<Document> {
    return await this.#requester.call("GET", flow(id));
  }

  /** A page of them. */
  async list(query: Query = {}): Promise<Page<"flows", Document>> {
    return await this.#requester.call("GET", withQuery("/flows", query));
  }

  /** Cancels all of it. */
  async cancel(id: string): Promise<Document> {
    return await this.#requester.call("DELETE", flow(id));
  }

  /** Runs again what did not complete. */
  async retry(id: string): Promise<Document> {
    return await this.#requester.call("POST", `${flow(id)}/retry`);
  }
}

/** Queues. Each call rejects as `Requester.send` does. */
export class Queues {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** `{queues, paused}`: all that have jobs or settings, or are in the configuration. */
  async list(): Promise<Document> {
    return await this.#requester.call("GET", "/queues");
  }

  /** Its settings, and what of them is in use. */
  async get(name: string): Promise<Document> {
    return await this.#requester.call("GET", `/queue/${segment(name)}`);
  }

  /** Sets what `{paused, concurrency, rate, perKey, keys}` names. */
  async put(name: string, settings: Document): Promise<Document> {
    return await this.#requester.call("PUT", `/queue/${segment(name)}`, settings);
  }

  /** Pauses all queues, or those of a namespace, including later ones. Returns what is paused: `{all, namespaces}`. */
  async pauseAll(
    { namespace }: { readonly namespace?: string | undefined } = {},
  ): Promise<Document> {
    return await this.#requester.call("POST", "/queues/pause", { namespace });
  }

  /** Undoes {@link pauseAll}. Queues and namespaces that were paused by themselves stay paused. */
  async resumeAll(
    { namespace }: { readonly namespace?: string | undefined } = {},
  ): Promise<Document> {
    return await this.#requester.call("POST", "/queues/resume", { namespace });
  }
}

/** API keys. Each call rejects as `Requester.send` does. */
export class Keys {
  readonly #requester: Requester;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** All that hold: `{keys, usesSince}`. */
  async list(): Promise<Document> {
    return await this.#requester.call("GET", "/keys");
  }

  /** Makes one: `{key}` is the key itself, this once. Not repeated without an answer. */
  async create(name: string, grant: Document): Promise<Document> {
    return await this.#requester.call("POST", "/key", { name, ...grant });
  }

  /** Changes what `changes` names. */
  async change(name: string, changes: Document): Promise<Document> {
    return await this.#requester.call("PUT", `/key/${segment(name)}`, changes);
  }

  /** Refuses it on all nodes from now on. */
  async revoke(name: string): Promise<Document> {
    return await this.#requester.call("DELETE", `/key/${segment(name)}`);
  }
}

/** The handlers of the node that is asked. Each call rejects as `Requester.send` does. */
export class NodeHandlers {
  constructor(private readonly requester: Requester) {}

  /** `{node, handlers, problems, loading}`: what is loaded, and what is wrong with which file. */
  async get(): Promise<Document> {
    return await this.requester.call("GET", "/handlers");
  }

  /** Has the node read its handlers folder again; the same, as it is then. */
  async reload(): Promise<Document> {
    return await this.requester.call("POST", "/handlers/reload");
  }
}

function schedule(id: string): string {
  return `/schedule/${segment(id)}`;
}

function flow(id: string): string {
  return `/flow/${segment(id)}`;
}
