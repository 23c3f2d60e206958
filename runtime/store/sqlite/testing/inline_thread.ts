/**
 * InlineThread: the store's thread without a thread, for tests: the same Comlink messages, copied the same way, and
 * delivered in a microtask.
 * @module
 */
import { expose } from "../deps.ts";
import type { ThreadCall } from "../protocol.ts";
import type { ThreadPort } from "../thread_client.ts";
import { ThreadService } from "../thread_service.ts";

export class InlineThread extends EventTarget implements ThreadPort {
  onerror: ((event: ErrorEvent) => void) | null = null;
  onmessageerror: ((event: MessageEvent) => void) | null = null;
  /** How often `terminate` was called. */
  terminated = 0;
  /** How many messages were sent to it. */
  received = 0;
  readonly #scope = Object.assign(new EventTarget(), {
    postMessage: (message: unknown) => this.#deliver(message, this),
  });

  constructor(call: ThreadCall = new ThreadService().call) {
    super();
    expose(call, this.#scope);
  }

  postMessage(message: unknown): void {
    this.received++;
    this.#deliver(message, this.#scope);
  }

  terminate(): void {
    this.terminated++;
  }

  #deliver(message: unknown, to: EventTarget): void {
    const event = new MessageEvent("message", { data: structuredClone(message) });
    queueMicrotask(() => this.terminated === 0 && to.dispatchEvent(event));
  }
}
