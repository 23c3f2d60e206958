/**
 * Calls: how the driver calls Redis: one script, or one command, at a time.
 *
 * Invariants: redis.RS1. Nothing waits for an unreachable Redis: a call that cannot be sent is `unavailable` at once,
 * one without an answer within `REDIS_CALL_MS` is `timeout` if it may have written; beyond `REDIS_CALLS_MAX` calls
 * under way more are `overloaded`.
 * redis.RS2. No message holds a password.
 * redis.RS5. While a group's slot moves from one primary of a Redis Cluster to another, no script runs on the part of
 * the group that either has.
 * @module
 */
import { Buffer } from "node:buffer";
import { Fault } from "../../../fault.ts";
import { REDIS_CALLS_MAX } from "../../../limits.ts";
import type { RedisClient } from "./connection.ts";
import { faultOf } from "./faults.ts";
import type { ReplicatedCommits } from "./replicated_commits.ts";
import type { ScriptName } from "../scripts.ts";

/** An argument of a script. */
export type ScriptArgument = string | number | Uint8Array;
type Script = (...args: ScriptArgument[]) => Promise<unknown>;

/** Operations that may have been applied although no answer came. */
const WRITES: ReadonlySet<string> = new Set([
  ...["apply", "sweep", "renew", "acquire", "release", "leave"],
]);

/**
 * A second key of every script, behind the group's prefix, that never exists. A primary that receives a slot runs a
 * script with one absent key, as if the group were new; with several absent keys it answers that they may still be
 * moving (redis.RS5).
 */
const ABSENT = "absent";

/** One per store. */
export class RedisCalls {
  readonly #redis: RedisClient;
  readonly #replicated: ReplicatedCommits | null;
  #closed = false;
  /** Calls under way. */
  #calls = 0;
  /** How often a server was connected: after each time it may be another one, or have lost data. */
  connections = 0;
  /** Why the last attempt to connect failed; undefined: it did not. */
  refusal: Error | undefined;

  /** `replicated`: null if commits wait for no replica. */
  constructor(redis: RedisClient, replicated: ReplicatedCommits | null) {
    this.#redis = redis;
    for (const event of ["ready", "+node"]) redis.on(event, () => this.connections++);
    for (const client of replicated === null ? [redis] : [redis, replicated.redis]) {
      // The server's reason for refusing the connection; a failed command only says that there is none.
      client.on("error", (error: Error & { lastNodeError?: Error }) => {
        this.refusal = error.lastNodeError ?? error;
      });
      client.on("ready", () => this.refusal = undefined);
    }
    this.#replicated = replicated;
  }

  get waitsForReplicas(): boolean {
    return this.#replicated !== null;
  }

  /** Whether there is a replica to wait for at present. */
  get isWaiting(): boolean {
    return this.#replicated?.isWaiting ?? false;
  }

  /** `connections`, with those of the client for commits. */
  get allConnections(): number {
    return this.connections + (this.#replicated?.connections ?? 0);
  }

  /** Runs a script on the group at `prefix`; its answer is raw: numbers, bytes, and arrays of them. */
  script(
    op: string,
    { name, prefix }: { readonly name: ScriptName; readonly prefix: string },
    args: readonly ScriptArgument[],
  ): Promise<unknown> {
    const method = `${name}Buffer` as const;
    const run = (this.#redis as unknown as Record<typeof method, Script>)[method];
    const keys = [prefix, prefix + ABSENT] as const;
    const ask = (redis: RedisClient) => run.call(redis, ...keys, ...args.map(sendable));
    const replicated = this.#replicated;
    return this.command(
      op,
      replicated?.confirms(op) ? () => replicated.commit(op, keys, ask) : ask,
    );
  }

  /** Sends a command; rejects with a `Fault` (`store.<op>`). */
  async command<Answer>(op: string, ask: (redis: RedisClient) => Promise<Answer>): Promise<Answer> {
    if (this.#closed) {
      throw new Fault(`store.${op}`, "unavailable", { message: "the store was closed" });
    }
    if (this.#calls >= REDIS_CALLS_MAX) {
      const message = `${this.#calls} calls are waiting for Redis`;
      throw new Fault(`store.${op}`, "overloaded", { message });
    }
    this.#calls++;
    try {
      return await ask(this.#redis);
    } catch (error) {
      throw faultOf(`store.${op}`, error, { writes: WRITES.has(op), refusal: this.refusal });
    } finally {
      this.#calls--;
    }
  }

  close(): void {
    this.#closed = true;
    this.#redis.disconnect();
    this.#replicated?.close();
  }
}

/** The client sends a Buffer as bytes; it would write any other array as text. */
function sendable(argument: ScriptArgument): ScriptArgument {
  if (!(argument instanceof Uint8Array) || Buffer.isBuffer(argument)) return argument;
  return Buffer.from(argument.buffer, argument.byteOffset, argument.byteLength);
}
