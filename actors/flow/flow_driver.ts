/**
 * FlowDriver: performs the effects of flows: reads their jobs, gathers parents' results, cancels and retries.
 *
 * Intuition: in a wide flow many jobs end at once, and each end requires a check. While a flow's jobs are being read,
 * its further checks are joined, so that the next read answers all of them.
 *
 * Invariants: flow.D3. A check is answered once the store answers, however long that takes; at most one per flow
 * reads at a time, and `FLOWS_READ_MAX` in all. flow.D4. A read has at most `JOBS_READ_MAX` jobs, and an answer
 * about `GATHERED_CHARS_MAX` characters: at least one child, the others are requested again. flow.D5. A job with
 * another creator does not belong to the flow: it is neither read, nor cancelled, nor run again (ownership.J20).
 * flow.D6. Of all flows with large jobs, `LARGE_RECIPIENTS_MAX` jobs are being cancelled at a time: each is read for it.
 * @module
 */
import { type PassedPriority, priorityPassedBy } from "../job/passed_priority.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import type { Clock } from "../../runtime/clock.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { JOB_KIND } from "../job/codec.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { isMissing, isOwn, ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { ReadPace } from "../../runtime/memory/read_pace.ts";
import { LARGE_RECIPIENTS_MAX } from "../outbox/outbox.ts";
import { flowAsMaker } from "./ids.ts";
import type {
  ChildQuery,
  FlowEffect,
  FlowMessage,
  FlowRetry,
  FlowRetryOutcome,
  GatheredParents,
  JobEnding,
  ParentQuery,
} from "./messages.ts";
import { type ParentOutcome, parentsText, withinBound } from "./parents.ts";
import type { RecentEnds } from "./recent_ends.ts";
import { endInFlow } from "./job_end.ts";
import { idTaken, type JobEnd } from "./state.ts";
import type { UpfrontDriver } from "./upfront/upfront_driver.ts";

/** Flows whose jobs are read at once. */
export const FLOWS_READ_MAX = 8;
/** Jobs of one read, if they are small. */
export const JOBS_READ_MAX = 64;
/** Characters of outcomes in one answer, except those for its last child. */
export const GATHERED_CHARS_MAX = 1024 * 1024;

export interface FlowDriverOptions {
  readonly clock: Clock;
  /** The committed snapshots of up to `LOAD_IDS_MAX` actors. */
  readonly read: (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;
  readonly recentEnds: Pick<RecentEnds, "get">;
  readonly upfront: Pick<UpfrontDriver, "make" | "release">;
  /** Sends a flow a message about its own work. */
  readonly send: (flow: ActorId, message: FlowMessage) => void;
  /** Tells a schedule that this flow of it has ended. */
  readonly notifySchedule: (scheduleId: string, flow: ActorId) => void;
  /** Repairs the fan-outs that a job has failed for, as a user's retry does. Rejects with `Fault`. */
  readonly repair: (job: ActorId, retry: FlowRetry) => Promise<FlowRetryOutcome>;
  /** Sends a message to a job. */
  readonly sendToJob: (
    job: ActorId,
    message: JobMessage,
    settle: (settled: MessageOutcome<JobReply>) => void,
  ) => void;
}

/** What one flow needs to know. */
interface JobsQuery {
  readonly flow: ActorId;
  readonly createdAtMs: number;
  readonly run: number;
  /** As of the oldest check that it joins. */
  readonly resumes: number | undefined;
  readonly open: Map<number, ActorId>;
  readonly children: Map<number, ChildQuery>;
}

/** See the module's header. */
export class FlowDriver {
  /** Checks that have not begun, in order. */
  readonly #waiting = new Map<ActorId, JobsQuery>();
  readonly #reading = new Set<ActorId>();
  /** Cancellations that wait for their turn, by flow, and the number of those on their way (flow.D6). */
  readonly #toCancel = new Map<
    ActorId,
    { readonly ids: ActorId[]; readonly message: JobMessage }
  >();
  #cancelling = 0;

  constructor(private readonly options: FlowDriverOptions) {}

  /** Performs an effect of a flow (actor.B2). */
  perform(effect: FlowEffect, snapshot: Snapshot): void {
    switch (effect.kind) {
      case "look": {
        const known = this.#knownAnswer(effect, snapshot);
        return known ? this.options.send(snapshot.id, known) : this.#ask(effect, snapshot);
      }
      case "cancel": {
        const { jobIds, by, ifParked } = effect;
        const onBehalfOf = flowAsMaker(snapshot);
        const message: JobMessage = {
          kind: "cancel",
          onBehalfOf,
          ...(by !== undefined && { by }),
          ...(ifParked && { ifParked }),
        };
        if (effect.hasLarge) {
          // A flow repeats it for the jobs that are still open. The round under way goes on, so that it reaches all.
          if (!this.#toCancel.has(snapshot.id)) {
            this.#toCancel.set(snapshot.id, { ids: [...jobIds], message });
          }
          return this.#cancelNext();
        }
        for (const id of jobIds) this.options.sendToJob(id, message, () => {});
        return;
      }
      case "retry":
        this.#toCancel.delete(snapshot.id); // They were meant for its earlier run.
        return void this.#retry(effect, snapshot);
      case "make":
        return this.options.upfront.make(snapshot);
      case "release":
        return this.options.upfront.release(snapshot.id, effect.jobs, effect.place);
      case "notify-schedule":
        return this.options.notifySchedule(effect.scheduleId, snapshot.id);
      default:
        return unreachable(effect);
    }
  }

