/**
 * A stand-in for a node, on loopback. It has a thread of its own, so it hears heartbeats while the worker is blocked.
 *
 * It holds a poll until a second one comes. It holds the first such pair until a heartbeat has given both up, and then
 * answers them with the attempts that it has just taken back.
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";

export interface BusyNodeData {
  /** So many jobs must end. */
  readonly jobs: number;
  /** A poll for more slots leaves too few for a second one. */
  readonly halfMax: number;
  /** Shared. Becomes 1 when the first pair of polls is given up. */
  readonly givenUp: Int32Array<SharedArrayBuffer>;
}

/** What the node has seen when the worker's last heartbeat arrives. */
export interface Seen {
  readonly pollsAtOnce: number;
  readonly takenBack: readonly string[];
  readonly open: readonly string[];
}

export type FromBusyNode =
  | { readonly kind: "listening"; readonly port: number }
  | { readonly kind: "overlap" | "done" }
  | { readonly kind: "stopped"; readonly seen: Seen };

interface Poll {
  readonly number: number;
  readonly free: number;
  readonly waitMs: number;
}

interface Heartbeat {
  readonly held: readonly string[];
  readonly finishedPoll: number;
  readonly state?: string;
}

interface WorkRequest {
  readonly poll?: Poll;
  readonly reports?: readonly { readonly token: string }[];
  readonly heartbeat?: Heartbeat;
}

/** Longer than any test: the worker never drops an answer because it took too long. */
const WAITED_MS = 3_600_000;

const { jobs, halfMax, givenUp } = workerData as BusyNodeData;
const post = (message: FromBusyNode) => parentPort!.postMessage(message);

/** Hands out jobs until `jobs` have ended, and takes attempts back as a node does. */
class BusyNode {
  /** The poll of each attempt that the worker may have. */
  readonly #open = new Map<string, number>();
  readonly #takenBack: string[] = [];
  /** The polls that are held, each with the function that answers it. */
  readonly #held = new Map<number, () => void>();
  /** The later poll of the first pair; 0: there was no pair yet. */
  #firstPair = 0;
  #pollsAtOnce = 0;
  #latestPoll = 0;
  #finishedPoll = 0;
  #handedOut = 0;
  #ended = 0;

  async answer({ poll, reports = [], heartbeat }: WorkRequest): Promise<object> {
    for (const { token } of reports) if (this.#open.delete(token)) this.#ended++;
    if (this.#ended >= jobs) {
      this.#release();
      post({ kind: "done" });
    }
    if (heartbeat !== undefined) this.#hear(heartbeat);
    const attempts = poll === undefined ? [] : await this.#take(poll);
    const verdicts = reports.map(() => ({ verdict: "ok" }));
    return { attempts, verdicts, stop: [], waitedMs: WAITED_MS };
  }

  #hear({ held, finishedPoll, state }: Heartbeat): void {
    this.#finishedPoll = Math.max(this.#finishedPoll, finishedPoll);
    for (const [token, number] of this.#open) {
      if (number > finishedPoll || held.includes(token)) continue;
      this.#open.delete(token);
      this.#takenBack.push(token);
    }
    this.#release(finishedPoll);
    if (this.#firstPair > 0 && finishedPoll >= this.#firstPair) {
      Atomics.store(givenUp, 0, 1);
      Atomics.notify(givenUp, 0);
    }
    if (state !== "stopped") return;
    const open = [...this.#open.keys()];
    const seen = { pollsAtOnce: this.#pollsAtOnce, takenBack: this.#takenBack, open };
    post({ kind: "stopped", seen });
  }

  async #take(poll: Poll): Promise<object[]> {
    if (poll.number <= this.#finishedPoll) return [];
    const tokens = Array.from({ length: poll.free }, () => `t${this.#handedOut++}`);
    for (const token of tokens) this.#open.set(token, poll.number);
    await this.#hold(poll);
    const job = { name: "work", queue: "q", payload: "null", attempt: 1, fence: 1 };
    return tokens.map((token) => ({ ...job, token, jobId: token, scheduledForMs: 0 }));
  }

  #hold({ number, free, waitMs }: Poll): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#held.set(number, resolve);
    this.#latestPoll = Math.max(this.#latestPoll, number);
    this.#pollsAtOnce = Math.max(this.#pollsAtOnce, this.#held.size);
    // A worker sends no further poll beside one that waits for jobs.
    const expectsSecond = waitMs === 0 && free <= halfMax && number === this.#latestPoll;
    if (this.#ended >= jobs) this.#release();
    else if (this.#held.size === 1) {
      if (!expectsSecond) this.#release();
    } else if (this.#firstPair === 0) {
      this.#firstPair = this.#latestPoll;
      post({ kind: "overlap" });
    } else if (this.#finishedPoll >= this.#firstPair) {
      // Some answers overtake each other.
      if (number % 3 === 0) resolve();
      this.#release();
    }
    return promise;
  }

  #release(upToPoll = Infinity): void {
    for (const [number, answer] of this.#held) {
      if (number > upToPoll) continue;
      this.#held.delete(number);
      answer();
    }
  }
}

const node = new BusyNode();
Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen: ({ port }) => post({ kind: "listening", port }) },
  async (request) => Response.json(await node.answer(await request.json())),
);
