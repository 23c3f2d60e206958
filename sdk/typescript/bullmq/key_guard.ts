/**
 * KeyGuard: Redis has no jobs, so its answer about BullMQ's keys would be wrong. `EXISTS` of a job and a few other reads
 * (key_answers.ts) are answered from the node, and every other command on these keys is refused before it is sent.
 *
 * Intuition: a key under a queue's name may also be the application's. It is a job's if the node has that job.
 * @module
 */
import { Buffer } from "node:buffer";
import { reachOfJob } from "./call_order.ts";
import { NotSupportedError } from "./differences.ts";
import { answerTo } from "./key_answers.ts";
import {
  isOfQueue,
  JOB_PARTS,
  KEY_NAMES,
  openedQueues,
  ownerIdOf,
  type QueueKey,
  queueKeyOf,
  type QueueName,
  regExpOf,
} from "./keys.ts";
import { Link } from "./link.ts";
import { mapSome } from "./map_some.ts";
import { PREFIX_DEFAULT, shownIdOf } from "./names.ts";
import { nextRun } from "./next_runs.ts";
import type { RedisOptions } from "./options.ts";

const SCRIPTS = /^(eval|evalsha|fcall)(_ro)?$/;
/** A job's key is a hash, so with these the key is the application's, as that of a lock or a counter is. */
const OF_STRINGS = /^(m?get|m?set|p?setex|setnx|getset|getdel|getex|incr|decr|incrby|decrby)$/;
const KEY_BYTES_MAX = 4_096;

/** What is used of a command of ioredis. */
export interface Command {
  readonly name: string;
  readonly args: unknown[];
  readonly inTransaction: boolean;
  readonly promise: Promise<unknown>;
  getKeys(): unknown[];
  reject(error: unknown): void;
  transformReply(reply: unknown): unknown;
}

const checked = new WeakSet<Command>();

export function isChecked(command: Command): boolean {
  return checked.has(command);
}

export class KeyGuard {
  readonly #links = new Map<string, Link>();

  /** `sourceOf`: the Lua of a script that the client has defined, by its digest. */
  constructor(
    private readonly connection: RedisOptions | undefined,
    private readonly sourceOf: (sha: string) => string | undefined = () => undefined,
  ) {}

  /** False if no command of this name with these arguments needs a check. */
  static mayConcern(name: string, args: readonly unknown[]): boolean {
    if (/^(call|keys|scan|eval)/.test(name)) return true;
    return args.flat().some((arg) => queueKeyOf(textOf(arg)) !== undefined);
  }

