/**
 * Workers of a node: connects the attempts of remote workers with its metrics, traces and submissions.
 * @module
 */
import type { WorkerKey } from "../actors/declaration/worker_handler.ts";
import { SUBMITTED_ACTORS_MAX, TOO_MANY_SUBMITTED } from "../actors/job/submitting/submission.ts";
import { GivenIds } from "../actors/job/submitting/pairing.ts";
import { type ReadSubmission, SubmissionRefused } from "../actors/job/submitting/submit_call.ts";
import { covers } from "../actors/queue/namespaces.ts";
import type { AttemptHooks } from "../dispatch/workers/attempt_hooks.ts";
import { Submissions } from "../executor/submissions/submissions.ts";
import type { submissionsOf } from "./executor/submissions.ts";
import type { Metrics } from "./metrics/metrics.ts";
import { AttemptTraces } from "./traces/attempt_traces.ts";
import type { NodeTraces } from "./traces/node_traces.ts";

export function workerHooks(
  { submissions, metrics, traces }: {
    readonly submissions: ReturnType<typeof submissionsOf>;
    readonly metrics?: Metrics | undefined;
    readonly traces?: NodeTraces | undefined;
  },
): AttemptHooks {
  const spans = traces && new AttemptTraces(traces);
  const idsOfReruns = new WeakMap<object, GivenIds>();
  return {
    began: (order) => {
      submissions.began(order);
      metrics?.attempts.began(order);
      return spans?.traced(order) ?? order;
    },
    reports: (reports) => {
      const measured = metrics?.attempts.before(reports) ?? reports;
      return spans?.reports(measured) ?? measured;
    },
    check: (order, { call, number, key }) => {
      const { key: { jobId }, submitter } = order;
      if (submitter === undefined) throw new SubmissionRefused("this job can submit no others");
      // The attempt's end counts them all, but this stops the handler at the line that submits too many.
      if ((call.step?.[2] ?? number) > SUBMITTED_ACTORS_MAX) {
        throw new SubmissionRefused(TOO_MANY_SUBMITTED);
      }
      const read = withinKey(submissions.check, key);
      const submission = read(call, { jobId, submitter, count: number });
      if (submitter.earlier === undefined) return submission.id;
      const ids = idsOfReruns.get(order) ?? new GivenIds(submitter.earlier);
      idsOfReruns.set(order, ids);
      return ids.of(submission);
    },
    checkWaits: (order, request, key) =>
      new Submissions(withinKey(submissions.read, key)).check(order, request),
    complete: (order, { result, calls, key }) =>
      new Submissions(withinKey(submissions.read, key)).complete(order, { result, calls }),
  };
}

/** A worker submits nothing beyond its own key, whatever the key behind its job allows. */
function withinKey(read: ReadSubmission, { namespaces, handlers }: WorkerKey): ReadSubmission {
  return (call, origin) => {
    const submission = read(call, origin);
    const { queue, name } = submission.job;
    if (!covers(namespaces, queue)) {
      throw new SubmissionRefused(`queue: ${queue} is outside the namespaces of the worker's key`);
    }
    if (handlers?.includes(name) === false) {
      throw new SubmissionRefused(`name: the worker's key doesn't allow the handler ${name}`);
    }
    return submission;
  };
}
