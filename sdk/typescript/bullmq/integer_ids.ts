/**
 * IntegerIds: with `ORRERY_BULLMQ_IDS=integer`, generates ids that are safe integers, for programs that read them as numbers.
 *
 * Intuition: a node has no counter, but it gives a job's id to only one submitter. So a process reserves a millisecond of
 * the node's clock with a job that does nothing, and then owns the thousand ids that begin with that time. The reservation
 * is deleted when no node's clock shows that time any more.
 *
 * Invariant: bullmq.I1. No two jobs of a queue get the same id, even if the first is gone or a process's clock is wrong.
 * @module
 */
import { randomInt, randomUUID } from "node:crypto";
import { readVariable } from "../../../runtime/environment_driver.ts";
import { idOf } from "../foreign.ts";
import type { Link } from "./link.ts";
import { storedIdOf } from "./names.ts";
import { unless } from "./unless.ts";

const VARIABLE = "ORRERY_BULLMQ_IDS";
/** With so many for each millisecond, ids are safe integers until the year 2255. */
const BLOCK_IDS = 1_000;
const RETENTION = { completed: "1d", failed: "1d" } as const;
const CLOCKS_APART_MS_MAX = 3_600_000;
/** Each try doubles the range of times from which a process picks, up to about a minute. */
const TRIES_MAX = 17;

/** By client and queue, because some programs make a `Queue` for each job. */
const supplies = new Map<unknown, Map<string, IntegerIds>>();

/** Undefined if the option is off. Throws if it has an unknown value. */
export function integerIdsOf({ sharedPatientClient: client, queue }: Link): IntegerIds | undefined {
  const value = readVariable(VARIABLE);
  if (value === "") return undefined;
  if (value !== "integer") {
    throw new Error(`${VARIABLE} is ${JSON.stringify(value)}: set it to "integer", or remove it`);
  }
  const byQueue = supplies.get(client) ?? new Map<string, IntegerIds>();
  supplies.set(client, byQueue.set(queue, byQueue.get(queue) ?? new IntegerIds()));
  return byQueue.get(queue);
}

export class IntegerIds {
  /** The reserved times that have ids left, and how many ids of the first are used. */
  readonly #blocksMs: number[] = [];
  #used = 0;
  #latestMs = 0;
  #nodeAheadMs = 0;
  #reserving: Promise<void> | undefined;

  /** One id for each job that has no `jobId`. Calls resolve in their order, so that no job overtakes another. */
  async take(
    link: Link,
    jobs: readonly { readonly opts: { readonly jobId?: string | undefined } }[],
  ): Promise<(string | undefined)[]> {
    const count = jobs.filter(({ opts }) => !opts.jobId).length;
    while (
      this.#reserving !== undefined || this.#blocksMs.length * BLOCK_IDS - this.#used < count
    ) {
      const reserving = this.#reserving ??= this.#reserve(link);
      try {
        await reserving;
      } finally {
        if (this.#reserving === reserving) this.#reserving = undefined;
      }
    }
    return jobs.map(({ opts }) => opts.jobId ? undefined : this.#next());
  }

  #next(): string {
    const id = this.#blocksMs[0]! * BLOCK_IDS + this.#used;
    this.#used = (this.#used + 1) % BLOCK_IDS;
    if (this.#used === 0) this.#blocksMs.shift();
    return String(id);
  }

  async #reserve({ patientClient: client, queue: own }: Link): Promise<void> {
    const queue = idOf(`${own}.bullmq-ids`);
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const atMs = Math.max(Date.now() + this.#nodeAheadMs, this.#latestMs + 1) +
        randomInt(2 ** tries);
      const options = { id: storedIdOf(queue, String(atMs)), queue, retention: RETENTION };
      // After a lost answer, the client tells its own job from another's by the payload.
      const reservation = await unless(409, client.submit("noop", randomUUID(), options));
      if (reservation === undefined) continue;
      const nodeMs = Date.parse((await reservation.get()).createdAt);
      this.#nodeAheadMs = nodeMs - Date.now();
      // The reservation of a distant time doesn't last long enough to protect it. (bullmq.I1)
      if (Math.abs(nodeMs - atMs) > CLOCKS_APART_MS_MAX) continue;
      this.#latestMs = atMs;
      this.#blocksMs.push(atMs);
      return;
    }
    throw new Error(
      `no job was added to ${own}, because no ids could be reserved: check the nodes' clocks`,
    );
  }
}