  #cancelNext(): void {
    for (const [flow, { ids, message }] of this.#toCancel) {
      for (const id of ids.splice(0, LARGE_RECIPIENTS_MAX - this.#cancelling)) {
        this.#cancelling++;
        this.options.sendToJob(id, message, () => {
          this.#cancelling--;
          queueMicrotask(() => this.#cancelNext());
        });
      }
      if (ids.length > 0) return;
      this.#toCancel.delete(flow);
    }
  }

  async #retry(
    { run, node, jobId, parents, time, by }: FlowEffect & { kind: "retry" },
    flow: Snapshot,
  ): Promise<void> {
    const message: FlowRetry = {
      kind: "retry",
      onBehalfOf: flowAsMaker(flow),
      ...time,
      ...(parents !== "" && { parents }),
      ...(by !== undefined && { by }),
    };
    const repaired = await this.options.repair(jobId, message).catch(reportIfBug);
    if (repaired === "done") {
      this.options.send(flow.id, { kind: "retried", run, node, outcome: "runs" });
    }
    if (repaired !== "left") return;
    this.options.sendToJob(jobId, message, (settled) => {
      const reply = settled.kind === "handled" ? settled.reply : undefined;
      if (reply?.kind === "refused" && reply.isTooEarly) return;
      // Any other job that refuses is already running, or completed. After any other outcome the flow gets no answer, and asks
      // again.
      const outcome = isMissing(settled) ? "gone" : settled.kind === "handled" ? "runs" : null;
      if (outcome !== null) this.options.send(flow.id, { kind: "retried", run, node, outcome });
    });
  }

  /** The answer to a check that needs no read, because it is only about one job that has just ended here. */
  #knownAnswer(
    { run, resumes, open: [only], children, isOnly }: FlowEffect & { kind: "look" },
    flow: Snapshot,
  ): FlowMessage | undefined {
    if (!isOnly || only === undefined || children.some(({ parents }) => parents.length > 1)) {
      return undefined;
    }
    const job = this.options.recentEnds.get(only.jobId);
    if (job === undefined || !isOwn(job, flowAsMaker(flow))) return undefined;
    const { end, hasExpired, result, error, priority } = remainsOf(job);
    if (end === null) return undefined;
    // All children share this text (flow.D4).
    const key = children[0]?.parents[0]?.key;
    const parents = key === undefined ? "" : parentsText([{ key, end, result, error }]);
    const gathered = children.map(({ node }) => ({ node, parents, ends: end }));
    const place = job.place && { placeMs: job.place.atMs, priority };
    return {
      kind: "looked",
      run,
      ...(resumes && { resumes }),
      ends: [{ node: only.node, end, ...(hasExpired && { hasExpired }), ...place }],
      gathered,
    };
  }

  #ask(effect: FlowEffect & { kind: "look" }, { id: flow, createdAtMs }: Snapshot): void {
    const { run, resumes } = effect;
    const waiting = this.#waiting.get(flow);
    const query: JobsQuery = waiting?.run === run
      ? waiting
      : { flow, createdAtMs, run, resumes, open: new Map(), children: new Map() };
    for (const { node, jobId } of effect.open) query.open.set(node, jobId);
    for (const child of effect.children) query.children.set(child.node, child);
    this.#waiting.set(flow, query);
    queueMicrotask(() => this.#begin());
  }

  /** Begins waiting checks, within the bound (flow.D3). */
  #begin(): void {
    for (const [flow, query] of this.#waiting) {
      if (this.#reading.size >= FLOWS_READ_MAX) return;
      if (this.#reading.has(flow)) continue;
      this.#waiting.delete(flow);
      this.#reading.add(flow);
      void this.#answer(query);
    }
  }

  async #answer(query: JobsQuery): Promise<void> {
    let answer: FlowMessage;
    try {
      answer = await this.#see(query);
    } catch (error) {
      reportIfBug(error);
      this.options.clock.after(STORE_RETRY_MIN_MS, () => void this.#answer(query)); // (flow.D3)
      return;
    }
    this.#reading.delete(query.flow);
    this.options.send(query.flow, answer);
    this.#begin();
  }

  async #see({ flow, createdAtMs, run, resumes, open, children }: JobsQuery): Promise<FlowMessage> {
    const sight = new JobsReader((ids) => this.options.read(ids), { flow, createdAtMs });
    const wishes = [...children.values()];
    const ends = await sight.endsOf(open);
    const gathered = await sight.gather(wishes);
    return { kind: "looked", run, ...(resumes && { resumes }), ends, gathered };
  }
}

