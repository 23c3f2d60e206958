/**
 * FailureJobs: the id, the queue and the options of the job that a handler's `onFailure` names.
 *
 * They are those of an undo, but nothing can refuse them, because no attempt is left to hear of that.
 * Not here: when it is created, and its payload (actors/job/failure/on_failure.ts).
 * @module
 */
import type { FailureSource } from "../actors/job/failure/on_failure.ts";
import { RETRY_DEFAULT, TEMPLATE_DEFAULTS } from "../actors/job/spec.ts";
import { companionId } from "../actors/job/submitting/ids.ts";
import { submittedName } from "../actors/job/submitting/names_driver.ts";
import type { Submission } from "../actors/job/submitting/submission.ts";
import { covers } from "../actors/queue/namespaces.ts";
import { followsPriority, type JobDefaults } from "../gateway/jobs/job_request.ts";
import { currentJob } from "../gateway/schedules/own_options.ts";

/** `defaults` are those of the jobs that handlers submit. */
export function failureJobOf(
  { id, spec, createdAtMs, version }: FailureSource,
  defaults: JobDefaults,
): Submission | undefined {
  const name = defaults.optionsOf?.(spec.name, spec.queue)?.onFailure;
  if (typeof name !== "string") return undefined;
  const { namespaces = null } = spec;
  const declared = defaults.queueOf?.(name, namespaces);
  const queue = declared !== undefined && covers(namespaces, declared) ? declared : spec.queue;
  const { metadata, ...job } = currentJob({
    ...TEMPLATE_DEFAULTS,
    name,
    queue,
    retry: defaults.retryOf(name) ?? RETRY_DEFAULT,
    retention: defaults.retention,
    ownOptions: {},
  }, defaults);
  const collects = defaults.optionsOf?.(name, queue)?.collect !== undefined;
  const own = submittedName(id, { series: `${createdAtMs} ${version}` }, "onFailure");
  return {
    id: companionId(id, own),
    job: {
      ...job,
      ...(metadata && { metadata: { ...metadata, ...spec.metadata } }),
      ...(collects && { collect: false }),
    },
    runAtMs: null,
    delayMs: 0,
    ...(followsPriority({ name }, queue, defaults) && { followsPriority: true }),
  };
}
