/**
 * A stand-in for a node, on loopback. It has a thread of its own, so it hears heartbeats while the worker is blocked.
 *
 * It holds the first poll that comes with reports until a heartbeat has given it up, and then answers it with the
 * attempts that it has just taken back.
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";

export interface BusyNodeData {
  /** So many jobs must end. */
  readonly jobs: number;
  /** Shared. Becomes 1 when the held poll is given up. */
  readonly givenUp: Int32Array<SharedArrayBuffer>;
}

/** What the node has seen when the worker's last heartbeat arrives. */
export interface Seen {
  readonly takenBack: readonly string[];
  readonly open: readonly string[];
}

export type FromBusyNode =
  | { readonly kind: "listening"; readonly port: number }
  | { readonly kind: "holding" | "done" }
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

const { jobs, givenUp } = workerData as BusyNodeData;
const post = (message: FromBusyNode) => parentPort!.postMessage(message);

/** Hands out jobs until `jobs` have ended, and takes attempts back as a node does. */
class BusyNode {
  /** The poll of each attempt that the worker may have. */
  readonly #open = new Map<string, number>();
  readonly #takenBack: string[] = [];
  /** The number of the poll that is held, or was; 0: none yet. */
  #heldPoll = 0;
  readonly #released = Promise.withResolvers<void>();
  #finishedPoll = 0;
  #handedOut = 0;
  #ended = 0;

  async answer({ poll, reports = [], heartbeat }: WorkRequest): Promise<object> {
    for (const { token } of reports) if (this.#open.delete(token)) this.#ended++;
    if (this.#ended >= jobs) post({ kind: "done" });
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
    if (this.#heldPoll > 0 && finishedPoll >= this.#heldPoll) {
      this.#released.resolve();
      Atomics.store(givenUp, 0, 1);
      Atomics.notify(givenUp, 0);
    }
    if (state !== "stopped") return;
    const open = [...this.#open.keys()];
    const seen = { takenBack: this.#takenBack, open };
    post({ kind: "stopped", seen });
  }

  async #take(poll: Poll): Promise<object[]> {
    if (poll.number <= this.#finishedPoll) return [];
    const tokens = Array.from({ length: poll.free }, () => `t${this.#handedOut++}`);
    for (const token of tokens) this.#open.set(token, poll.number);
    if (this.#heldPoll === 0 && poll.waitMs === 0) {
      this.#heldPoll = poll.number;
      post({ kind: "holding" });
      await this.#released.promise;
    }
    const job = { name: "work", queue: "q", payload: "null", attempt: 1, fence: 1, revision: 7 };
    return tokens.map((token) => ({ ...job, token, jobId: token, scheduledForMs: 0 }));
  }
}

const node = new BusyNode();
Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen: ({ port }) => post({ kind: "listening", port }) },
  async (request) => Response.json(await node.answer(await request.json())),
);
