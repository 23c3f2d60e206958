/**
 * Heartbeats: the main thread's side of the heartbeat thread, which all workers of a process share.
 *
 * Not here: what the heartbeats list (holdings.ts).
 * @module
 */
import process from "node:process";
import { Worker } from "node:worker_threads";
import type { BegunList } from "./begun_list.ts";
import type { Endpoint } from "./connection.ts";
import type { Holdings, SharedHoldings } from "./holdings.ts";
import type { StopOrder } from "./protocol.ts";
import { THREAD_ENTRY } from "./thread_entry.ts";

const INTERVAL_MS_MAX = 2_000;
const RESTART_MS = 250;

export interface Start {
  readonly kind: "start";
  readonly endpoint: Endpoint;
  readonly digest: string | undefined;
  readonly intervalMs: number;
  readonly holdings: SharedHoldings;
}

/** How a worker has changed since it was created. */
export interface Change {
  readonly kind: "changed";
  /** JSON text. */
  readonly declaration: string;
  readonly isPaused: boolean;
}

/** Messages in both directions travel as `[the worker's id, message]`. `lost`: the answer to a poll. */
export type ToThread = Start | Change | {
  readonly kind: "begun";
  readonly lists: readonly BegunList[];
} | {
  readonly kind: "pong" | "lost" | "stopping" | "stopped";
};

export type FromThread =
  | { readonly kind: "ready" | "ping" | "done" }
  | { readonly kind: "stop"; readonly orders: readonly StopOrder[] }
  | { readonly kind: "silent"; readonly turn: number }
  | { readonly kind: "failed"; readonly problem: string };

type ThreadEvent = FromThread | { readonly kind: "exit"; readonly error: Error };

/** Runs while it has workers. */
class SharedThread {
  static #current: SharedThread | undefined;
  readonly #listeners = new Map<string, (event: ThreadEvent) => void>();
  readonly #thread = new Worker(THREAD_ENTRY, {
    eval: typeof THREAD_ENTRY === "string",
    ...withoutPreloads(),
  });

  static join(id: string, listener: (event: ThreadEvent) => void): SharedThread {
    const thread = SharedThread.#current ??= new SharedThread();
    thread.#listeners.set(id, listener);
    return thread;
  }

  private constructor() {
    this.#thread
      .on("message", ([id, message]: [string, FromThread]) => this.#listeners.get(id)?.(message))
      .on("error", (error: Error) => this.#ended(error))
      .on("exit", () => this.#ended(new Error("the heartbeat thread ended unexpectedly")));
  }

  post(id: string, message: ToThread): void {
    this.#thread.postMessage([id, message]);
  }

  async leave(id: string): Promise<void> {
    if (!this.#listeners.delete(id) || this.#listeners.size > 0) return;
    SharedThread.#current = undefined;
    await this.#thread.terminate();
  }

  #ended(error: Error): void {
    if (SharedThread.#current !== this) return;
    SharedThread.#current = undefined;
    for (const listener of this.#listeners.values()) listener({ kind: "exit", error });
    this.#listeners.clear();
  }
}

export interface HeartbeatParts {
  readonly endpoint: Endpoint;
  readonly leaseMs: number;
  readonly holdings: Holdings;
  readonly onStopOrder: (order: StopOrder) => void;
  /** If a poll is under way, the thread has given it up. */
  readonly onPollGivenUp: () => void;
  /** The node of this turn didn't answer. */
  readonly onSilent: (turn: number) => void;
  readonly onProblem: (problem: string) => void;
}

/** The heartbeats of one worker. */
export class Heartbeats {
  readonly #parts: HeartbeatParts;
  #thread: SharedThread | undefined;
  #restart: ReturnType<typeof setTimeout> | undefined;
  #state: "working" | "stopping" | "stopped" = "working";
  #change: Change | undefined;
  /** Ends the wait of `start` or `stop`; with an error if the thread has ended. */
  #settle: ((error?: Error) => void) | undefined;

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
  }

  /** Resolves when the thread runs. `digest`: that of the worker's declaration. */
  start(digest?: string): Promise<void> {
    const { endpoint, leaseMs, holdings } = this.#parts;
    const intervalMs = Math.min(INTERVAL_MS_MAX, Math.floor(leaseMs / 4));
    return new Promise((resolve, reject) => {
      this.#settle = (error) => error === undefined ? resolve() : reject(error);
      this.#thread = SharedThread.join(endpoint.id, (event) => this.#receive(event));
      this.#post({ kind: "start", endpoint, digest, intervalMs, holdings: holdings.shared });
      if (this.#change !== undefined) this.#post(this.#change);
    });
  }

  /** Has a node told at once that the latest poll is finished without its attempts. */
  reportLostPoll(): void {
    this.#post({ kind: "lost" });
  }

  /** These go with the next heartbeat. */
  carry(lists: readonly BegunList[]): void {
    this.#post({ kind: "begun", lists });
  }

  announceChange(change: Omit<Change, "kind">): void {
    this.#change = { kind: "changed", ...change };
    this.#post(this.#change);
  }

  announceStop(): void {
    this.#state = "stopping";
    this.#post({ kind: "stopping" });
  }

  /** Sends the last heartbeat, if the thread runs, and leaves the thread. */
  async stop(): Promise<void> {
    this.#state = "stopped";
    clearTimeout(this.#restart);
    if (this.#thread === undefined) return;
    await new Promise((resolve) => {
      this.#settle = resolve;
      this.#post({ kind: "stopped" });
    });
    await this.#thread?.leave(this.#parts.endpoint.id);
  }

  #again(): void {
    this.start().catch(() => {}); // Its failure is reported, and leads here again.
    this.reportLostPoll();
    if (this.#state === "stopping") this.announceStop();
  }

  #receive(event: ThreadEvent): void {
    const parts = this.#parts;
    switch (event.kind) {
      case "ready":
        return this.#state === "stopped" ? undefined : this.#settle?.();
      case "done":
        return this.#settle?.();
      case "stop":
        return event.orders.forEach(parts.onStopOrder);
      case "silent":
        return parts.onSilent(event.turn);
      case "failed":
        return parts.onProblem(event.problem);
      case "ping":
        if (!parts.holdings.hasOpenPoll) parts.onPollGivenUp();
        return this.#post({ kind: "pong" });
      case "exit":
        this.#thread = undefined;
        if (this.#state !== "stopped") this.#restart = setTimeout(() => this.#again(), RESTART_MS);
        parts.onProblem(`heartbeats were interrupted: ${event.error.message}`);
        return this.#settle?.(event.error);
    }
  }

  #post(message: ToThread): void {
    this.#thread?.post(this.#parts.endpoint.id, message);
  }
}

/** Node would load the application's `--require` and `--import` modules, such as its telemetry, into the thread too. */
function withoutPreloads(): { execArgv?: string[]; env?: Record<string, string | undefined> } {
  if ("deno" in process.versions) return {};
  return { execArgv: [], env: { ...process.env, NODE_OPTIONS: "" } };
}
