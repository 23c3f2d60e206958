/**
 * KeyLimits: the services as a key has them that may have only some handlers run, or only so many jobs wait.
 *
 * Intuition: whatever makes a job run, or run again, is asked for its name first; reading, cancelling and deleting are
 * the affair of scopes and namespaces. How many jobs wait is looked at where jobs are made (actors/job/quota): they carry
 * what they are held to.
 *
 * Invariants: access.KL1. No request of the key makes a job of another name run, except Celery's remote control, which
 * runs no work (queue.OT1), as far as that only asks or revokes. access.KL2. Its jobs, those of its
 * schedules and flows, and what their handlers submit, know the key's limits.
 * @module
 */
import { readFlowJob } from "../../actors/flow/codec.ts";
import { jobsOfPlan, withJobs } from "../../actors/flow/spec.ts";
import type { JobLimits, JobSpec } from "../../actors/job/spec.ts";
import {
  isControlAmendment,
  isControlChange,
  isRemoteControl,
} from "../../actors/queue/own_traffic.ts";
import { jobsOf, withEachJob } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { decorate } from "../decorate.ts";
import type { FlowService } from "../flows/service.ts";
import type { ScheduleService } from "../schedules/service.ts";
import type { RetryOptions } from "../jobs/requests.ts";
import type { JobService, Submission } from "../jobs/service.ts";
import { layer } from "../jobs/submit/lists.ts";
import { changingCommandOf, isOpaqueCommand } from "./celery_commands.ts";
import type { KeyLimits } from "./permissions.ts";
import { Refused } from "../refused.ts";
import type { CallerServices } from "./caller.ts";

/** Throws {@link Refused} for a job that may not be run. */
type AssertHandlerAllowed = (name: string) => void;

/** `services`, held to `limits` (access.KL1, access.KL2). */
export function withKeyLimits(
  { jobs, schedules, flows }: CallerServices,
  { handlers, waitingMax }: KeyLimits,
): CallerServices {
  if (handlers === null && waitingMax === null) return { jobs, schedules, flows };
  const limits: JobLimits = { handlers, waitingMax };
  const demand: AssertHandlerAllowed = (name) => {
    if (handlers === null || handlers.includes(name)) return;
    throw new Refused("not-permitted", `the key is not allowed to run ${name}`);
  };
  return {
    jobs: limitedJobs(jobs, { assertHandler: demand, limits }),
    schedules: limitedSchedules(schedules, { assertHandler: demand, limits }),
    flows: limitedFlows(flows, { assertHandler: demand, limits }),
  };
}

/** What a key is held to. */
interface KeyRestrictions {
  readonly assertHandler: AssertHandlerAllowed;
  readonly limits: JobLimits;
}

function limitedJobs(
  jobs: JobService,
  { assertHandler, limits }: KeyRestrictions,
): JobService {
  const { handlers } = limits;
  const demandOf = async (id: string, isExempt?: (spec: JobSpec) => boolean) => {
    const record = handlers === null ? undefined : await jobs.get(id);
    if (record !== undefined && !isExempt?.(record.job.spec)) assertHandler(record.job.spec.name);
  };
  const limit = <Terms extends RetryOptions>(terms: Terms): Terms =>
    handlers === null ? terms : { ...terms, allowedHandlers: handlers };
  const limited = (submission: Submission): Submission => {
    const isExempt = submission.naming.kind !== "gated" && isRemoteControl(submission.spec);
    if (!isExempt) assertHandler(submission.spec.name);
    else if (handlers !== null) assertOnlyAsksOrRevokes(submission.spec);
    return { ...submission, spec: { ...submission.spec, limits } };
  };
  return decorate(jobs, {
    submitAll: layer(
      limited,
      (allowed: readonly Submission[], answer) => jobs.submitAll(allowed, answer),
    ),
    findHolder: async (submission) => await jobs.findHolder(limited(submission)),
    command: async (id, command, terms) => {
      if (command !== "cancel" && command !== "revoke") await demandOf(id);
      return await jobs.command(id, command, command === "retry" ? limit(terms ?? {}) : terms);
    },
    update: async (id, changes, asked) => {
      await demandOf(id, (spec) => isControlChange(spec, changes));
      return await jobs.update(id, changes, asked);
    },
    amend: async (id, amendment, asked) => {
      await demandOf(id, (spec) => isControlAmendment(spec, amendment));
      return await jobs.amend(id, amendment, asked);
    },
    complete: async (id, request) => {
      await demandOf(id);
      return await jobs.complete(id, limit(request));
    },
    signal: async (id, signal) => {
      await demandOf(id);
      return await jobs.signal(id, signal);
    },
    dropSignals: async (id, choice) => {
      await demandOf(id);
      return await jobs.dropSignals(id, choice);
    },
    bulk: async (request) => {
      const { command, filter } = request;
      if ((command === "retry" || command === "run") && handlers !== null) {
        // The jobs of a failure group have one name.
        const name = filter.name ?? (filter.failure &&
          (await jobs.list({ filter: { failure: filter.failure }, order: "newest", limit: 1 }))
            .records[0]?.job.spec.name);
        if (name !== undefined) assertHandler(name);
        else if (request.ids !== undefined) {
          await Promise.all(request.ids.map((id) => demandOf(id)));
        } else {throw new Refused(
            "not-permitted",
            "this key is restricted to certain handlers, so the filter must include a name",
          );}
      }
      return await jobs.bulk(limit(request));
    },
    handlers: () => jobs.handlers().filter(({ name }) => handlers?.includes(name) ?? true),
    get: "passes",
    findUnique: "passes",
    list: "passes",
    counts: "passes",
    matches: "passes",
    failures: "passes",
    purge: "passes",
    logs: "passes",
    steps: "passes",
    timeline: "passes",
    stream: "passes",
    queue: "passes",
    queueSettings: "passes",
    setQueue: "passes",
    queueUse: "passes",
    isOrdered: "passes",
    feed: "passes",
  });
}

