/**
 * Wiring: what a node gives its jobs, for tests that are about something else.
 * @module
 */
import { jobBehaviour } from "../behaviour.ts";
import { listKeyHash } from "../collect/receipts_driver.ts";
import { JobEvents } from "../events.ts";
import type { FanOutQuotas, QuotaAccount } from "../quota/quota_counter.ts";
import type { NodeSettings } from "../../node_settings.ts";
import type { JobTerms } from "../terms.ts";
import { ARM_AHEAD_MS } from "../../../runtime/limits.ts";

/** There is room for whatever comes. */
export const NO_QUOTAS: QuotaAccount & FanOutQuotas = {
  holds: () => false,
  count: () => Promise.resolve(),
  take: () => null,
  takeItems: () => null,
  takeOnlyChild: () => null,
  giveBack: () => {},
  change: () => null,
};

/** The settings of a node without a `cluster.json`. */
export const PLAIN_SETTINGS: NodeSettings = {
  jobs: { finishStartedFirst: false },
  workers: { probation: true, retryOnProbation: false },
  namespaces: {},
  tenants: { concurrency: null, rate: null },
};

/** A node that has every handler, runs them all itself, and pauses none. */
export const PLAIN_TERMS: JobTerms = {
  settings: PLAIN_SETTINGS,
  armAheadMs: ARM_AHEAD_MS,
  startOf: () => undefined,
  hasHandler: () => true,
  isPaused: () => false,
  runsAtMostOnce: () => false,
  declaresHold: () => false,
  maxPostponementsOf: () => undefined,
  collects: () => false,
  cancelAfterOf: () => undefined,
  requiresKey: () => false,
  mayMarkHandled: () => true,
  mayPageSignals: () => true,
  mayKeepKeys: () => true,
  mayAwaitSchedule: () => true,
  failureJobOf: () => undefined,
  lastPassed: () => undefined,
  failsOnMismatch: false,
  beginTrace: undefined,
  isForWorkers: () => false,
  isOrdered: () => false,
  tieBreaker: { take: (dueMs) => dueMs - 1 },
  listKeyOf: listKeyHash,
  keyRules: {
    inherits: () => false,
    isOrdered: () => false,
  },
  claimSandbox: () => "ready",
  events: new JobEvents(),
};

/** Jobs on such a node. */
export function plainJobBehaviour(terms: Partial<JobTerms> = {}): ReturnType<typeof jobBehaviour> {
  return jobBehaviour({ ...PLAIN_TERMS, events: new JobEvents(), ...terms });
}
