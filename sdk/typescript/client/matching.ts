/**
 * Matching: counts the jobs of a filter, and applies commands to them.
 * @module
 */
import { checkMethods, VALUE } from "../../../runtime/arguments.ts";
import { type ActionCounts, merged, NO_COUNTS, sumOf } from "./action_counts.ts";
import { segment, withQuery } from "./address.ts";
import type { JobActionAnswer, JobMatches, WaitCount } from "./api_types.ts";
import { RefusedError, UnsendableError } from "./failures.ts";
import type { Requester } from "./requester.ts";
import type { JobFilter, QueryOf } from "./requests.ts";

/** What can be done with many jobs. */
export type JobCommand = "retry" | "run" | "cancel" | "purge" | "dismiss" | "restore";

/** The fields that counts don't send. The compiler asks for each one that commands take and `GET /jobs/matches` doesn't. */
const ONLY_OF_COMMANDS: Readonly<
  Record<Exclude<keyof JobFilter, keyof QueryOf<"countMatchingJobs">>, true>
> = {
  all: true,
  // It is the size of one request's batch, and `apply` goes on to the last batch.
  limit: true,
  dryRun: true,
  fromStart: true,
  acceptChange: true,
  resumeFlow: true,
  fromStep: true,
  fromTurn: true,
  rerunId: true,
  onlyItems: true,
  onlyFailed: true,
  keepTime: true,
  spread: true,
  descendants: true,
  stepBefore: true,
  stepAfter: true,
};

/** Of those, the fields that select jobs. Only a retry can apply them. */
const RETRY_FILTERS = ["fromStep", "stepBefore", "stepAfter", "resumeFlow"] as const;

/** The ids of one count's URL. Even of the longest ids, so many fit the 8 KiB that proxies commonly allow. */
const IDS_PER_URL = 12;

/** The queries of `GET /jobs/matches` whose counts add up to the jobs of `filter`. */
function* countQueries({ ids, ...filter }: JobFilter): Generator<Record<string, unknown>> {
  const query = Object.fromEntries(
    Object.entries(filter).filter(([name]) => !Object.hasOwn(ONLY_OF_COMMANDS, name)),
  );
  if (ids == null) return yield query;
  const distinct = [...new Set([ids].flat())];
  for (let at = 0; at < distinct.length; at += IDS_PER_URL) {
    yield { ...query, ids: distinct.slice(at, at + IDS_PER_URL) };
  }
}

/** Deletes one job with the options of a bulk purge. Rejects with a `RefusedError` if it stays, or doesn't exist. */
export async function purgeWithOptions(
  requester: Requester,
  id: string,
  { signal, ...options }: Pick<JobFilter, "descendants"> & {
    readonly signal: AbortSignal | undefined;
  },
): Promise<ActionCounts> {
  let counts = NO_COUNTS;
  signal?.throwIfAborted();
  const job = new MatchingJobs(requester, { ids: [id], ...options });
  for await (counts of job.progress("purge")) {
    if (counts.done > 0) return counts;
    signal?.throwIfAborted();
  }
  const reasons = counts.refusals?.map(({ example, reason }) =>
    example ? `${example.id}: ${example.reason}` : reason
  );
  const [kind, status, title, detail] = reasons
    ? ["conflict", 409, "The job was not deleted", reasons.join("; ")]
    : ["not-found", 404, "Not found", `there is no job ${id}`];
  throw new RefusedError({ type: `urn:orrery:problem:${kind}`, status, title, detail });
}

/** The jobs of a filter, however many requests they take. Each call rejects as `Requester.send` does. */
export class MatchingJobs {
  readonly #requester: Requester;
  readonly #filter: JobFilter;

  constructor(requester: Requester, filter: JobFilter) {
    this.#requester = requester;
    this.#filter = filter;
  }

