/**
 * Databases: each Redis database has its own queues. Those of the main one have their plain names.
 *
 * Intuition: 0.10.0 gave the plain name to a queue of any database, and so does an import. Nothing tells whose jobs are
 * stored there. So while the application hasn't named the main database, no other is used beside such jobs.
 * @module
 */
import { readVariable } from "../../../runtime/environment_driver.ts";
import type { AnyHandlers, Client } from "../client.ts";
import { idOf } from "../foreign.ts";
import { NotSupportedError } from "./differences.ts";
import type { RedisOptions } from "./options.ts";

const VARIABLE = "ORRERY_BULLMQ_MAIN_DB";

export interface Database {
  readonly number: number;
  readonly isMain: boolean;
  /** Queues with plain names may have its jobs. */
  readonly isInDoubt: boolean;
}

/** A connection may be a client, which has its `options`. A node's address without `db` means the main database. */
export function databaseOf(connection: RedisOptions | undefined): Database {
  const text = readVariable(VARIABLE);
  if (!/^\d*$/.test(text)) {
    throw new Error(
      `${VARIABLE} is ${
        JSON.stringify(text)
      }: set it to the number of a Redis database, or remove it`,
    );
  }
  const main = Number(text);
  const options: RedisOptions = connection?.["options"] ?? connection ?? {};
  const { url = "", database, db = database } = options;
  const [, inPath, inQuery] = /^rediss?:\/\/[^/]*\/(\d+)|[?&]db=(\d+)/i.exec(url) ?? [];
  const number = Number(inPath ?? inQuery ?? db ?? (/^https?:/i.test(url) ? main : 0)) || 0;
  return { number, isMain: number === main, isInDoubt: text === "" && number !== 0 };
}

export function queueIn({ isMain, number }: Database, plainName: string): string {
  return isMain ? plainName : idOf(`${plainName}.db${number}`);
}

/** Throws if the queue with the plain name has jobs, schedules or limits. */
export async function checkUnused(
  client: Client<AnyHandlers>,
  queue: string,
  { number }: Database,
): Promise<void> {
  const [{ jobs }, { schedules }, { paused, concurrency, rate }] = await Promise.all([
    client.jobs({ queue, limit: 1 }),
    client.schedules.list({ queue, limit: 1 }),
    client.queues.get(queue),
  ]);
  const hasLimits = paused || concurrency !== null || rate !== null;
  if (jobs.length + schedules.length === 0 && !hasLimits) return;
  throw new NotSupportedError(
    "database",
    `the Redis database ${number} while the queue ${queue} has jobs, schedulers or limits ` +
      `that may belong to it (${VARIABLE}=${number}) or to database 0 (${VARIABLE}=0)`,
  );
}
