/**
 * Wiring: what a node gives its services, for tests that are about something else.
 * @module
 */
import { NO_QUOTAS } from "../../actors/job/testing/wiring.ts";
import type { FlowServiceDeps } from "../flows/flow_service.ts";
import type { JobServiceDeps } from "../jobs/job_service.ts";
import type { SubmissionDeps } from "../jobs/submit/needs.ts";
import type { ScheduleServiceDeps } from "../schedules/schedule_service.ts";
import type { Sealing } from "../secrets/encryption.ts";
import { type NamespaceSlots, QueueSettingsCache } from "../jobs/queue_settings_cache.ts";
import type { QueueSettings } from "../jobs/service.ts";
import { OPEN_GATE } from "../versions/version_gate.ts";

/** No job is for remote workers, and no id is used twice. */
export const PLAIN_SUBMISSIONS = {
  isForWorkers: () => false,
  newIncarnation: () => "first",
} satisfies Partial<SubmissionDeps>;

/** No handler declares anything or is missing, and due jobs wait only for a slot. */
export const PLAIN_JOBS = {
  ...PLAIN_SUBMISSIONS,
  declaredRetry: () => undefined,
  missing: () => () => null,
  versions: OPEN_GATE,
  waitCauses: { here: () => ({ kind: "slot" }), elsewhere: () => Promise.resolve(new Map()) },
} satisfies Partial<JobServiceDeps>;

export const PLAIN_FLOWS = {
  isOrdered: () => false,
  quotas: NO_QUOTAS,
  hasHold: () => false,
  newIncarnation: () => "first",
} satisfies Partial<FlowServiceDeps>;

export const PLAIN_SCHEDULES = {
  quotas: NO_QUOTAS,
  alertRules: () => [],
} satisfies Partial<ScheduleServiceDeps>;

/** Secrets are stored as they are. */
export const NO_SEALING: Sealing = { sealer: () => null, open: (text) => text };

export function plainQueueCache(
  configured: readonly QueueSettings[] = [],
  namespaces: readonly NamespaceSlots[] = [],
): QueueSettingsCache {
  return new QueueSettingsCache(configured, namespaces);
}
