/**
 * ThreadClient: calls the store's thread through Comlink.
 *
 * Invariant: every call settles. When the thread dies, all pending and later calls reject with `unavailable`, except
 * that pending writes reject with `timeout`, because they may have been applied. Comlink alone would leave them open.
 * @module
 */
import { Fault } from "../../fault.ts";
import { ChurnMap } from "../../memory/churn_map.ts";
import { type Endpoint, type Remote, wrap } from "./deps.ts";
import { type Op, type ThreadCall, unpackError } from "./protocol.ts";

/** The part of a Worker that is used here. */
export interface ThreadPort extends Endpoint {
  onerror: ((event: ErrorEvent) => void) | null;
  onmessageerror: ((event: MessageEvent) => void) | null;
  terminate(): void;
}

interface Waiting {
  readonly op: Op;
  reject(error: Error): void;
}

/** Calls whose outcome is unknown when the thread dies before it answers. */
const WRITES: ReadonlySet<Op> = new Set<Op>(["apply", "sweep", "acquire", "release", "leave"]);

/** One per thread. */
export class ThreadClient {
  readonly #waiting = new ChurnMap<number, Waiting>();
  readonly #remote: Remote<ThreadCall>;
  #calls = 0;
  #refusal: string | null = null;
  #ended = false;

  constructor(private readonly port: ThreadPort) {
    this.#remote = wrap<ThreadCall>(port);
    port.onerror = (event) => {
      event.preventDefault();
      this.end(`the store's thread died: ${event.message}`);
    };
    port.onmessageerror = () => this.end("unreadable message from the store's thread");
  }

  /** Sends a call; resolves with its value, rejects with a `Fault`. Answers come in the calls' order. */
  call(op: Op, argument: unknown): Promise<unknown> {
    if (this.#refusal !== null) {
      return Promise.reject(new Fault(`store.${op}`, "unavailable", { message: this.#refusal }));
    }
    const call = ++this.#calls;
    return new Promise((resolve, reject) => {
      this.#waiting.set(call, { op, reject });
      this.#remote(op, argument).then((value) => {
        this.#waiting.delete(call);
        resolve(value);
      }, (thrown) => {
        this.#waiting.delete(call);
        reject(unpackError(thrown));
      });
    });
  }

  /** Refuses new calls; those under way are still answered. */
  refuse(reason: string): void {
    this.#refusal ??= reason;
  }

  /** Stops the thread; pending and later calls fail with `reason`. Idempotent. */
  end(reason: string): void {
    this.refuse(reason);
    if (this.#ended) return;
    this.#ended = true;
    this.port.terminate();
    for (const { op, reject } of this.#waiting.values()) {
      const code = WRITES.has(op) ? "timeout" : "unavailable";
      reject(new Fault(`store.${op}`, code, { message: reason }));
    }
    this.#waiting.clear();
  }
}