/** Reads the jobs of one flow for one check. */
class JobsReader {
  /** Results of open jobs that have ended, for their children. */
  readonly #left = new Map<ActorId, JobRemains>();
  readonly #pace = new ReadPace(JOBS_READ_MAX);

  constructor(
    private readonly load: FlowDriverOptions["read"],
    private readonly flow: { readonly flow: ActorId; readonly createdAtMs: number },
  ) {}

  /** The ends of those jobs that have ended. */
  async endsOf(open: ReadonlyMap<number, ActorId>): Promise<readonly JobEnding[]> {
    const ends: JobEnding[] = [];
    const jobs = [...open];
    for (let at = 0; at < jobs.length;) {
      this.#forget();
      const page = jobs.slice(at, at += this.#pace.count);
      const seen = await this.#read(page.map(([, id]) => id));
      page.forEach(([node], place) => {
        const { end, hasExpired, absent, placeMs, priority } = seen[place]!;
        if (absent !== undefined) {
          ends.push({ node, end: "gone", ...(absent === "taken" && { taken: true }) });
        } else if (end) {
          const expiry = hasExpired && { hasExpired };
          ends.push({ node, end, ...expiry, ...(placeMs !== undefined && { placeMs, priority }) });
        }
      });
    }
    return ends;
  }

  /**
   * The results of the children's parents, within the bound (flow.D4); children with a parent that has not ended are
   * left out.
   */
  async gather(children: readonly ChildQuery[]): Promise<readonly GatheredParents[]> {
    const gathered: GatheredParents[] = [];
    let chars = 0;
    for (const { node, parents } of children) {
      if (chars >= GATHERED_CHARS_MAX) break;
      let outcomes: readonly ParentOutcome[] = [];
      for (let at = 0; at < parents.length;) {
        const more = await this.#outcomes(parents.slice(at, at += this.#pace.count));
        outcomes = withinBound([...outcomes, ...more]);
      }
      if (outcomes.length < parents.length) continue;
      const text = parentsText(outcomes);
      chars += text.length;
      gathered.push({ node, parents: text, ends: outcomes.map(({ end }) => end).join("") });
    }
    return gathered;
  }

  /** Outcomes of the parents that have ended. A parent that has run again since has no result here. */
  async #outcomes(parents: readonly ParentQuery[]): Promise<readonly ParentOutcome[]> {
    this.#forget();
    const unread = parents.filter(({ jobId, end }) =>
      end !== "s" && end !== "n" && !this.#left.has(jobId)
    );
    if (unread.length > 0) await this.#read(unread.map(({ jobId }) => jobId));
    return parents.flatMap(({ key, jobId, end }) => {
      const left = this.#left.get(jobId);
      const shown = end ?? left?.end;
      if (!shown) return [];
      const { result, error } = left?.end === shown ? left : NOTHING;
      return [{ key, end: shown, result, error }];
    });
  }

  /** Children mostly share their parents, so the latest results are kept, within a bound. */
  #forget(): void {
    if (this.#left.size >= this.#pace.count) this.#left.clear();
  }

  async #read(ids: readonly ActorId[]): Promise<readonly JobRemains[]> {
    const snapshots = await this.load(ids);
    this.#pace.loaded(snapshots);
    return ids.map((id, place) => {
      const left = leftBy(snapshots[place], this.flow);
      this.#left.set(id, left);
      return left;
    });
  }
}

/** A job's result. `end` null: it has not ended. */
interface JobRemains {
  readonly end: JobEnd | null;
  readonly hasExpired?: true | undefined;
  /** The flow has no such job; `taken`: another job has its id. */
  readonly absent?: "gone" | "taken";
  readonly result: string | null;
  readonly error: ParentOutcome["error"];
  readonly placeMs?: number | undefined;
  readonly priority?: PassedPriority | undefined;
}

const NOTHING = { result: null, error: null } as const;
const GONE: JobRemains = { end: "f", absent: "gone", ...NOTHING };

/** A job that is missing, belongs to others (flow.D5) or is unreadable will never complete for the flow. */
function leftBy(
  snapshot: Snapshot | undefined,
  { flow, createdAtMs }: { readonly flow: ActorId; readonly createdAtMs: number },
): JobRemains {
  const job = ownJob(snapshot, flowAsMaker({ id: flow, createdAtMs }));
  if (job === undefined) return snapshot?.kind === JOB_KIND ? takenBy(snapshot) : GONE;
  return remainsOf(job);
}

function remainsOf(job: JobState): JobRemains {
  const { end = null, hasExpired } = endInFlow(job) ?? {};
  return {
    end,
    hasExpired,
    error: job.error,
    result: end === "c" ? job.result : null,
    placeMs: job.place?.atMs,
    priority: priorityPassedBy(job),
  };
}

/** A purged job leaves its row for a moment. */
function takenBy({ id, index: { labels } }: Snapshot): JobRemains {
  return labels.length === 0 ? GONE : { ...GONE, absent: "taken", error: idTaken(id) };
}
