/**
 * RedisCommands: lets a client of ioredis also take options as objects, such as `set(key, value, { EX: 300 })`, as the
 * clients of recent versions of BullMQ do. Its commands are guarded (key_guard.ts). The application's own client gets no new methods.
 * @module
 */
import type { Unchecked } from "../client/handler_types.ts";
import { GuardedCommands } from "./guarded_commands.ts";
import type { Command } from "./key_guard.ts";
import type { RedisClient } from "./options.ts";

/** Returns the arguments for ioredis, or false if they are in its form already. */
type Translation = (...args: Unchecked[]) => unknown[] | false;

const range: Translation = (key, start, end, options) =>
  isOptions(options) && [key, start, end, ...options.WITHSCORES ? ["WITHSCORES"] : []];

const scanOfKey: Translation = (key, cursor, options) =>
  isOptions(options) && [key, cursor, ...wordsOf(options, "COUNT")];

const TRANSLATIONS: Readonly<Record<string, Translation>> = {
  set: (key, value, options) =>
    isOptions(options) && [key, value, ...wordsOf(options, "PX", "EX").slice(0, 2)],
  zrange: range,
  zrevrange: range,
  scan: (cursor, options) => isOptions(options) && [cursor, ...wordsOf(options, "MATCH", "COUNT")],
  hscan: scanOfKey,
  sscan: scanOfKey,
  xadd: (key, id, fields, options) =>
    isOptions(fields) && [
      key,
      ...options?.MAXLEN == null ? [] : ["MAXLEN", ...lengthOf(options.MAXLEN, options)],
      id,
      ...Object.entries(fields).flat(),
    ],
  xtrim: (key, strategy, length, options) =>
    isOptions(options) && [key, strategy, ...lengthOf(length, options)],
  xread: (streams: { key: string; id: string }[], options = {}) =>
    isOptions(streams[0]) && [
      ...wordsOf(options, "BLOCK", "COUNT"),
      "STREAMS",
      ...streams.map(({ key }) => key),
      ...streams.map(({ id }) => id),
    ],
};

const wrappers = new WeakMap<object, RedisClient>();

/** Other kinds of client, and those that are wrapped already, are returned as they are. */
export function withObjectOptions(redis: RedisClient): RedisClient {
  if (typeof redis.defineCommand !== "function" || redis.runCommand) return redis;
  if (!wrappers.has(redis)) wrappers.set(redis, wrapperOf(redis));
  return wrappers.get(redis);
}

function wrapperOf(redis: RedisClient): RedisClient {
  const commands = new GuardedCommands(redis);
  const batch = (made: RedisClient) =>
    made instanceof Promise ? made : extended(commands.guard(made));
  const own = {
    ...commandsOf((name, args) => commands.call(name, args)),
    sendCommand: (command: Command) => commands.send(command),
    ...(redis.isCluster &&
      { nodes: (role?: string) => redis.nodes(role).map(withObjectOptions) }),
    clientSetName: (name: string) => redis.client("SETNAME", name),
    clientList: () => redis.client("LIST"),
    duplicate: (...args: unknown[]) => withObjectOptions(redis.duplicate(...args)),
    pipeline: (...args: unknown[]) => batch(redis.pipeline(...args)),
    multi: (...args: unknown[]) => batch(redis.multi(...args)),
  };
  const holderOf = (name: string | symbol) => Object.hasOwn(own, name) ? own : redis;
  return new Proxy(redis, {
    get(_, name, wrapper) {
      const holder = holderOf(name);
      const value = holder[name];
      if (typeof value !== "function" || name === "constructor" || holder === own) return value;
      const isCommand = typeof name === "string" && commands.has(name);
      if (!isCommand && Object.hasOwn(redis, name)) return value;
      // A method that is called on the wrapper couldn't reach the private fields of the client's class.
      return new Proxy(value, {
        apply(method, self, args) {
          if (isCommand && self === wrapper && method === redis[name]) {
            return commands.call(name, args);
          }
          const result: Unchecked = Reflect.apply(method, self === wrapper ? redis : self, args);
          // A stream of `SCAN` sends its commands later.
          if (result?.opt?.redis === redis) result.opt.redis = wrapper;
          return result === redis ? wrapper : result;
        },
      });
    },
    set: (_, name, value) => Reflect.set(holderOf(name), name, value),
  });
}

/** A pipeline is new, so it can be changed. */
function extended(pipeline: RedisClient): RedisClient {
  const originals = new Map(Object.keys(TRANSLATIONS).map((name) => [name, pipeline[name]]));
  const call = (name: string, args: unknown[]) =>
    (originals.get(name) ?? pipeline[name]).apply(pipeline, args);
  return Object.assign(pipeline, commandsOf(call));
}

function commandsOf(call: (name: string, args: unknown[]) => unknown): object {
  const translated = Object.entries(TRANSLATIONS).map(([name, translate]) => [
    name,
    (...args: unknown[]) => call(name, translate(...args) || args),
  ]);
  return { ...Object.fromEntries(translated), runCommand: call };
}

/** ioredis itself takes arrays and buffers. */
function isOptions(value: unknown): boolean {
  return Object.prototype.toString.call(value) === "[object Object]";
}

function wordsOf(options: Record<string, unknown>, ...names: string[]): unknown[] {
  return names.flatMap((name) => options[name] == null ? [] : [name, options[name]]);
}

function lengthOf(length: unknown, { approximate }: { approximate?: boolean }): unknown[] {
  return approximate === false ? [length] : ["~", length];
}
