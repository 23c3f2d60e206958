/**
 * Signed: the services with the caller's name on what he submits, changes and cancels.
 *
 * A schedule's jobs have the name of who made it what it is, a flow's that of who submitted it.
 * @module
 */
import { withJobs } from "../../actors/flow/spec.ts";
import { withEachJob } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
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
  return {
    submit: (spec, naming) => jobs.submit({ ...spec, submitter: by }, naming),
    command: (id, command, terms) => jobs.command(id, command, { ...terms, by }),
    update: (id, changes, asked) => jobs.update(id, changes, { ...asked, by }),
    bulk: (request) => jobs.bulk({ ...request, by }),
    get: (id) => jobs.get(id),
    list: (query) => jobs.list(query),
    counts: () => jobs.counts(),
    matches: (query) => jobs.matches(query),
    failures: (query) => jobs.failures(query),
    purge: (id, asked) => jobs.purge(id, asked),
    logs: (id, query) => jobs.logs(id, query),
    steps: (id) => jobs.steps(id),
    queue: (name) => jobs.queue(name),
    queueSettings: () => jobs.queueSettings(),
    setQueue: (settings) => jobs.setQueue(settings),
    queueUse: (settings) => jobs.queueUse(settings),
    handlers: () => jobs.handlers(),
    feed: jobs.feed,
  };
}

function schedulesWithCallerName(schedules: ScheduleService, submitter: string): ScheduleService {
  const sign = (spec: ScheduleSpec) => withEachJob(spec, (job) => ({ ...job, submitter }));
  return {
    create: (spec, id) => schedules.create(sign(spec), id),
    replace: (id, spec) => schedules.replace(id, sign(spec)),
    get: (id) => schedules.get(id),
    list: (query) => schedules.list(query),
    pause: (id, note) => schedules.pause(id, note),
    resume: (id) => schedules.resume(id),
    remove: (id) => schedules.remove(id),
    trigger: (id) => schedules.trigger(id),
    backfill: (id, range) => schedules.backfill(id, range),
    next: (id, options) => schedules.next(id, options),
    preview: (spec, options) => schedules.preview(spec, options),
    occurrences: (id, query) => schedules.occurrences(id, query),
  };
}

function flowsWithCallerName(flows: FlowService, by: string): FlowService {
  return {
    create: (plan, naming) =>
      flows.create(withJobs(plan, (job) => ({ ...job, submitter: by })), naming),
    get: (id) => flows.get(id),
    list: (query) => flows.list(query),
    cancel: (id) => flows.cancel(id, { by }),
    retry: (id) => flows.retry(id, { by }),
  };
}
