/**
 * NamespacedJobs: the jobs and queues of some namespaces, as if there were no others.
 *
 * Intuition: whoever may see a part gets a service that has only that part, and routes need to know nothing of
 * it. A job elsewhere does not exist; a queue elsewhere, which the caller has to name, is refused by its name.
 *
 * Invariants: access.N1. No record of a job outside comes out, whatever is asked. access.N2. Nothing outside is
 * changed.
 * access.N3. Idempotency-Keys and keys of unique, debounced and throttled jobs are kept apart by queue, so that nobody
 * can meet, or replace, a job outside by guessing its key. Ids are the cluster's: one that is taken outside is
 * answered as taken, without more.
 * Cost: commands read the job first; lists are made of the namespaces' own queues (visible_page.ts).
 * @module
 */
import type { JobAmendment, JobChanges } from "../../../actors/job/spec.ts";
import { queueOfFailure } from "../../../actors/job/failure/group.ts";
import { needsComparing } from "../../jobs/find/compare.ts";
import { isQueuePattern, patternOver, queuePattern } from "../../../actors/queue/pauses.ts";
import type {
  CommandOutcome,
  JobListQuery,
  JobRecord,
  RequestedBy,
  RetryOptions,
} from "../../jobs/requests.ts";
import { TAKEN_BY_OTHERS } from "../../jobs/submit/claimed_ids.ts";
import { keyWithin } from "../../jobs/submit/unique_ids.ts";
import { layer, type SubmitAll } from "../../jobs/submit/lists.ts";
import type {
  EventSubscription,
  EventSubscriptionOptions,
  JobFeed,
  JobNaming,
  JobPage,
  JobService,
  OnJobMoved,
  QueueSettings,
  StreamedEvent,
  Submission,
  UniqueKeyQuery,
} from "../../jobs/service.ts";
import { assertQueueAccess, covers } from "../permissions.ts";
import { Refused } from "../../refused.ts";
import { visiblePage } from "./visible_page.ts";

/** Throws {@link Refused} unless `queue` belongs to `namespaces`. */
export function assertInNamespaces(namespaces: readonly string[], queue: string): void {
  assertQueueAccess({ namespaces }, queue);
}

/** `naming` with its key in a space of the queues' own (access.N3). */
export function namespaceKey<Naming extends JobNaming>(
  naming: Naming,
  queues: readonly string[],
): Naming {
  const within = (key: string) => keyWithin(key, queues);
  if (naming.kind === "idempotent") return { ...naming, key: within(naming.key) };
  if (naming.kind === "gated") {
    return { ...naming, gate: { ...naming.gate, key: within(naming.gate.key) } };
  }
  return naming;
}

/** The part of `jobs` that belongs to `namespaces`. */
export class NamespacedJobs implements JobService {
  readonly feed: JobFeed;

  constructor(
    private readonly jobs: JobService,
    private readonly namespaces: readonly string[],
  ) {
    this.feed = new NamespacedFeed(jobs.feed, namespaces);
  }

  readonly submitAll: SubmitAll = layer(
    (submission: Submission) => this.#within(submission),
    (allowed: readonly Submission[], answer) =>
      this.jobs.submitAll(allowed, (at, result) => {
        if (
          result instanceof Error || !("record" in result) || this.#isVisible(result.record)
        ) answer(at, result);
        else answer(at, { kind: "taken", id: result.record.id, why: TAKEN_BY_OTHERS });
      }),
  );

  async findHolder(submission: Submission): ReturnType<JobService["findHolder"]> {
    const holder = await this.jobs.findHolder(this.#within(submission));
    return holder?.kind === "job" && !this.#isVisible(holder.record)
      ? { kind: "others", why: TAKEN_BY_OTHERS }
      : holder;
  }

  #within(submission: Submission): Submission {
    const { namespaces } = this;
    const { spec, naming } = submission;
    assertInNamespaces(namespaces, spec.queue);
    return {
      ...submission,
      spec: { ...spec, namespaces },
      naming: namespaceKey(naming, [spec.queue]),
    };
  }

  async get(id: string): Promise<JobRecord | undefined> {
    const record = await this.jobs.get(id);
    return record !== undefined && this.#isVisible(record) ? record : undefined;
  }

  async findUnique({ key, queue }: UniqueKeyQuery): Promise<string | undefined> {
    if (queue === undefined) return undefined;
    assertInNamespaces(this.namespaces, queue);
    const id = await this.jobs.findUnique({ key: keyWithin(key, [queue]) });
    return id !== undefined && await this.get(id) !== undefined ? id : undefined;
  }

  async list(query: JobListQuery): Promise<JobPage> {
    const queue = queueOf(query.filter);
    if (queue !== undefined) {
      assertInNamespaces(this.namespaces, queue);
      return await this.jobs.list(query);
    }
    return await visiblePage(query, {
      read: (step) => this.jobs.list({ ...step, within: this.namespaces }),
      isVisible: (record) => this.#isVisible(record),
      ...(needsComparing(query.filter) && { readsMax: 1 }),
      size: ({ job }) => job.spec.payload.length + job.result.length,
    });
  }

  async counts(only?: "waiting"): ReturnType<JobService["counts"]> {
    const counts = await this.jobs.counts(only);
    return new Map([...counts].filter(([queue]) => covers(this.namespaces, queue)));
  }

  async matches(query: Parameters<JobService["matches"]>[0]): ReturnType<JobService["matches"]> {
    assertQueueAccess({ namespaces: this.namespaces }, queueOf(query.filter));
    return await this.jobs.matches({ ...query, within: this.namespaces });
  }

  async failures(query: Parameters<JobService["failures"]>[0]): ReturnType<JobService["failures"]> {
    assertQueueAccess({ namespaces: this.namespaces }, query.queue);
    return await this.jobs.failures({ ...query, within: this.namespaces });
  }

