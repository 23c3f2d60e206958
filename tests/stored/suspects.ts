/**
 * Suspects: jobs whose workers have died one to five times, and the check that a restored store still keeps them apart.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";

/** Jobs of one handler that were lost together. */
interface Group {
  readonly name: string;
  readonly losses: number;
  readonly jobs: number;
  /** How many of them a worker may get at once. */
  readonly togetherMax: number;
}

const ALONE: Group = { name: "lost-4", losses: 4, jobs: 2, togetherMax: 1 };
const GROUPS: readonly Group[] = [
  { name: "lost-1", losses: 1, jobs: 2, togetherMax: Infinity },
  { name: "lost-2", losses: 2, jobs: 17, togetherMax: 16 },
  { name: "lost-3", losses: 3, jobs: 5, togetherMax: 4 },
  ALONE,
];
/** The id and handler of a job that was lost with {@link ALONE}, and then once by itself. The next loss fails it. */
const KILLER = "killer";
const LEASE_MS = { dying: 1_000, lasting: 3_600_000 } as const;

/** One job of each level. */
export const SUSPECT_PATHS: readonly string[] = [...GROUPS.map(({ name }) => `${name}-0`), KILLER]
  .map((id) => `/job/${id}`);

interface Attempt {
  readonly token: string;
  readonly jobId: string;
}

/** A worker that sends no heartbeats. */
class SilentWorker {
  readonly #client: Client;
  readonly #worker: object;
  #polls = 0;

  constructor(client: Client, { names, leaseMs }: { names: readonly string[]; leaseMs: number }) {
    this.#client = client;
    this.#worker = { id: crypto.randomUUID(), handlers: names.map((name) => ({ name })), leaseMs };
  }

  /** The attempts of the first answer that has any. Its polls don't wait, so a loss can count against a job. */
  take(): Promise<Attempt[]> {
    return eventually(async () => {
      const answer = await this.#send({ poll: { number: ++this.#polls, free: 100 } });
      const attempts = answer["attempts"] as Attempt[];
      return attempts.length > 0 ? attempts : undefined;
    }, { what: `a job for ${JSON.stringify(this.#worker)}` });
  }

  async complete(attempts: readonly Attempt[]): Promise<void> {
    const reports = attempts.map(({ token }) => ({ token, kind: "completed" }));
    await eventually(async () => {
      const verdicts = (await this.#send({ reports }))["verdicts"] as { verdict: string }[];
      return verdicts.every(({ verdict }) => verdict !== "retry") || undefined;
    }, { what: "the ends to be stored" });
  }

  #send(request: object): Promise<Readonly<Record<string, unknown>>> {
    return ask(this.#client, "POST /work", { worker: this.#worker, ...request });
  }
}

function jobsOf({ name, jobs }: Group): { id: string; name: string }[] {
  return Array.from({ length: jobs }, (_, at) => ({ id: `${name}-${at}`, name }));
}

/** One worker takes all these jobs, and dies. */
async function lose(client: Client, jobs: readonly { id: string; name: string }[]): Promise<void> {
  const names = [...new Set(jobs.map(({ name }) => name))];
  const worker = new SilentWorker(client, { names, leaseMs: LEASE_MS.dying });
  const taken: string[] = [];
  while (taken.length < jobs.length) taken.push(...(await worker.take()).map(({ jobId }) => jobId));
  assert.deepEqual(taken.sort(), jobs.map(({ id }) => id).sort());
  for (const id of taken) {
    await client.until(id, ({ state }) => state !== "running", { what: "is lost" });
  }
}

/** Leaves them all pending. */
export async function makeSuspects(client: Client): Promise<void> {
  const killer = { id: KILLER, name: KILLER };
  for (const group of GROUPS) {
    const jobs = [...jobsOf(group), ...group === ALONE ? [killer] : []];
    for (const job of jobs) await client.submit({ ...job, queue: "suspects" });
    for (let loss = 0; loss < group.losses; loss++) await lose(client, jobs);
  }
  await lose(client, [killer]);
}

/** Each is repeated in a group of its level's size, and only the one that goes on killing fails. */
export async function assertSuspectsGoOn(client: Client): Promise<void> {
  for (const group of GROUPS) {
    const { name, losses, togetherMax } = group;
    const worker = new SilentWorker(client, { names: [name], leaseMs: LEASE_MS.lasting });
    for (let left = group.jobs; left > 0;) {
      const attempts = await worker.take();
      assert.ok(attempts.length <= togetherMax, `a worker got ${attempts.length} jobs of ${name}`);
      await worker.complete(attempts);
      left -= attempts.length;
    }
    for (const { id, attempt, attempts } of await client.complete(jobsOf(group))) {
      const outcomes = attempts.map(({ outcome }) => outcome);
      assert.deepEqual([attempt, outcomes], [1, [...Array(losses).fill("lost"), "ok"]], id);
    }
  }
  await lose(client, [{ id: KILLER, name: KILLER }]);
  const { state, error } = await client.job(KILLER);
  assert.deepEqual([state, error?.name], ["failed", "AttemptLost"]);
}
