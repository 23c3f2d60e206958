/**
 * Submissions of a node: parses the submissions of handlers like requests, and runs the relays that insert jobs in
 * other shards.
 * @module
 */
import type { VersionGate } from "../../services/versions/version_gate.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { AttemptOrder } from "../../actors/job/attempt/attempt.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import { laneOf } from "../../actors/job/codec.ts";
import type { Quotas } from "../../actors/job/quota/quotas_driver.ts";
import type { RetryPolicy } from "../../actors/job/spec.ts";
import type { ReadSubmission } from "../../actors/job/submitting/submit_call.ts";
import { RELAY_HANDLER, RELAY_QUEUE } from "../../actors/job/submitting/relay.ts";
import type { Config } from "../../config/schema.ts";
import type { JobDefaults, OptionsOf, QueueOf } from "../../gateway/jobs/job_request.ts";
import { readSubmission } from "./handler_submission.ts";
import type { SubmissionDeps } from "../../services/jobs/submit/needs.ts";
import type { RefusalDeps } from "../sql_jobs/refusal.ts";
import { relayHandlerWithQuotas } from "../sql_jobs/relays.ts";

/** Relays that run at once on a node, besides its slots. */
const RELAYS_MAX = 16;

/** The capacity for relays on every node, besides its slots. */
export const RELAY_CAPACITY = { [laneOf(RELAY_QUEUE)]: RELAYS_MAX } as const;

export interface SubmissionsOptions extends SubmissionDeps, Pick<RefusalDeps, "events" | "log"> {
  readonly config: Pick<Config, "retention" | "limits" | "jobs">;
  readonly quotas: Quotas;
  /** Retry rules of the loaded handlers, by name. */
  readonly retries: ReadonlyMap<string, RetryPolicy>;
  readonly queueOf: QueueOf;
  readonly optionsOf: OptionsOf;
  readonly keyRules: JobDefaults["keyRules"];
  readonly versions: VersionGate;
}

/** The parser of submissions, and the handler of relays. */
export function submissionsOf(
  { config, retries, queueOf, optionsOf, keyRules, quotas, versions, ...deps }: SubmissionsOptions,
): {
  readonly defaults: JobDefaults;
  readonly read: ReadSubmission;
  /** As `read`, but takes nothing of a quota. */
  readonly check: ReadSubmission;
  readonly handlers: ReadonlyMap<string, InlineRun>;
  /** Called when an attempt begins, because quotas may apply to its submissions. */
  readonly began: (order: AttemptOrder) => void;
} {
  const { retention } = config;
  const valueBytesMax = config.limits.valueKiB * 1024;
  const defaults: JobDefaults = {
    retention,
    valueBytesMax,
    retryOf: (name: string) => retries.get(name),
    inheritsPriority: config.jobs.finishStartedFirst,
    queueOf,
    optionsOf,
    keyRules,
    allows: (feature) => versions.allows(feature),
  };
  return {
    defaults,
    read: readSubmission(defaults, quotas),
    check: readSubmission(defaults),
    handlers: new Map([[
      RELAY_HANDLER,
      relayHandlerWithQuotas({ ...deps, quotas, areAccepted: true }),
    ]]),
    began: ({ submitter }) => {
      // If the count fails, the previous one is used.
      if (submitter !== undefined && quotas.holds(submitter)) {
        void quotas.count().catch(reportIfBug);
      }
    },
  };
}
