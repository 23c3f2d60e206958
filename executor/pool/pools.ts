/**
 * Pools: one pool for each project whose packages handlers import, because a process can only use the packages of one
 * project.
 *
 * Most nodes have one pool. Further ones have processes only while some handler needs them.
 * @module
 */
import type { OrderedStopReason } from "../../actors/job/attempt/attempt.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { PlacedOrder } from "./events.ts";
import { Pool, type PoolParts } from "./pool.ts";
import { NO_PROJECT, type Project, projectKey } from "../project/project.ts";
import type { Profile } from "./protocol.ts";

/** Runs attempts of module handlers, each in the pool of its project. */
export class Pools {
  readonly #parts: Omit<PoolParts, "project">;
  /** By the keys of their projects. */
  readonly #pools = new Map<string, Pool>();
  readonly #byHandler = new WeakMap<PlacedHandler, Pool>();
  #closed = false;

  constructor(parts: Omit<PoolParts, "project">) {
    this.#parts = parts;
  }

  /** Attempts accepted and not ended. */
  get load(): number {
    let load = 0;
    for (const pool of this.#pools.values()) load += pool.load;
    return load;
  }

  /** The pool that runs `handler`. */
  of(handler: PlacedHandler): Pool {
    let pool = this.#byHandler.get(handler);
    if (pool === undefined) {
      this.#byHandler.set(handler, pool = this.#poolOf(handler.profile.code.project));
    }
    return pool;
  }

  /** Runs due attempts, each in the pool of its handler. */
  run(orders: readonly PlacedOrder[]): void {
    for (const [pool, own] of Map.groupBy(orders, ({ handler }) => this.of(handler))) pool.run(own);
  }

  /** Gives up the job's claim of a sandbox, in whichever pool it is. */
  release(jobId: string): void {
    for (const pool of this.#pools.values()) pool.release(jobId);
  }

  /** Stops an attempt; unknown tokens are ignored. */
  abort(token: string, reason: OrderedStopReason): void {
    for (const pool of this.#pools.values()) pool.abort(token, reason);
  }

  /** Starts `profiles` beside the running ones, with `fresh` all of them in new processes; resolves when they are ready. */
  async prepare(
    profiles: readonly Profile[],
    options: { readonly fresh: boolean },
  ): Promise<void> {
    for (const { code } of profiles) this.#poolOf(code.project);
    await Promise.all(
      Array.from(this.#pools, ([key, pool]) => pool.prepare(ofProject(profiles, key), options)),
    );
  }

  /** Ends all profiles except `profiles`. */
  retain(profiles: readonly Profile[]): void {
    for (const [key, pool] of this.#pools) pool.retain(ofProject(profiles, key));
  }

  /** Ends all attempts and hosts. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all(Array.from(this.#pools.values(), (pool) => pool.close()));
  }

  #poolOf(project: Project = NO_PROJECT): Pool {
    const key = projectKey(project);
    const known = this.#pools.get(key);
    if (known) return known;
    const pool = new Pool({ ...this.#parts, project });
    this.#pools.set(key, pool);
    if (this.#closed) void pool.close(); // A slow file was read after the end.
    return pool;
  }
}

function ofProject(profiles: readonly Profile[], key: string): Profile[] {
  return profiles.filter(({ code }) => projectKey(code.project) === key);
}