  /**
   * Rejects if one of them is refused, and makes the others reply with what the node knows. Undefined if they can be sent as
   * they are.
   */
  check(commands: readonly Command[]): Promise<unknown> | undefined {
    const checks = commands.flatMap((command) => this.#checksOf(command));
    if (checks.length > 0) commands.forEach((command) => checked.add(command));
    return checks.length === 0 ? undefined : mapSome(checks, (check) => check());
  }

  /** Tells whether the node has the job of this key. */
  async hasJob(key: QueueKey, id: string = key.rest): Promise<boolean> {
    const link = this.#linkOf(key);
    await link.order.settled(reachOfJob(id));
    return (await link.find(id) ?? await nextRun(link, id)) !== undefined;
  }

  #checksOf(command: Command): (() => Promise<void>)[] {
    const name = command.name.toLowerCase();
    if (name === "keys" || name === "scan") return this.#checksOfPattern(name, command.args);
    const words = SCRIPTS.test(name) ? this.#wordsOfScript(command.args) : keysOf(name, command);
    return words.map(textOf).flatMap((text, at) => {
      const key = queueKeyOf(text);
      if (key === undefined) return [];
      const refuse = () => Promise.reject(refusal(name, text));
      const answer = answerTo(name, key, command.args.slice(1).map(textOf));
      if (answer) {
        return [async () => {
          const reply = await answer(this.#linkOf(key));
          if (reply !== undefined) correct(command, 0, (_, transform) => transform(reply));
        }];
      }
      if (isOfQueue(key)) return [refuse];
      const ownerId = ownerIdOf(key);
      if (ownerId === undefined && OF_STRINGS.test(name)) return [];
      return [async () => {
        if (ownerId !== undefined && await this.hasJob(key, ownerId)) return await refuse();
        if (!await this.hasJob(key)) return;
        return name === "exists" ? countAsExisting(command, at) : await refuse();
      }];
    });
  }

  /** Scripts also take keys from their other arguments and from their text. */
  #wordsOfScript([script, ...args]: readonly unknown[]): unknown[] {
    const source = this.sourceOf(String(script)) ?? String(script);
    return [...args, ...Array.from(source.matchAll(/(["'])(.*?)\1/g), ([, , text]) => text)];
  }

  #checksOfPattern(name: string, args: readonly unknown[]): (() => Promise<void>)[] {
    const words = args.map(textOf);
    const at = name === "keys" ? 0 : words.findIndex((word) => /^match$/i.test(word)) + 1 || -1;
    const pattern = words[at] ?? "*";
    const matcher = regExpOf(pattern);
    const matches = ({ prefix, name }: QueueName, rest: string) =>
      matcher.test(`${prefix}:${name}:${rest}`);
    const start = /^[^*?[]*/.exec(pattern)![0].replace(/\\(.)/gs, "$1");
    const named = queueKeyOf(start);
    const queues = named ? [named] : [...openedQueues(), { prefix: PREFIX_DEFAULT, name: "queue" }];
    const refuse = () => Promise.reject(refusal(name, pattern));
    const isOfQueues = queues.some((queue) => KEY_NAMES.some((rest) => matches(queue, rest)));
    if (isOfQueues || named?.rest && isOfQueue(named)) return [refuse];
    if (name === "scan" && words[0] !== "0") return [];
    // Only its jobs tell whether a pattern that names a queue or its prefix means them.
    const isMeant = ({ prefix, name }: QueueName) =>
      start === "" ? pattern.includes(`${name}:`) : `${prefix}:${name}:`.startsWith(start);
    return (named ? [named] : openedQueues().filter(isMeant)).map((queue) => async () => {
      const link = this.#linkOf(queue);
      await link.order.settled();
      for await (const jobs of link.pages({})) {
        const rests = jobs.map(({ id }) => shownIdOf(link.queue, id))
          .flatMap((id) => [id, ...JOB_PARTS.map((part) => `${id}:${part}`)]);
        if (rests.some((rest) => matches(queue, rest))) return await refuse();
      }
    });
  }

  #linkOf({ prefix, name }: QueueName): Link {
    const [id, { connection }] = [`${prefix}:${name}`, this];
    if (!this.#links.has(id)) this.#links.set(id, new Link(name, { connection, prefix }));
    return this.#links.get(id)!;
  }
}

/** The keys of `EXISTS` keep their places among the arguments. */
function keysOf(name: string, command: Command): unknown[] {
  if (name === "exists") return command.args;
  const keys = command.getKeys();
  // Earlier versions of ioredis know no keys of a command in capitals.
  return keys.length > 0 || name === command.name ? keys : command.args.slice(0, 1);
}

function countAsExisting(command: Command, at: number): void {
  correct(command, at, (raw, transform) => {
    const count = transform(raw);
    return typeof count === "number" ? count + 1 : String(Number(String(count)) + 1);
  });
}

/** Redis is asked for a key that it lacks, in case it still has the real one from before an import. */
function correct(
  command: Command,
  at: number,
  replyTo: (raw: unknown, transform: (raw: unknown) => unknown) => unknown,
): void {
  const key = textOf(command.args[at]);
  const transform = command.transformReply.bind(command);
  command.args[at] = `${key}\0`;
  command.transformReply = (raw) => {
    if (String(raw) !== "QUEUED") return replyTo(raw, transform);
    // Only a pipeline passes the replies of `EXEC` to their commands.
    if (!command.inTransaction) throw refusal(command.name, key);
    return transform(raw);
  };
}

function refusal(command: string, key: string): Error {
  return new NotSupportedError("keys", `\`${command}\` of ${key}, because Redis has no jobs`);
}

function textOf(arg: unknown): string {
  if (Buffer.isBuffer(arg)) return arg.length <= KEY_BYTES_MAX ? arg.toString() : "";
  return typeof arg === "string" || typeof arg === "number" ? String(arg) : "";
}
