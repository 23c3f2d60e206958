/**
 * FakeJobService: the gateway's services in memory, for its tests. Nothing runs; jobs change state
 * only when a test or a command says so.
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import { type QueueUpdate, updatedQueue } from "../../actors/queue/state.ts";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import type { JobAmendment, JobChanges, JobSpec } from "../../actors/job/spec.ts";
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import { contextOf } from "../../actors/job/testing/samples.ts";
import { complete } from "../../actors/job/commands/complete.ts";
import { amend } from "../../actors/job/commands/amend.ts";
import { update } from "../../actors/job/commands/update.ts";
import type { HandlerInfo } from "../../dispatch/executor.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { BulkResult } from "../../services/jobs/bulk/bulk.ts";
import type { PurgeOutcome } from "../../services/jobs/purge.ts";
import type {
  BulkRequest,
  CommandOutcome,
  JobFilter,
  JobListQuery,
  JobRecord,
  RetryOptions,
} from "../../services/jobs/requests.ts";
import { TAKEN_BY_OTHERS } from "../../services/jobs/submit/claimed_ids.ts";
import { isSameRequest } from "../../services/jobs/submit/fingerprint.ts";
import { answerWith } from "../../services/jobs/submit/lists.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import type {
  JobNaming,
  JobPage,
  JobService,
  JobStep,
  QueueSettings,
  QueueUse,
  Submission,
  SubmitAnswer,
  SubmitOutcome,
} from "../../services/jobs/service.ts";
import { actorId } from "../../runtime/ids.ts";
import { type FailureQuery, Failures } from "../../services/jobs/find/failures.ts";
import { countMatches, type MatchQuery } from "../../services/jobs/find/matches.ts";
import { FakeSystem } from "./fake_system.ts";
import type { StreamWish } from "../../services/streams/events.ts";
import { FakeFeed } from "./fake_feed.ts";
import { OPEN_GATE } from "../../services/versions/version_gate.ts";

type Command = "cancel" | "revoke" | "retry" | "run-now" | BulkRequest["command"];

const ALLOWED: Readonly<Record<Command, readonly JobStateName[]>> = {
  "cancel": ["scheduled", "pending", "retrying"],
  "revoke": ["scheduled", "pending"],
  "retry": ["failed", "cancelled"],
  run: ["retrying"],
  "run-now": ["scheduled", "retrying"],
  "dismiss": ["failed"],
  "restore": ["failed"],
  "purge": ["completed", "failed", "cancelled"],
};

/** An in-memory {@link JobService}. */
export class FakeJobService implements JobService {
  readonly records = new Map<string, JobRecord>();
  readonly lines = new Map<string, string[]>();
  readonly stepsOf = new Map<string, readonly JobStep[]>();
  readonly queues = new Map<string, QueueSettings>();
  readonly feed = new FakeFeed();
  /** Thrown by every method that would reach the store. */
  fault: Error | null = null;
  /** How submissions wanted their jobs to be named. */
  readonly namings: JobNaming[] = [];
  /** Overrides the outcome of submissions. */
  submitted: SubmitOutcome | null = null;
  /** Overrides the outcome of commands. */
  outcome: CommandOutcome | null = null;
  /** Awaited by submissions: a test can hold them. */
  submitBarrier: Promise<void> | null = null;
  /** Submissions under way now, and the most there were. */
  inFlight = 0;
  inFlightPeak = 0;
  #made = 0;

  constructor(private readonly clock: Clock) {}

  submitAll(submissions: readonly Submission[], answer: SubmitAnswer): void {
    submissions.forEach(({ spec, naming }, at) =>
      answerWith(this.submit(spec, naming), at, answer)
    );
  }

  /** One submission of a list; a test may replace it. */
  async submit(spec: JobSpec, naming: JobNaming): Promise<SubmitOutcome> {
    this.inFlightPeak = Math.max(this.inFlightPeak, ++this.inFlight);
    try {
      await this.submitBarrier;
      if (this.fault !== null) throw this.fault;
      this.namings.push(naming);
      return this.submitted ?? this.#insert(spec, naming);
    } finally {
      this.inFlight--;
    }
  }

  /** Stores a job as a test wants it. */
  put(id: string, { spec, ...changes }: Partial<JobState> & { spec: JobSpec }): JobRecord {
    const record: JobRecord = {
      id,
      version: (this.records.get(id)?.version ?? 0) + 1,
      // Whatever its time, it stays as it was put: nothing is ever due here.
      job: { ...newJob(spec, this.clock.wallMs()), state: "scheduled", ...changes },
      shard: 17,
      waiting: null,
    };
    this.records.set(id, record);
    this.feed.changed(record, this.clock.wallMs());
    return record;
  }

  /** Changes a stored job. */
  change(id: string, changes: Partial<JobState>): JobRecord {
    const known = this.records.get(id);
    if (known === undefined) throw new Error(`no job ${id}`);
    return this.put(id, { ...known.job, ...changes });
  }

  get(id: string): Promise<JobRecord | undefined> {
    return this.#reach(() => this.records.get(id));
  }