  /** How many there are: the jobs that {@link apply} selects, including those that would refuse its command. */
  async count(): Promise<number> {
    if (this.#retryFilters().length > 0) return await this.#countByDryRun();
    let sum = 0;
    for await (const { total } of this.#matches()) sum += total;
    return sum;
  }

  /** How many of them wait for each kind of thing and for each name, largest first. */
  async waits(): Promise<WaitCount[]> {
    const counts: WaitCount[] = [];
    for await (const { waits = [] } of this.#matches("waitingFor")) counts.push(...waits);
    return merged([], counts, ({ waitingFor }) => waitingFor);
  }

  /** How many of them each concurrency key has in each queue. */
  async tenants(): Promise<{ queue: string; concurrencyKey: string; count: number }[]> {
    const counts = [];
    for await (const { keys = [] } of this.#matches("concurrencyKey")) {
      for (const { states, ...key } of keys) {
        counts.push({ ...key, count: Object.values(states).reduce((sum, one) => sum + one) });
      }
    }
    return merged([], counts, ({ queue, concurrencyKey }) => `${queue} ${concurrencyKey}`);
  }

  /** How many of them have each priority, most first. */
  async priorities(): Promise<{ priority: number; count: number }[]> {
    const counts = [];
    for await (const { priorities = [] } of this.#matches("priority")) counts.push(...priorities);
    return merged([], counts, ({ priority }) => String(priority));
  }

  #retryFilters(): string[] {
    return RETRY_FILTERS.filter((name) => (this.#filter[name] ?? false) !== false);
  }

  /** The jobs that a retry selects. */
  async #countByDryRun(): Promise<number> {
    const dryRun = new MatchingJobs(this.#requester, { ...this.#filter, dryRun: true });
    let matched = 0;
    for await (const sum of dryRun.progress("retry")) matched = sum.matched;
    return matched;
  }

  async *#matches(by?: QueryOf<"countMatchingJobs">["by"]): AsyncGenerator<JobMatches> {
    const ofRetries = this.#retryFilters().join(", ");
    if (ofRetries !== "") {
      throw new UnsendableError(
        `a count by ${by} can't apply ${ofRetries}: use count(), or leave that out of the filter`,
      );
    }
    if (Array.isArray(this.#filter.where) && this.#filter.where.length === 0) {
      throw new UnsendableError("where is an empty list: give a condition, or leave where out");
    }
    for (let query of countQueries(this.#filter)) {
      for (;;) {
        const { body } = await this.#requester.send<JobMatches>({
          path: withQuery("/jobs/matches", { ...query, by }),
        });
        yield body;
        if (body.cursor === null) break;
        query = { ...query, cursor: body.cursor };
      }
    }
  }

  /** Applies a command to each of them, except those that are submitted or end meanwhile. Logs the node's warnings. */
  async apply(command: JobCommand): Promise<ActionCounts> {
    let counts = NO_COUNTS;
    for await (const { cursor: _cursor, asOf: _asOf, ...sum } of this.progress(command)) {
      counts = sum;
    }
    const { warnings = [], ...result } = counts;
    for (const warning of warnings) console.warn(`orrery: ${command} of matching jobs: ${warning}`);
    return result;
  }

  /** As {@link apply}, with the counts so far after each request. Leaving the loop stops it. */
  async *progress(command: JobCommand): AsyncGenerator<JobActionAnswer> {
    for (let json = this.#filter, counts = NO_COUNTS;;) {
      const answer = await this.#requester.call<JobActionAnswer>(
        "POST",
        `/jobs/${segment(command)}`,
        json,
      );
      counts = sumOf(counts, answer);
      yield { ...answer, ...counts };
      if (answer.cursor === null) return;
      json = { ...json, cursor: answer.cursor, asOf: answer.asOf };
    }
  }
}

checkMethods(MatchingJobs.prototype, {
  title: "client.matching(…)",
  advice: "Options such as dryRun belong in the filter: client.matching({ …, dryRun: true })",
}, {
  count: [],
  waits: [],
  tenants: [],
  priorities: [],
  apply: [VALUE],
  progress: [VALUE],
});
