/**
 * QueueBase: what queues, workers and event listeners share: a queue's name, typed events, and closing.
 * @module
 */
import { EventEmitter } from "node:events";
import type { Unchecked } from "../client/handler_types.ts";
import { NotSupportedError, warnOfOptions } from "./differences.ts";
import { type IntegerIds, integerIdsOf } from "./integer_ids.ts";
import { KEY_NAMES, noteQueue } from "./keys.ts";
import { Link } from "./link.ts";
import { PREFIX_DEFAULT } from "./names.ts";
import type { QueueBaseOptions, QueueOptions, RedisClient } from "./options.ts";
import { OwnRedis } from "./redis_client.ts";

type Listener = (...args: Unchecked[]) => void;

/** What they also share with a `FlowProducer`, which has no queue. */
export abstract class Connected<Listeners, Options extends QueueBaseOptions = QueueBaseOptions>
  extends EventEmitter {
  readonly opts: Options;
  readonly #redis: OwnRedis;
  #closing: Promise<void> | undefined;

  constructor(opts: Options) {
    super();
    warnOfOptions(opts, "tuning", ["telemetry"]);
    this.opts = { ...opts, prefix: opts.prefix ?? PREFIX_DEFAULT };
    this.#redis = new OwnRedis(opts.connection, this);
  }

  /** Set by the first `close()`. Running jobs can use `client` until it settles. */
  get closing(): Promise<void> | undefined {
    return this.#closing;
  }

  set closing(closing: Promise<void> | undefined) {
    this.#closing = closing;
    const close = () => this.#redis.close();
    closing?.then(close, close);
  }

  /** The Redis of `connection`, which holds no jobs. */
  get client(): Promise<RedisClient> {
    return this.#redis.client;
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

  /** Waits for a node, not for Redis: the client that it resolves with connects at its first command. */
  async waitUntilReady(): Promise<RedisClient> {
    await this.untilNodeAnswers();
    return await this.#redis.unconnected();
  }

  protected abstract untilNodeAnswers(): Promise<void>;

  close(): Promise<void> {
    return this.closing ??= Promise.resolve();
  }

  disconnect(): Promise<void> {
    return this.close();
  }
}

export class QueueBase<Listeners = unknown, Options extends QueueBaseOptions = QueueBaseOptions>
  extends Connected<Listeners, Options> {
  readonly qualifiedName: string;
  /** The names of BullMQ's keys, which `client` refuses. */
  readonly keys: Record<string, string>;
  /** Not part of BullMQ's interface. */
  readonly link: Link;
  /** Neither is this. Undefined unless the application has asked for such ids. */
  readonly integerIds: IntegerIds | undefined;

  constructor(readonly name: string, opts: Options) {
    super(opts);
    if (!name) throw new Error("Queue name must be provided");
    if (name.includes(":")) throw new Error(`Queue name cannot contain : (${name})`);
    const { repeatStrategy, repeatKeyHashAlgorithm } = (opts as QueueOptions).settings ?? {};
    if (repeatStrategy ?? repeatKeyHashAlgorithm) {
      throw new NotSupportedError("repeat", "`repeatStrategy` and `repeatKeyHashAlgorithm`");
    }
    this.qualifiedName = `${this.opts.prefix}:${name}`;
    this.link = new Link(name, this.opts);
    this.integerIds = integerIdsOf(this.link);
    this.keys = Object.fromEntries(KEY_NAMES.map((type) => [type, this.toKey(type)]));
    noteQueue({ prefix: this.opts.prefix!, name });
  }

  /** Resolves when a node has answered. */
  protected async untilNodeAnswers(): Promise<void> {
    await this.link.client.queues.get(this.link.queue);
    await this.link.checkDatabase();
  }

  /** With a job's id, it is the job's key among its parent's children. */
  toKey(type: string): string {
    return `${this.qualifiedName}:${type}`;
  }
}
