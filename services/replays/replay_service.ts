/**
 * ReplayService: what a trial replay reads of unfinished jobs. It only reads the store, so any node can answer.
 * @module
 */
import {
  type ItemOutcome,
  OUTCOMES_PER_PAGE,
  REVISION,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
import { isUntouched, orderOf, submitterOf } from "../../actors/job/start.ts";
import { outcomesStream } from "../../actors/job/submitting/child_ids.ts";
import {
  type JobRequestCall,
  type ReadSubmission,
  SubmissionRefused,
} from "../../actors/job/submitting/submit_call.ts";
import type { History, NumberedLine } from "../../dispatch/history.ts";
import { HistoryReader } from "../../dispatch/history_reader_driver.ts";
import {
  type HandedAttempt,
  handedAttemptOf,
  type Verdict,
} from "../../dispatch/workers/protocol.ts";
import { actorId } from "../../runtime/ids.ts";
import { PAGE_BYTES_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { JobRecord } from "../jobs/requests.ts";
import type { JobService } from "../jobs/service.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { rewind } from "./rewind.ts";

/** In the order in which a job that wakes meanwhile passes through them. A held one ends where it began. */
const STATES = ["retrying", "scheduled", "pending", "running", "retrying"] as const;
const PAGE_JOBS_MAX = 100;
/** A page ends with the job that brings it to so many characters. */
const PAGE_CHARS = 2 * 1024 * 1024;
const HISTORY_CHARS_MAX = 8 * 1024 * 1024;
const UNREADABLE = "its history can't be read";

type Attempt = HandedAttempt & History;

export interface ReplayPage {
  readonly attempts: readonly Attempt[];
  readonly skipped: readonly { jobId: string; queue: string; reason: string }[];
  readonly cursor: string | null;
}

export class ReplayService {
  readonly #histories: HistoryReader;

  /** `check` must take nothing of a quota. */
  constructor(
    private readonly system: Pick<ActorSystem, "journal" | "read">,
    private readonly check: ReadSubmission,
  ) {
    this.#histories = new HistoryReader(system);
  }

  /** The next of the caller's `jobs`. A cursor has a state's index, a page of its list, and the last id taken from that. */
  async page(
    jobs: Pick<JobService, "list">,
    { name, cursor = "0" }: { readonly name: string; readonly cursor?: string | undefined },
  ): Promise<ReplayPage> {
    const [index, from = "", lastId] = cursor.split("\n");
    const at = Number(index);
    const { records, cursor: next } = await jobs.list({
      filter: { name, state: STATES[at] ?? "scheduled" },
      order: "oldest",
      limit: PAGE_JOBS_MAX,
      ...(from !== "" && { cursor: from }),
    });
    const attempts: Attempt[] = [];
    const skipped: ReplayPage["skipped"][number][] = [];
    let chars = 0;
    for (const record of records.slice(records.findIndex(({ id }) => id === lastId) + 1)) {
      const { id: jobId, job } = record;
      if (isUntouched(job) && job.waits?.seen === undefined) continue;
      const read = await this.#attemptOf(record);
      if (typeof read === "string") skipped.push({ jobId, queue: job.spec.queue, reason: read });
      else if (read !== undefined) {
        attempts.push(read);
        chars += JSON.stringify(read).length;
      }
      if (chars >= PAGE_CHARS) return { attempts, skipped, cursor: `${at}\n${from}\n${jobId}` };
    }
    if (next !== null) return { attempts, skipped, cursor: `${at}\n${next}` };
    return { attempts, skipped, cursor: at + 1 < STATES.length ? `${at + 1}` : null };
  }

  /** The verdict that `call` gets in a real attempt. */
  submission({ id: jobId, job }: JobRecord, call: JobRequestCall): Verdict {
    try {
      const origin = { jobId, submitter: submitterOf(job), count: call.number ?? 0 };
      return { verdict: "ok", id: this.check(call, origin).id };
    } catch (error) {
      if (!(error instanceof SubmissionRefused)) throw error;
      return { verdict: "refused", message: error.message };
    }
  }

  async outcomes(
    { id }: JobRecord,
    { batch, page, after }: Extract<WaitRequest, { kind: "outcomes" }>,
  ): Promise<Verdict> {
    const lines = await this.system.journal({
      id: actorId(id),
      stream: outcomesStream(batch, page),
      after,
      limit: OUTCOMES_PER_PAGE,
      bytesMax: PAGE_BYTES_MAX,
    });
    const stored = lines.map(({ text }): ItemOutcome => JSON.parse(text));
    return { verdict: "ok", outcomes: stored.map(({ incarnation: _, ...outcome }) => outcome) };
  }

  /** A text says why the job is left out. Undefined: it has no history to stray from. */
  async #attemptOf({ id: token, job, version }: JobRecord): Promise<Attempt | string | undefined> {
    const id = actorId(token);
    const order = orderOf(job, { number: job.counted + 1, token }, {
      id,
      fence: 0,
      beginByMs: undefined,
    });
    const lines: NumberedLine[] = [];
    let [fits, isReadable] = [true, true];
    await this.#histories.read(order, {
      isWanted: () => fits && isReadable,
      unreadable: () => isReadable = false,
      add(more, chars) {
        lines.push(...more);
        fits = chars <= HISTORY_CHARS_MAX;
      },
    });
    if (!fits) return `its history has more than ${HISTORY_CHARS_MAX} characters`;
    if (!isReadable) return UNREADABLE;
    if (lines.length === 0 && !job.waits?.begun && job.checkpoint === "null") return undefined;
    const read = ifReadable(() => ({ history: rewind(job, lines) }));
    if (read === undefined) return UNREADABLE;
    if (read.history === undefined) return "it isn't at a wait, so a replay could do new work";
    if ((await this.system.read(id))?.version !== version) return "it changed while it was read";
    const attempt = handedAttemptOf({ ...order, valueBytesMax: VALUE_BYTES_MAX }, {
      token,
      queue: job.spec.queue,
    });
    return {
      ...attempt,
      ...read.history,
      revision: REVISION,
      traceparent: undefined,
      traceContext: undefined,
      hasSteps: undefined,
      waitSummary: undefined,
    };
  }
}
