/**
 * Heartbeats: the main thread's side of the heartbeat thread. It tells the thread which attempts the worker holds.
 *
 * Invariant: worker.H1. The attempts of a poll are started only if no heartbeat has called that poll finished without
 * listing them. Both threads take the open poll's number out of one shared cell, so only one of them gets it.
 * @module
 */
import process from "node:process";
import { Worker } from "node:worker_threads";
import type { Endpoint } from "./connection.ts";
import type { StopOrder } from "./protocol.ts";
import { THREAD_ENTRY } from "./thread_entry.ts";

const INTERVAL_MS_MAX = 2_000;
const RESTART_MS = 250;

export interface ThreadData {
  readonly endpoint: Endpoint;
  readonly intervalMs: number;
  /** Shared. The number of the poll that is under way; 0: none, or it was given up. */
  readonly openPoll: BigInt64Array<SharedArrayBuffer>;
}

export type ToThread =
  | { readonly kind: "pong" | "stopping" | "stopped" }
  | {
    readonly kind: "held";
    readonly added: readonly string[];
    readonly removed: readonly string[];
    readonly finishedPoll: number;
    /** The answer to that poll was lost. */
    readonly lost: boolean;
  };

export type FromThread =
  | { readonly kind: "ready" | "ping" | "done" }
  | { readonly kind: "stop"; readonly orders: readonly StopOrder[] }
  | { readonly kind: "failed"; readonly problem: string };

export interface HeartbeatParts {
  readonly endpoint: Endpoint;
  readonly leaseMs: number;
  /** The tokens of all attempts that are held. */
  readonly held: () => Iterable<string>;
  readonly onStopOrder: (order: StopOrder) => void;
  /** The thread has given up the open poll. */
  readonly onPollGivenUp: () => void;
  readonly onProblem: (problem: string) => void;
}

export class Heartbeats {
  readonly #parts: HeartbeatParts;
  readonly #openPoll = new BigInt64Array(new SharedArrayBuffer(8));
  #thread: Worker | undefined;
  #restart: ReturnType<typeof setTimeout> | undefined;
  #polls = 0;
  #finishedPoll = 0;
  #removed: string[] = [];
  #state: "working" | "stopping" | "stopped" = "working";

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
  }

  /** Resolves when the thread runs. */
  start(): Promise<void> {
    const { endpoint, leaseMs } = this.#parts;
    const intervalMs = Math.min(INTERVAL_MS_MAX, Math.floor(leaseMs / 4));
    const workerData: ThreadData = { endpoint, intervalMs, openPoll: this.#openPoll };
    return new Promise((resolve, reject) => {
      const thread = this.#thread = new Worker(THREAD_ENTRY, {
        eval: typeof THREAD_ENTRY === "string",
        workerData,
        ...withoutPreloads(),
      });
      thread.on("message", (message: FromThread) => {
        if (message.kind === "ready") resolve();
        else this.#receive(message);
      });
      thread.on("error", (error: Error) => {
        reject(error);
        this.#parts.onProblem(`the heartbeat thread failed: ${error.message}`);
      });
      thread.on("exit", () => {
        reject(new Error("the heartbeat thread ended at its start"));
        if (this.#state !== "stopped") this.#restart = setTimeout(() => this.#again(), RESTART_MS);
      });
    });
  }

  /** Returns the number of a new poll; the one before must be finished. */
  openPoll(): number {
    Atomics.store(this.#openPoll, 0, BigInt(++this.#polls));
    return this.#polls;
  }

  /**
   * Finishes the open poll with the tokens of its answer; undefined: the answer was lost. Tells whether its attempts may
   * be started (worker.H1).
   */
  finishPoll(tokens: readonly string[] | undefined): boolean {
    const isKept = Atomics.exchange(this.#openPoll, 0, 0n) !== 0n && tokens !== undefined;
    this.#finishedPoll = this.#polls;
    this.#update(isKept ? tokens : [], !isKept);
    return isKept;
  }

  /** The attempt is no longer held. The thread learns it with the next poll's end, or at {@link flush}. */
  release(token: string): void {
    this.#removed.push(token);
  }

  flush(): void {
    if (this.#removed.length > 0) this.#update([], false);
  }

  announceStop(): void {
    this.#state = "stopping";
    this.#post({ kind: "stopping" });
  }

  /** Sends the last heartbeat, and ends the thread. */
  async stop(): Promise<void> {
    const thread = this.#thread;
    this.#state = "stopped";
    if (thread !== undefined && this.#restart === undefined) {
      this.flush();
      await new Promise((resolve) => {
        thread.on("message", ({ kind }: FromThread) => kind === "done" && resolve(kind));
        thread.on("exit", resolve);
        this.#post({ kind: "stopped" });
      });
    }
    await this.close();
  }

  /** Ends the thread at once. */
  async close(): Promise<void> {
    this.#state = "stopped";
    clearTimeout(this.#restart);
    await this.#thread?.terminate();
  }

  #again(): void {
    this.#restart = undefined;
    this.start().catch(() => {}); // Its failure is reported, and leads here again.
    this.#update([...this.#parts.held()], true);
    if (this.#state === "stopping") this.announceStop();
  }

  #receive(message: FromThread): void {
    if (message.kind === "stop") message.orders.forEach(this.#parts.onStopOrder);
    else if (message.kind === "failed") this.#parts.onProblem(message.problem);
    else if (message.kind === "ping") {
      this.#post({ kind: "pong" });
      const isOpen = this.#polls > this.#finishedPoll;
      if (isOpen && Atomics.load(this.#openPoll, 0) === 0n) this.#parts.onPollGivenUp();
    }
  }

  #update(added: readonly string[], lost: boolean): void {
    const removed = this.#removed;
    this.#removed = [];
    this.#post({ kind: "held", added, removed, finishedPoll: this.#finishedPoll, lost });
  }

  #post(message: ToThread): void {
    this.#thread?.postMessage(message);
  }
}

/** Node would load the application's `--require` and `--import` modules, such as its telemetry, into the thread too. */
function withoutPreloads(): { execArgv?: string[]; env?: Record<string, string | undefined> } {
  if ("deno" in process.versions) return {};
  return { execArgv: [], env: { ...process.env, NODE_OPTIONS: "" } };
}