  async command(
    id: string,
    command: Parameters<JobService["command"]>[1],
    terms: RetryOptions = {},
  ): Promise<CommandOutcome> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.command(id, command, { ...terms, ...this.#requestedBy });
  }

  async update(id: string, changes: JobChanges): Promise<CommandOutcome> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    if (changes.queue !== undefined) assertInNamespaces(this.namespaces, changes.queue);
    return await this.jobs.update(id, changes, this.#requestedBy);
  }

  async amend(id: string, amendment: JobAmendment): Promise<CommandOutcome> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.amend(id, amendment, this.#requestedBy);
  }

  async complete(
    id: string,
    request: Parameters<JobService["complete"]>[1],
  ): Promise<CommandOutcome> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.complete(id, { ...request, ...this.#requestedBy });
  }

  async purge(id: string): ReturnType<JobService["purge"]> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.purge(id, this.#requestedBy);
  }

  async bulk(request: Parameters<JobService["bulk"]>[0]): ReturnType<JobService["bulk"]> {
    assertQueueAccess({ namespaces: this.namespaces }, queueOf(request.filter));
    return await this.jobs.bulk({ ...request, ...this.#requestedBy });
  }

  async logs(
    id: string,
    query: Parameters<JobService["logs"]>[1],
  ): ReturnType<JobService["logs"]> {
    return await this.get(id) === undefined ? undefined : await this.jobs.logs(id, query);
  }

  async steps(
    id: string,
    range?: Parameters<JobService["steps"]>[1],
  ): ReturnType<JobService["steps"]> {
    return await this.get(id) === undefined ? undefined : await this.jobs.steps(id, range);
  }

  stream(id: string, wish: Parameters<JobService["stream"]>[1]): ReturnType<JobService["stream"]> {
    return this.jobs.stream(id, { ...wish, maySee: (queue) => covers(this.namespaces, queue) });
  }

  async timeline(id: string): ReturnType<JobService["timeline"]> {
    return await this.get(id) === undefined ? undefined : await this.jobs.timeline(id);
  }

  async signal(
    id: string,
    signal: Parameters<JobService["signal"]>[1],
  ): ReturnType<JobService["signal"]> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.signal(id, { ...signal, ...this.#requestedBy });
  }

  async dropSignals(
    id: string,
    choice: Parameters<JobService["dropSignals"]>[1],
  ): ReturnType<JobService["dropSignals"]> {
    if (await this.get(id) === undefined) return { kind: "missing" };
    return await this.jobs.dropSignals(id, { ...choice, ...this.#requestedBy });
  }

  async queue(name: string): Promise<QueueSettings> {
    assertInNamespaces(this.namespaces, name);
    return await this.jobs.queue(name);
  }

  async queueUse(settings: QueueSettings, running?: number): ReturnType<JobService["queueUse"]> {
    assertInNamespaces(this.namespaces, settings.name);
    return await this.jobs.queueUse(settings, running);
  }

  isOrdered(queue: string): boolean {
    return covers(this.namespaces, queue) && this.jobs.isOrdered(queue);
  }

  async queueSettings(over?: string): Promise<readonly QueueSettings[]> {
    const holdsOurs = (name: string) =>
      isQueuePattern(name) && this.namespaces.some((own) => patternOver([name], own) !== undefined);
    return (await this.jobs.queueSettings(over))
      .filter(({ name }) => covers(this.namespaces, name) || holdsOurs(name));
  }

  async setQueue(settings: Parameters<JobService["setQueue"]>[0]): Promise<QueueSettings> {
    if (settings.name === queuePattern()) {
      throw new Refused(
        "not-permitted",
        "a key with namespaces can't pause or resume all queues: name one of its namespaces",
      );
    }
    assertInNamespaces(this.namespaces, settings.name);
    return await this.jobs.setQueue(settings);
  }

  handlers(): ReturnType<JobService["handlers"]> {
    return this.jobs.handlers();
  }

  /** Between a look and a command a job may go to another queue: it looks itself (ownership.J20). */
  get #requestedBy(): RequestedBy {
    return { onBehalfOf: { namespaces: this.namespaces } };
  }

  #isVisible({ job }: JobRecord): boolean {
    return covers(this.namespaces, job.spec.queue);
  }
}

/** The one queue that all jobs of a filter are in, if it says so. */
function queueOf({ queue, failure }: JobListQuery["filter"]): string | undefined {
  return queue ?? (failure === undefined ? undefined : queueOfFailure(failure));
}

/** The events of some namespaces. */
class NamespacedFeed implements JobFeed {
  constructor(private readonly feed: JobFeed, private readonly namespaces: readonly string[]) {}

  get boot(): string {
    return this.feed.boot;
  }

  attend(jobId?: string, onMoved?: OnJobMoved): ReturnType<JobFeed["attend"]> {
    const visible = (events: readonly StreamedEvent[]) =>
      events.filter((event) => this.#isVisible(event));
    const attention = this.feed.attend(jobId, onMoved && ((past) => onMoved(visible(past))));
    const heard = attention.heard.then(visible);
    return { heard, stop: () => attention.stop() };
  }

  subscribe(
    wish: EventSubscriptionOptions,
    push: (event: StreamedEvent) => void,
  ): EventSubscription {
    const subscription = this.feed.subscribe(wish, (event) => {
      if (this.#isVisible(event)) push(event);
    });
    return {
      ...subscription,
      backlog: subscription.backlog.filter((event) => this.#isVisible(event)),
      stop: () => subscription.stop(),
    };
  }

  #isVisible({ queue }: StreamedEvent): boolean {
    return covers(this.namespaces, queue);
  }
}
