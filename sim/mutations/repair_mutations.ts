/**
 * Mutations of retries and completions by hand.
 * @module
 */
import { decodeJob, encodeJob, encodeSpec, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { NO_WAITS } from "../../actors/job/waits/state.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import type { Mutation } from "./mutation.ts";

/** A repair repeats an effect, or its answer is untrue. */
export const REPAIR_MUTATIONS: readonly Mutation[] = [
  {
    name: "kept-keys-forgotten",
    breaks: "a child that is called again after an undo gets a new idempotency key",
    repairs: true,
    // No keys are kept of a child that has continued as new. The parent's own record is seldom loaded in time.
    wire: withLoadedJobs((job) =>
      job.spec.isAttached && job.state === "failed"
        ? { ...job, waits: { ...job.waits ?? NO_WAITS, continuedAtMs: job.finishedAtMs! } }
        : job
    ),
  },
  {
    name: "handled-child-retried",
    breaks: "a retry takes a child whose error its parent has handled for a job of its own",
    repairs: true,
    wire: withLoadedJobs((job) => {
      const { submittedBy: _, ...spec } = job.spec;
      return job.handled ? { ...job, spec } : job;
    }),
  },
  {
    name: "refused-completion-accepted",
    breaks: "a completion that has lost its race is answered as if it had won",
    repairs: true,
    relay: async (request, fetch) => {
      const response = await fetch(request);
      const isRefused = request.url.endsWith("/complete") && response.status === 409;
      return isRefused ? new Response(response.body) : response;
    },
  },
];

function withLoadedJobs(change: (job: JobState) => JobState): NonNullable<Mutation["wire"]> {
  return (store) => ({
    ...wrapStore(store, (_op, work) => work()),
    load: async (ids, options) =>
      (await store.load(ids, options)).map((stored) => {
        if (stored?.kind !== JOB_KIND || stored.body === "") return stored;
        const job = decodeJob(stored);
        const changed = change(job);
        return changed === job
          ? stored
          : { ...stored, ...encodeJob(changed), body: encodeSpec(changed) };
      }),
  });
}