  /** It knows no items. */
  async findHolder({ naming }: Submission): ReturnType<JobService["findHolder"]> {
    const record = naming.kind === "own" ? await this.get(naming.id) : undefined;
    return record && { kind: "job", record };
  }

  /** The job whose id is the key, in whichever queue. */
  async findUnique({ key }: { readonly key: string }): Promise<string | undefined> {
    return (await this.get(key.slice(key.indexOf("\0") + 1)))?.id;
  }

  list(query: JobListQuery): Promise<JobPage> {
    return this.#reach(() => {
      const { within = null } = query;
      const found = this.#matching(query.filter).filter(({ job }) =>
        covers(within, job.spec.queue)
      );
      if (query.order === "newest") found.reverse();
      const at = Number(query.cursor ?? 0);
      if (query.backwards === true) {
        const start = Math.max(0, at - query.limit);
        return { records: found.slice(start, at), cursor: start > 0 ? String(start) : null };
      }
      const [start, end] = [at, at + query.limit];
      return {
        records: found.slice(start, end),
        cursor: end < found.length ? String(end) : null,
      };
    });
  }

  counts(): Promise<ReadonlyMap<string, ReadonlyMap<JobStateName, number>>> {
    return this.#reach(() => {
      const queues = new Map<string, Map<JobStateName, number>>();
      for (const { job } of this.records.values()) {
        const states = queues.get(job.spec.queue) ?? new Map<JobStateName, number>();
        states.set(job.state, (states.get(job.state) ?? 0) + 1);
        queues.set(job.spec.queue, states);
      }
      return queues;
    });
  }

  matches(query: MatchQuery): ReturnType<JobService["matches"]> {
    return countMatches(this.#asStored(), query, this.clock);
  }

  failures(query: FailureQuery): ReturnType<JobService["failures"]> {
    return new Failures(this.#asStored(), this.clock, OPEN_GATE).list(query);
  }

  #asStored(): FakeSystem {
    const system = new FakeSystem(this.clock.wallMs());
    for (const { id, job } of this.records.values()) system.insert(draftOfState(job, actorId(id)));
    return system;
  }

  command(
    id: string,
    command: "cancel" | "revoke" | "retry" | "run-now",
    { payload, fromStart }: RetryOptions = {},
  ): Promise<CommandOutcome> {
    return this.#reach(() => {
      const outcome = this.outcome ?? this.#obey(id, command, fromStart);
      if (payload === undefined || outcome.kind !== "done") return outcome;
      const spec = { ...outcome.record.job.spec, payload };
      return { kind: "done", record: this.change(id, { spec }) };
    });
  }

  /** As the job itself would. */
  update(id: string, changes: JobChanges): Promise<CommandOutcome> {
    return this.#change(id, (job, context) => update(job, changes, context));
  }

  amend(id: string, amendment: JobAmendment): Promise<CommandOutcome> {
    return this.#change(id, (job, context) => amend(job, amendment, context));
  }

  complete(id: string, { result }: Parameters<JobService["complete"]>[1]): Promise<CommandOutcome> {
    return this.#change(
      id,
      (job, context) => complete(job, { kind: "complete", result, ifRead: job }, context),
    );
  }

  #change(
    id: string,
    change: (job: JobState, context: ReturnType<typeof contextOf>) => ReturnType<typeof update>,
  ): Promise<CommandOutcome> {
    return this.#reach(() => {
      const record = this.records.get(id);
      if (this.outcome !== null) return this.outcome;
      if (record === undefined) return { kind: "missing" };
      const context = contextOf({ nowMs: this.clock.wallMs() });
      const { state, reply } = change(record.job, context);
      return reply?.kind === "refused"
        ? reply
        : { kind: "done", record: state === record.job ? record : this.put(id, state) };
    });
  }

  purge(id: string): ReturnType<JobService["purge"]> {
    return this.#reach(() => this.#purge(id));
  }

  bulk({ filter, command, limit, fromStart }: BulkRequest): Promise<BulkResult> {
    return this.#reach(() => {
      const found = this.#matching(filter).slice(0, limit);
      const outcomes = found.map(({ id }) =>
        command === "purge" ? this.#purge(id) : this.#obey(id, command, fromStart)
      );
      const done = outcomes.filter(({ kind }) => kind === "done" || kind === "purged").length;
      const first = found.map(({ id }) => id);
      return { matched: found.length, done, refused: found.length - done, cursor: null, first };
    });
  }

  logs(
    id: string,
    { after, limit }: { after: number; limit: number },
  ): Promise<readonly { n: number; text: string }[] | undefined> {
    return this.#reach(() => {
      if (!this.records.has(id)) return undefined;
      const lines = (this.lines.get(id) ?? []).map((text, at) => ({ n: at + 1, text }));
      return lines.slice(after, after + limit);
    });
  }

  steps(id: string, { after = 0, bytesMax = Infinity } = {}): ReturnType<JobService["steps"]> {
    let bytes = 0;
    const steps = (this.stepsOf.get(id) ?? []).slice(after)
      .filter(({ result }) => (bytes += result.length) - result.length < bytesMax);
    return this.#reach(() => this.records.has(id) ? steps : undefined);
  }

  timeline(id: string): ReturnType<JobService["timeline"]> {
    return this.#reach(() =>
      this.records.has(id) ? { entries: [], mailbox: [], run: 1 } : undefined
    );
  }

  /** Its jobs have emitted nothing, and their streams end at once, as if they had completed. */
  stream(id: string, { maySee }: StreamWish): ReturnType<JobService["stream"]> {
    return this.#reach(() => {
      const queue = this.records.get(id)?.job.spec.queue;
      if (queue === undefined || maySee?.(queue) === false) return undefined;
      const place = { line: 1, entries: 0, check: 0 };
      const end = { kind: "end", state: "completed", place } as const;
      return { endedAs: end.state, next: () => Promise.resolve([end]), close() {} };
    });
  }

  signal(id: string): ReturnType<JobService["signal"]> {
    return this.#reach(() => this.records.has(id) ? { kind: "accepted" } : { kind: "missing" });
  }

  dropSignals(id: string): ReturnType<JobService["dropSignals"]> {
    return this.#reach(() =>
      this.records.has(id) ? { kind: "dropped", count: 0 } : { kind: "missing" }
    );
  }

  queue(name: string): Promise<QueueSettings> {
    return this.#reach(() => this.queues.get(name) ?? defaultQueueSettings(name));
  }

  queueSettings(): Promise<readonly QueueSettings[]> {
    return this.#reach(() => [...this.queues.values()]);
  }

  setQueue(update: QueueUpdate): Promise<QueueSettings> {
    const { pauses = [] } = this.queues.get(update.name) ?? {};
    const settings = updatedQueue({ ...update, pauses });
    return this.#reach(() => {
      this.queues.set(settings.name, settings);
      return settings;
    });
  }

  isOrdered(queue: string): boolean {
    return this.queues.get(queue)?.perKey.ordered === true;
  }

  queueUse({ rate }: QueueSettings): Promise<QueueUse> {
    return this.#reach(() => ({ running: 0, starts: rate === null ? null : 0 }));
  }

  handlers(): readonly HandlerInfo[] {
    return [
      { name: "noop", kind: "builtin", isolation: "inline", timeoutMs: null, file: null },
      { name: "mail", kind: "module", isolation: "worker", timeoutMs: 30_000, file: "mail.ts" },
    ];
  }

  #insert(spec: JobSpec, naming: JobNaming): SubmitOutcome {
    const id = naming.kind === "own"
      ? naming.id
      : naming.kind === "idempotent"
      ? `key-${naming.key}`
      : `job-${++this.#made}`;
    const known = this.records.get(id);
    if (known === undefined) return { kind: "accepted", record: this.put(id, { spec }) };
    if (naming.kind !== "idempotent") {
      const isOwn = covers(spec.namespaces ?? null, known.job.spec.queue);
      return { kind: "taken", id, ...(!isOwn && { why: TAKEN_BY_OTHERS }) };
    }
    const prints = { exact: spec.fingerprint, rounded: naming.rounded };
    return isSameRequest(known.job.spec.fingerprint, prints)
      ? { kind: "replayed", record: known }
      : { kind: "key-reused", id };
  }

  #purge(id: string): PurgeOutcome {
    const outcome = this.#obey(id, "purge");
    if (outcome.kind !== "done" && outcome.kind !== "stopping") return outcome;
    this.records.delete(id);
    return { kind: "purged" };
  }

  #obey(id: string, command: Command, fromStart = false): CommandOutcome {
    const record = this.records.get(id);
    if (record === undefined) return { kind: "missing" };
    const { state } = record.job;
    if (!ALLOWED[command].includes(state) && !(fromStart && state === "completed")) {
      if (command === "revoke") return { kind: "done", record };
      return { kind: "refused", state, why: `a ${state} job takes no ${command}` };
    }
    return {
      kind: "done",
      record: this.change(id, {
        state: command === "cancel" || command === "revoke" ? "cancelled" : "pending",
      }),
    };
  }

  #matching(filter: JobFilter): JobRecord[] {
    return [...this.records.values()].filter(({ job }) =>
      (filter.state === undefined || job.state === filter.state) &&
      (filter.name === undefined || job.spec.name === filter.name) &&
      (filter.queue === undefined || job.spec.queue === filter.queue) &&
      (filter.tag === undefined || job.spec.tags.includes(filter.tag)) &&
      (filter.concurrencyKey === undefined || job.spec.concurrencyKey === filter.concurrencyKey) &&
      (filter.flowId === undefined || job.spec.flowId === filter.flowId) &&
      (filter.scheduleId === undefined || job.spec.scheduleId === filter.scheduleId) &&
      (filter.fromMs === undefined || job.createdAtMs >= filter.fromMs) &&
      (filter.toMs === undefined || job.createdAtMs < filter.toMs)
    );
  }

  /** An answer as the store would give it: later, or as a fault. */
  #reach<Value>(answer: () => Value): Promise<Value> {
    return this.fault === null ? Promise.resolve(answer()) : Promise.reject(this.fault);
  }
}