/** (access.KL1) */
function assertOnlyAsksOrRevokes(spec: JobSpec): void {
  if (isOpaqueCommand(spec)) {
    throw new Refused(
      "not-permitted",
      "this key is restricted to certain handlers, and a node can't check a command of Celery's " +
        "remote control that is pickled or compressed. Send it as plain JSON, or with a key " +
        "without handlers",
    );
  }
  const command = changingCommandOf(spec);
  if (command === undefined) return;
  throw new Refused(
    "not-permitted",
    "this key is restricted to certain handlers, so Celery's remote control may only ask and " +
      `revoke. Send the command "${command}" with a key without handlers`,
  );
}

function limitedSchedules(
  schedules: ScheduleService,
  { assertHandler, limits }: KeyRestrictions,
): ScheduleService {
  const limit = (spec: ScheduleSpec) => withEachJob(spec, (job) => ({ ...job, limits }));
  const demandAll = (spec: ScheduleSpec) => {
    for (const { name } of jobsOf(spec)) assertHandler(name);
  };
  const demandOf = async (id: string) => {
    const record = await schedules.get(id);
    if (record !== undefined) demandAll(record.schedule.spec);
  };
  return decorate(schedules, {
    create: async (spec, id) => {
      demandAll(spec);
      return await schedules.create(limit(spec), id);
    },
    replace: async (id, spec) => {
      demandAll(spec);
      return await schedules.replace(id, limit(spec));
    },
    resume: async (id) => {
      await demandOf(id);
      return await schedules.resume(id);
    },
    trigger: async (id, unlessRunSinceMs) => {
      await demandOf(id);
      return await schedules.trigger(id, unlessRunSinceMs);
    },
    backfill: async (id, range) => {
      await demandOf(id);
      return await schedules.backfill(id, range);
    },
    get: "passes",
    list: "passes",
    pause: "passes",
    remove: "passes",
    next: "passes",
    preview: "passes",
    occurrences: "passes",
  });
}

function limitedFlows(
  flows: FlowService,
  { assertHandler, limits }: KeyRestrictions,
): FlowService {
  const demandOf = async (id: string) => {
    const record = await flows.get(id);
    if (record !== undefined) {
      const { spec: { nodes, callback }, createdAtMs } = record.flow;
      const at = { createdAtMs, nowMs: createdAtMs };
      for (
        const job of [...nodes.map((node) => node.job), ...callback === null ? [] : [callback]]
      ) {
        assertHandler(readFlowJob(job, at).name);
      }
    }
  };
  return decorate(flows, {
    detach: async (id, edge) => {
      await demandOf(id);
      return await flows.detach(id, edge);
    },
    create: async (plan, naming) => {
      const jobs = jobsOfPlan(plan);
      for (const { job } of jobs) assertHandler(job.name);
      return await flows.create(withJobs(plan, (job) => ({ ...job, limits })), naming);
    },
    retry: async (id, asked) => {
      await demandOf(id);
      return await flows.retry(id, asked);
    },
    get: "passes",
    failedSince: "passes",
    parents: "passes",
    list: "passes",
    cancel: "passes",
    revoke: "passes",
  });
}
