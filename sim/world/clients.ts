/**
 * Clients: submit jobs and send commands, and record the answers.
 *
 * Intuition: an answer counts only if it arrived before its node died. A repeated request is identical, as with an
 * Idempotency-Key.
 * @module
 */
import { draftOfDeadline } from "../../actors/deadline/behaviour.ts";
import { draftOfJob, JOB_KIND, PURGED_EXPIRE_AT_MS } from "../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../actors/job/messages.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { PlannedChange, PlannedJob } from "../plans/planned_job.ts";
import type { Commanded, Observe, Submitted } from "../record/events.ts";
import type { Mutation } from "../mutations/mutation.ts";
import type { Machine } from "../node/machine.ts";
import type { SimProcess } from "../node/process.ts";
import type { PlannedTeamCommand } from "../plans/owners.ts";
import type { VirtualTime } from "./virtual_time.ts";

type JobDraft = Omit<Draft, "shard">;

export class Clients {
  readonly #requests = new Map<string, JobDraft>();
  /** Drafts of the deadlines, by job. */
  readonly #deadlines = new Map<string, JobDraft>();
  readonly #asking = new Map<string, Set<{ alone: boolean }>>();

  constructor(
    private readonly options: {
      /** The node for the next request. */
      readonly next: () => Machine;
      readonly time: Pick<VirtualTime, "nowMs">;
      readonly observe: Observe;
      readonly mutation: Mutation | null;
    },
  ) {}

  /** Sends the request for `job`, always the same, to the node, if it is up. */
  submit(job: PlannedJob): void {
    const { next, observe } = this.options;
    const machine = next();
    const draft = this.#requestOf(job, machine);
    const planned = this.#deadlines.get(job.id);
    // As in a node, each try makes the deadline anew.
    const deadline = planned && { ...planned, createdAtMs: machine.wall.nowMs() };
    const { process } = machine;
    if (!process) return;
    process.life.enter(async () => {
      observe({ kind: "submitting", id: draft.id });
      const outcome = await submit(process, draft, deadline);
      observe({ kind: "submitted", id: draft.id, outcome });
    });
  }

  /** Sends a command to the node, if it is up. */
  command(change: PlannedChange): void {
    const { next, observe, time } = this.options;
    const { process, wall } = next();
    const { command } = change;
    const id = actorId(change.id);
    process?.life.enter(async () => {
      observe({ kind: "commanding", id, command });
      const asking = this.#ask(`${command} ${id}`);
      const askedAtMs = time.nowMs;
      const answer = await process.system.ref<JobMessage, JobReply>(JOB_KIND, id)
        .ask(messageOf(change, wall.nowMs()));
      if (command === "purge") sweepPurged(process);
      const outcome: Commanded = process.life.dead ? { kind: "unanswered" } : answer;
      const alone = asking.over(outcome);
      observe({ kind: "commanded", id, command, askedAtMs, alone, outcome });
    });
  }

  /** Sends a team's command to a job that may belong to another team; the answer is ignored. */
  commandAs({ id, command, team }: PlannedTeamCommand): void {
    const { next, observe } = this.options;
    const { process } = next();
    process?.life.enter(() => {
      const job = actorId(id);
      observe({ kind: "team-commanding", id: job, command, team });
      const onBehalfOf = { namespaces: [team] };
      void process.system.ref<JobMessage, JobReply>(JOB_KIND, job)
        .ask({ kind: command, onBehalfOf });
    });
  }

  /**
   * Records a request; `over` tells whether it was the only one of its kind while it lasted. A request with an unknown
   * outcome may be handled at any time later: it never ends.
   */
  #ask(question: string): { over: (outcome: Commanded) => boolean } {
    const open = this.#asking.getOrInsertComputed(question, () => new Set());
    const mine = { alone: open.size === 0 };
    for (const other of open) other.alone = false;
    open.add(mine);
    return {
      over: ({ kind }) => {
        if (kind !== "deadline" && kind !== "unanswered") open.delete(mine);
        return mine.alone;
      },
    };
  }

  #requestOf(job: PlannedJob, machine: Machine): JobDraft {
    const { mutation } = this.options;
    let draft = this.#requests.get(job.id);
    if (!draft) {
      const nowMs = machine.wall.nowMs();
      const spec = specOf(job, nowMs);
      const id = actorId(job.id);
      draft = draftOfJob(spec, { id, nowMs });
      const deadline = draftOfDeadline(spec, { id, nowMs });
      if (deadline !== undefined) this.#deadlines.set(job.id, deadline);
      draft = mutation?.draft?.(draft) ?? draft;
      this.#requests.set(job.id, draft);
    }
    return draft;
  }
}

function messageOf({ command, changes = {} }: PlannedChange, nowMs: number): JobMessage {
  switch (command) {
    case "rerun":
      return { kind: "retry", fromStart: true };
    case "update": {
      const { delayMs, attempts, ...same } = changes;
      return {
        kind: command,
        changes: {
          ...same,
          ...(delayMs !== undefined && { runAtMs: nowMs + delayMs }),
          ...(attempts !== undefined && { retry: { attempts } }),
        },
      };
    }
    default:
      return { kind: command };
  }
}

/** As the gateway does; the rest is deleted when it expires. */
function sweepPurged({ life, system }: SimProcess): void {
  if (life.dead) return;
  void system.sweep({ nowMs: PURGED_EXPIRE_AT_MS, limit: 10 }).catch(() => {});
}

/** The draft of a deadline precedes its job (deadline.DL2). */
async function submit(
  process: SimProcess,
  draft: JobDraft,
  deadline: JobDraft | undefined,
): Promise<Submitted> {
  try {
    if (deadline !== undefined) await process.system.create(deadline);
    if (process.life.dead) return { kind: "unknown" };
    const { kind } = await process.system.create(draft);
    if (process.life.dead) return { kind: "unknown" };
    if (kind === "created") return { kind };
    const found = await process.system.read(draft.id);
    if (process.life.dead) return { kind: "unknown" };
    return { kind: "exists", same: found?.body === draft.body };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    const open = process.life.dead || error.ambiguous || error.op !== "store.apply";
    return open ? { kind: "unknown" } : { kind: "refused", code: error.code };
  }
}

function specOf(job: PlannedJob, nowMs: number): JobSpec {
  const { name, queue, priority, retry, timeoutMs, retention, concurrencyKey = null } = job;
  return {
    ...SPEC_DEFAULTS,
    name,
    payload: job.payload ?? SPEC_DEFAULTS.payload,
    queue,
    priority,
    runAtMs: nowMs + job.delayMs,
    retry,
    timeoutMs,
    sla: job.sla ?? SPEC_DEFAULTS.sla,
    delivery: job.atMostOnce ? "at-most-once" : "at-least-once",
    retention,
    concurrencyKey,
    ...(job.expiresMs !== undefined && { expiry: { afterMs: job.expiresMs } }),
  };
}
