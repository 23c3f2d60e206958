/**
 * CallerName: the services with the caller's name on what is submitted, changed and cancelled.
 *
 * A schedule's jobs have the name of who made it what it is, a flow's that of who submitted it.
 * @module
 */
import { withJobs } from "../../actors/flow/spec.ts";
import { withEachJob } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { decorate } from "../decorate.ts";
import type { FlowService } from "../flows/service.ts";
import type { ScheduleService } from "../schedules/service.ts";
import type { JobService } from "../jobs/service.ts";
import type { CallerServices } from "./caller.ts";

/** `services`, used by `name`. */
export function withCallerName(
  { jobs, schedules, flows }: CallerServices,
  name: string,
): CallerServices {
  return {
    jobs: jobsWithCallerName(jobs, name),
    schedules: schedulesWithCallerName(schedules, name),
    flows: flowsWithCallerName(flows, name),
  };
}

function jobsWithCallerName(jobs: JobService, by: string): JobService {
  return decorate(jobs, {
    submitAll: (submissions, answer) =>
      jobs.submitAll(
        submissions.map((one) => ({ ...one, spec: { ...one.spec, submitter: by } })),
        answer,
      ),
    command: (id, command, terms) => jobs.command(id, command, { ...terms, by }),
    update: (id, changes, asked) => jobs.update(id, changes, { ...asked, by }),
    complete: (id, request) => jobs.complete(id, { ...request, by }),
    amend: (id, amendment, asked) => jobs.amend(id, amendment, { ...asked, by }),
    bulk: (request) => jobs.bulk({ ...request, by }),
    get: "passes",
    findHolder: "passes",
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
    signal: "passes",
    dropSignals: "passes",
    queue: "passes",
    queueSettings: "passes",
    setQueue: "passes",
    queueUse: "passes",
    isOrdered: "passes",
    handlers: "passes",
    feed: "passes",
  });
}

function schedulesWithCallerName(schedules: ScheduleService, submitter: string): ScheduleService {
  const sign = (spec: ScheduleSpec) => withEachJob(spec, (job) => ({ ...job, submitter }));
  return decorate(schedules, {
    create: (spec, id) => schedules.create(sign(spec), id),
    replace: (id, spec) => schedules.replace(id, sign(spec)),
    get: "passes",
    list: "passes",
    pause: "passes",
    resume: "passes",
    remove: "passes",
    trigger: "passes",
    backfill: "passes",
    next: "passes",
    preview: "passes",
    occurrences: "passes",
  });
}

function flowsWithCallerName(flows: FlowService, by: string): FlowService {
  return decorate(flows, {
    create: (plan, naming) =>
      flows.create(withJobs(plan, (job) => ({ ...job, submitter: by })), naming),
    cancel: (id) => flows.cancel(id, { by }),
    retry: (id) => flows.retry(id, { by }),
    get: "passes",
    failedSince: "passes",
    parents: "passes",
    list: "passes",
    detach: "passes",
    revoke: "passes",
  });
}
