/**
 * QueueBase: what queues, workers and event listeners share: a queue's name, typed events, and closing.
 * @module
 */
import { EventEmitter } from "node:events";
import type { Unchecked } from "../client/handler_types.ts";
import { NotSupportedError, warnOfOptions } from "./differences.ts";
import { Link } from "./link.ts";
import { PREFIX_DEFAULT } from "./names.ts";
import type { QueueBaseOptions, QueueOptions, RedisClient } from "./options.ts";

type Listener = (...args: Unchecked[]) => void;

export class QueueBase<
  Listeners = unknown,
  Options extends QueueBaseOptions = QueueBaseOptions,
> extends EventEmitter {
  readonly opts: Options;
  readonly qualifiedName: string;
  /** Set by the first `close()`. */
  closing: Promise<void> | undefined;
  /** Not part of BullMQ's interface. */
  readonly link: Link;

  constructor(readonly name: string, opts: Options) {
    super();
    if (!name) throw new Error("a queue needs a name");
    if (name.includes(":")) throw new Error(`the name of the queue ${name} must not have a colon`);
    const { repeatStrategy, repeatKeyHashAlgorithm } = (opts as QueueOptions).settings ?? {};
    if (repeatStrategy ?? repeatKeyHashAlgorithm) {
      throw new NotSupportedError("repeat", "`repeatStrategy` and `repeatKeyHashAlgorithm`");
    }
    warnOfOptions(opts, "tuning", ["telemetry"]);
    this.opts = { ...opts, prefix: opts.prefix ?? PREFIX_DEFAULT };
    this.qualifiedName = `${this.opts.prefix}:${name}`;
    this.link = new Link(name, this.opts);
  }

  /** Never throws: a listener's error becomes the event `error`, which is logged if nobody listens. */
  override emit(event: string | symbol, ...args: Unchecked[]): boolean {
    try {
      return super.emit(event, ...args);
    } catch (error) {
      if (event !== "error") return this.emit("error", error);
      console.error(error);
      return false;
    }
  }

  override on<Event extends keyof Listeners>(event: Event, listener: Listeners[Event]): this;
  override on(event: string | symbol, listener: Listener): this;
  override on(event: Unchecked, listener: Unchecked): this {
    return super.on(event, listener);
  }

  override once<Event extends keyof Listeners>(event: Event, listener: Listeners[Event]): this;
  override once(event: string | symbol, listener: Listener): this;
  override once(event: Unchecked, listener: Unchecked): this {
    return super.once(event, listener);
  }

  override off<Event extends keyof Listeners>(event: Event, listener: Listeners[Event]): this;
  override off(event: string | symbol, listener: Listener): this;
  override off(event: Unchecked, listener: Unchecked): this {
    return super.off(event, listener);
  }

  /** Resolves when a node has answered. */
  async waitUntilReady(): Promise<RedisClient> {
    await this.link.client.queues.get(this.link.queue);
  }

  close(): Promise<void> {
    return this.closing ??= Promise.resolve();
  }

  disconnect(): Promise<void> {
    return this.close();
  }

  // Frameworks read every property of their providers, so only using the value throws.
  get client(): Promise<RedisClient> {
    const refusal = Promise.reject(new NotSupportedError("redis", "`client`"));
    refusal.catch(() => {});
    return refusal;
  }

  toKey(_type: string): string {
    throw new NotSupportedError("redis", "`toKey`");
  }
}

/** It is here because `@nestjs/bullmq` imports it. */
export class FlowProducer {
  constructor(_opts?: QueueBaseOptions) {
    throw new NotSupportedError("flows", "`FlowProducer`");
  }
}
