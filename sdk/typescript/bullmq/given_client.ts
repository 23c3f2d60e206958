/**
 * GivenClient: an ioredis client that the application gives as `connection` gets no empty answers for the keys of this
 * process's queues. A {@link KeyGuard} replaces such a reply with the node's answer, or with an error.
 *
 * Intuition: the client isn't ours. So its commands are sent as they are and when they are, and only replies change. If
 * Redis has the queue too, BullMQ may still be using it, even through this client, so then its replies stand. Only a lock that
 * Redis lacks is still answered: BullMQ reads locks in scripts.
 * @module
 */
import { warnOnce } from "./differences.ts";
import { isLockRead } from "./key_answers.ts";
import { type Command, isChecked, KeyGuard } from "./key_guard.ts";
import { isOfQueue, isOpened, type QueueKey, queueKeyOf } from "./keys.ts";
import type { RedisClient } from "./options.ts";

/** These find and delete what BullMQ has left. A script's reply doesn't tell what it has read. */
const UNCHECKED = /^(del|unlink|keys|scan|(eval|evalsha|fcall)(_ro)?)$/;
/** How Redis says that it lacks a key, beside `null` and an empty list. */
const NOTHING: readonly string[] = ["0", "-2", "none"];

type Resolve = (reply: unknown) => unknown;

interface SentCommand extends Command {
  resolve: Resolve;
}

const watched = new WeakSet<object>();
/** ioredis sends a command again after it has connected. */
const interceptors = new WeakSet<Resolve>();

/** Other kinds of client, and wrappers, stay as they are. */
export function watchReplies(redis: RedisClient): void {
  const isPlain = [redis?.sendCommand, redis?.defineCommand, redis?.duplicate]
    .every((method) => typeof method === "function") && !redis.runCommand;
  if (!isPlain || watched.has(redis)) return;
  watched.add(redis);
  const given = new GivenClient(redis);
  // Tracing libraries may change the class later.
  const own = Object.hasOwn(redis, "sendCommand") ? redis.sendCommand : undefined;
  Reflect.defineProperty(redis, "sendCommand", {
    configurable: true,
    writable: true,
    value(command: SentCommand, ...rest: unknown[]) {
      given.watch(command);
      return (own ?? Object.getPrototypeOf(redis).sendCommand).call(this, command, ...rest);
    },
  });
}

class GivenClient {
  readonly #guard: KeyGuard;
  /** Whether Redis has the queue, by its qualified name. */
  readonly #inRedis = new Map<string, Promise<boolean>>();
  /** The commands since `MULTI`, whose replies come with that of `EXEC`. */
  #queued: Command[] | undefined;

  constructor(private readonly redis: RedisClient) {
    this.#guard = new KeyGuard(redis);
  }

  watch(command: SentCommand): void {
    const name = command.name.toLowerCase();
    const queued = this.#queued;
    if (name === "multi") this.#queued ??= [];
    else if (name === "exec" || name === "discard") this.#queued = undefined;
    else if (queued) queued.push(command);
    else if (keyOf(command)) intercept(command, (reply) => this.#check(command, reply));
    if (name !== "exec" || !queued?.some(keyOf)) return;
    intercept(command, async (replies) => {
      if (!Array.isArray(replies) || replies.length !== queued.length) return;
      for (const [at, one] of queued.entries()) {
        try {
          await this.#check(one, replies[at]);
          // A pipeline does this itself.
          if (!one.inTransaction && keyOf(one)) replies[at] = one.transformReply(replies[at]);
        } catch (error) {
          replies[at] = error;
        }
      }
    });
  }

  /** Rejects, or makes the command transform its reply into the right one. */
  async #check(command: Command, reply: unknown): Promise<void> {
    // It may have come through `queue.client`.
    const key = isChecked(command) ? undefined : keyOf(command);
    if (key === undefined) return;
    const name = command.name.toLowerCase();
    if (!isEmpty(reply) && name !== "exists") return void (isOfQueue(key) && warnOnce("old-keys"));
    if (!isLockRead(name, key) && await this.#isInRedis(key)) return warnOnce("old-keys");
    await this.#guard.check([command]);
  }

  #isInRedis({ prefix, name }: QueueKey): Promise<boolean> {
    const queue = `${prefix}:${name}`;
    if (!this.#inRedis.has(queue)) {
      const answer = this.#ask(queue);
      this.#inRedis.set(queue, answer);
      answer.catch(() => this.#inRedis.delete(queue));
    }
    return this.#inRedis.get(queue)!;
  }

  /** On a connection of its own, because the application's may be in a transaction, blocked or closed by now. */
  async #ask(queue: string): Promise<boolean> {
    const { redis } = this;
    const copy = redis.duplicate(...redis.isCluster ? [[]] : [], { lazyConnect: true });
    try {
      await copy.on("error", () => {}).connect();
      return Number(await copy.exists(`${queue}:meta`)) > 0;
    } finally {
      copy.disconnect();
    }
  }
}

/** Holds the reply back until `check` has ended. */
function intercept(command: SentCommand, check: (reply: unknown) => Promise<void>): void {
  const { resolve } = command;
  if (interceptors.has(resolve)) return;
  command.resolve = (reply) =>
    check(reply).then(() => void resolve(reply), (error) => command.reject(error));
  interceptors.add(command.resolve);
}

/** The first of its arguments that is under the name of one of this process's queues. */
function keyOf({ name, args }: Command): QueueKey | undefined {
  for (const arg of args) {
    const key = typeof arg === "string" ? queueKeyOf(arg) : undefined;
    if (key && isOpened(key)) return UNCHECKED.test(name.toLowerCase()) ? undefined : key;
  }
  return undefined;
}

function isEmpty(reply: unknown): boolean {
  if (reply === null) return true;
  if (Array.isArray(reply)) return reply.every(isEmpty);
  if (reply instanceof Uint8Array && reply.length > 4) return false;
  return NOTHING.includes(String(reply));
}
