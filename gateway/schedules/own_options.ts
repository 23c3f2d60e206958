/**
 * OwnOptions: tells the options that a schedule has named for a job from those of its handler, which can change.
 * @module
 */
import type { DefaultOptionName } from "../../actors/job/default_options.ts";
import { ownRulesOf } from "../../actors/job/retry_policy.ts";
import type { JobTemplate } from "../../actors/job/spec.ts";
import {
  defaultQueue,
  isCopy,
  type JobDefaults,
  jobTemplate,
  type JobTemplateRequest,
} from "../jobs/job_request.ts";
import { optionsView } from "./schedule_view.ts";

/** The options that follow the handler, and their fields in a template. */
const FIELDS = {
  priority: "priority",
  expires: "expiry",
  sla: "sla",
  delivery: "delivery",
  tags: "tags",
  retention: "retention",
  concurrencyKey: "concurrencyKey",
  metadata: "metadata",
  maxPostponements: "maxPostponements",
} as const satisfies Record<Exclude<DefaultOptionName, "collect">, keyof JobTemplate>;

/** `made`, which comes from `request`, with its `ownOptions`. `asShown`: how a job is kept and shown, if not as it was made. */
export function withOwnOptions(
  made: JobTemplate,
  request: JobTemplateRequest,
  { defaults, asShown = (job) => job }: {
    readonly defaults: JobDefaults;
    readonly asShown?: (job: JobTemplate) => JobTemplate;
  },
): JobTemplate {
  const job = asShown(made);
  // A schedule that was shown and is sent back has its handler's values too.
  const ofHandler = isCopy(request) ? withOnly({}, job, defaults) : undefined;
  const plain = ofHandler && asShown(ofHandler);
  const isOwn = ([name, field]: [string, keyof JobTemplate]) =>
    name === "delivery" && job.delivery === "at-least-once"
      ? job.hasOwnDelivery
      : plain === undefined || JSON.stringify(plain[field]) !== JSON.stringify(job[field]);
  const own = Object.entries(FIELDS).filter(isOwn)
    .map(([name]) => [name, request[name as keyof typeof FIELDS]])
    .filter(([, value]) => value !== undefined);
  return { ...job, ownOptions: Object.fromEntries(own) };
}

/** `job` with the options that its handler declares now. One that was stored without `ownOptions` stays as it is. */
export function currentJob(
  { ownOptions, ...job }: JobTemplate,
  defaults: JobDefaults,
): JobTemplate {
  const now = ownOptions && withOnly(ownOptions, job, defaults);
  if (now === undefined) return job;
  const { expiry: _, metadata: _metadata, maxPostponements: _max, followsPriority, ...rest } = job;
  // A priority that the handler has declared meanwhile goes before that of a flow.
  const follows = followsPriority && now.priority === 0 && { followsPriority };
  const options = Object.values(FIELDS).filter((field) => now[field] !== undefined)
    .map((field) => [field, now[field]]);
  return { ...rest, ...follows, ...Object.fromEntries(options) };
}

/**
 * The options of `job` that don't come from its handler, in the words of the request. It isn't stored whether the queue
 * was named, so that counts as the handler's if it is the same.
 */
export function ownOptionsView(job: JobTemplate, defaults: JobDefaults): Record<string, unknown> {
  const shown = optionsView(job);
  const named: Record<string, unknown> | undefined = job.ownOptions && { ...job.ownOptions };
  const plain = withOnly({}, job, defaults);
  const options = Object.entries(FIELDS).map(([name, field]) => {
    if (named !== undefined) {
      return [name, name === "expires" ? named[name] && shown[name] : named[name]];
    }
    const isOwn = JSON.stringify(plain?.[field]) !== JSON.stringify(job[field]);
    return [name, isOwn ? shown[name] : undefined];
  });
  const retry = {
    ...Object.fromEntries(ownRulesOf(job.retry)),
    ...(job.exhausted && { exhausted: job.exhausted }),
    ...(job.retry.inherited && { inherit: true }),
  };
  return {
    ...shown,
    ...Object.fromEntries(options),
    queue: job.queue === defaultQueue(job.name, defaults) ? undefined : job.queue,
    retry: Object.keys(retry).length === 0 ? undefined : retry,
  };
}

/** A job of this handler and queue with only these validated options. Undefined: it would be refused. */
function withOnly(options: object, { name, queue }: JobTemplate, defaults: JobDefaults) {
  const made = jobTemplate({ ...options, name, queue, payload: [], collect: false }, defaults);
  return made.ok ? made.template : undefined;
}
