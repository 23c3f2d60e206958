/**
 * GuardedCommands: passes the commands of an ioredis client through a {@link KeyGuard}. While one waits for the node,
 * later ones wait behind it, so Redis gets them in their order.
 * @module
 */
import { type Command, KeyGuard } from "./key_guard.ts";
import type { RedisClient } from "./options.ts";

type Callback = (error: unknown, result?: unknown) => void;
type Scripts = Readonly<Record<string, { readonly sha: string; readonly lua: string }>>;

export class GuardedCommands {
  readonly #guard: KeyGuard;
  readonly #builtIn: ReadonlySet<string>;
  /** Resolves when the latest command that had to wait has been sent. */
  #last: Promise<void> | undefined;

  constructor(private readonly redis: RedisClient) {
    const sourceOf = (sha: string) =>
      Object.values(this.#scripts).find((one) => one.sha === sha)?.lua;
    this.#guard = new KeyGuard(redis, sourceOf);
    this.#builtIn = new Set(["call", ...redis.getBuiltinCommands?.() ?? []]);
  }

  get #scripts(): Scripts {
    return this.redis.scriptsSet ?? {};
  }

  /** Tells whether the client's method of this name sends a command. */
  has(method: string): boolean {
    const name = method.replace(/Buffer$/, "");
    return this.#builtIn.has(name) || Object.hasOwn(this.#scripts, name);
  }

  call(method: string, args: unknown[]): unknown {
    const command = this.#commandToCheck(method, args);
    const check = command && this.#guard.check([command]);
    const answer = check
      ? this.#sendAfter(check, command)
      : this.#inTurn(undefined, () => this.redis[method](...args));
    return heardBy(args.at(-1), answer);
  }

  send(command: Command): unknown {
    return this.#sendAfter(this.#guard.check([command]), command);
  }

  /** Changes a new pipeline, so that it sends nothing if one of its commands is refused. */
  guard(pipeline: RedisClient): RedisClient {
    const { exec } = pipeline;
    let hasBegun = false;
    pipeline.exec = (callback?: Callback) => {
      // ioredis calls it again for retries, and it may end a transaction within the pipeline.
      const isInner =
        pipeline._transactions > Number(exec !== Object.getPrototypeOf(pipeline).exec);
      if (hasBegun || isInner) return exec.call(pipeline, callback);
      hasBegun = true;
      const results = this.#inTurn(
        this.#guard.check(pipeline._queue ?? []),
        () => exec.call(pipeline, callback),
        (error) => (callback?.(error), Promise.reject(error)),
      );
      return heardBy(callback, results);
    };
    return pipeline;
  }

  /** A pipeline makes the command, which knows its keys, without sending it. */
  #commandToCheck(method: string, args: unknown[]): Command | undefined {
    const isScript = Object.hasOwn(this.#scripts, method.replace(/Buffer$/, ""));
    if (!isScript && !KeyGuard.mayConcern(method, args)) return undefined;
    let command: Command | undefined;
    const sendCommand = (made: Command) => command = made;
    Object.assign(this.redis.pipeline(), { sendCommand })[method](...args);
    return command;
  }

  #sendAfter(check: Promise<unknown> | undefined, command: Command): unknown {
    return this.#inTurn(
      check,
      () => this.redis.sendCommand(command),
      (error) => (command.reject(error), command.promise),
    );
  }

  #inTurn(
    check: Promise<unknown> | undefined,
    send: () => unknown,
    refuse: (error: unknown) => unknown = (error) => Promise.reject(error),
  ): unknown {
    if (check === undefined && this.#last === undefined) return send();
    // In a list, so that the next command doesn't wait for this one's reply.
    const sent = Promise.allSettled([check, this.#last]).then(([checked]) => [
      checked.status === "fulfilled" ? send() : refuse(checked.reason),
    ]);
    const forget = () => void (this.#last === end && (this.#last = undefined));
    const end: Promise<void> = this.#last = sent.then(forget, forget);
    return sent.then(([reply]) => reply);
  }
}

/** A caller that gives a callback ignores the promise, whose rejection must then not end the process. */
function heardBy(callback: unknown, answer: unknown): unknown {
  if (typeof callback === "function" && answer instanceof Promise) answer.catch(() => {});
  return answer;
}
