/**
 * Gated services: requests that use a feature are refused while a node of the cluster is too old for it.
 * @module
 */
import {
  DESCRIBED_FEATURES,
  type Feature,
  type FeatureName,
  FEATURES,
  flowUses,
  scheduleUses,
} from "./features.ts";
import type { VersionGate } from "./version_gate.ts";
import type { IntroducedMethods } from "../../actors/features.ts";
import { updatedQueue } from "../../actors/queue/state.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { invariant } from "../../runtime/fault.ts";
import type { CallerServices } from "../access/caller.ts";
import { decorate } from "../decorate.ts";
import type { RetryOptions } from "../jobs/requests.ts";
import type { Submission } from "../jobs/service.ts";
import { layer, submitOne } from "../jobs/submit/lists.ts";
import { VersionRefused } from "../refused.ts";
import { hasSignal } from "../../actors/unique/spec.ts";

/** How long a request waits for the versions of nodes that have just started, and how often it looks, ms. */
const SETTLE_MS = 3_000;
const LOOK_EVERY_MS = 50;

export interface GateDeps {
  readonly versions: VersionGate;
  readonly clock: Pick<Clock, "after" | "wallMs">;
}

/** Rejects with `Refused` unless every node can read the feature. */
export function requireFeature(deps: GateDeps, name: FeatureName): Promise<void> {
  return requireUsed(deps, (feature) => feature === FEATURES[name]);
}

async function requireUsed(
  { versions, clock }: GateDeps,
  isUsed: (feature: Feature) => boolean,
): Promise<void> {
  for (let waitedMs = 0;; waitedMs += LOOK_EVERY_MS) {
    const refusal = versions.refusalOfAny(isUsed);
    if (refusal === null) return;
    if (refusal.kind === "older" || waitedMs >= SETTLE_MS) throw new VersionRefused(refusal);
    await delay(LOOK_EVERY_MS, { clock });
  }
}

/** Beside an older node, a rerun does only what that can go on with. */
async function withRerunGated<Terms extends Pick<RetryOptions, "fromStep">>(
  deps: GateDeps,
  terms: Terms,
): Promise<Terms> {
  const { fromStep } = terms;
  if (fromStep === undefined) return terms;
  if (fromStep.onlyFailed) await requireFeature(deps, "only-failed");
  await requireFeature(deps, fromStep.submitsChanged ? "from-step-2" : "from-step");
  if (deps.versions.allows("max-failures")) return terms;
  const older = !deps.versions.allows("from-step-2") && { hasOlderNodes: true };
  return { ...terms, fromStep: { ...fromStep, lacksMaxFailures: true, ...older } };
}

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/** No service has a method that the description of its feature doesn't name. */
type AllNamed<Services> = {
  readonly [Name in keyof Services & keyof IntroducedMethods]: Record<
    Exclude<keyof Services[Name], keyof IntroducedMethods[Name]>,
    "must be named in the feature's introduced.methods"
  >;
};

/** The services, with the `gatedMethods` of every feature's description refused while a node is too old for it. */
export function withGatedMethods<Services extends object>(
  services: Services & NoInfer<AllNamed<Services>>,
  deps: GateDeps,
): Services {
  const all = { ...services } as Record<string, Methods>;
  for (const feature of DESCRIBED_FEATURES) {
    for (const method of feature.gatedMethods) {
      const service = all[feature.name];
      invariant(service?.[method], `the service ${feature.name} has no method ${method} to gate`);
      all[feature.name] = decorate(service, {
        [method]: async (...args) => {
          await requireUsed(deps, (used) => used === feature);
          return await service[method]!(...args);
        },
      });
    }
  }
  return all as Services;
}

/** The services, with every job, schedule, flow and queue setting checked against the table of features. */
export function withVersionGate(
  { jobs, schedules, flows }: CallerServices,
  deps: GateDeps,
): CallerServices {
  const checkSchedule = (spec: ScheduleSpec) =>
    requireUsed(deps, (feature) => scheduleUses(feature, spec, deps.clock.wallMs()));
  return {
    jobs: decorate(jobs, {
      submitAll: layer((submission: Submission) => {
        const { spec, naming } = submission;
        const rule = naming.kind === "gated" ? naming.gate : undefined;
        const queuesOne = rule?.mode === "unique" &&
          (rule.ifRunning ?? rule.onConflict) === "queue-one";
        // An older node would cancel the displaced job even if it has started.
        const displaces = rule?.mode === "unique" && rule.ifDelayed !== undefined;
        const hasIdAndKey = naming.kind === "gated" && naming.id !== undefined;
        const isUsed = (feature: Feature) =>
          feature.job?.(spec) === true || queuesOne && feature === FEATURES["queue-one"] ||
          hasSignal(rule) && feature === FEATURES["key-signals"] ||
          displaces && feature === FEATURES["if-delayed"] ||
          hasIdAndKey && feature === FEATURES["id-with-unique"];
        if (deps.versions.refusalOfAny(isUsed) === null) return submission;
        return requireUsed(deps, isUsed).then(() => submitOne(jobs, submission));
      }, (allowed: readonly Submission[], answer) => jobs.submitAll(allowed, answer)),
      command: async (id, command, terms) => {
        const payload = terms?.payload;
        if (payload !== undefined) {
          await requireUsed(deps, ({ job }) => job?.({ payload }) === true);
        }
        if (command === "revoke") await requireFeature(deps, "revoke");
        if (terms?.resumesFlow) await requireFeature(deps, "resume-flow");
        if (terms?.acceptChange) await requireFeature(deps, "workflows-3");
        if (terms?.keepsTime) await requireFeature(deps, "keep-time");
        if (terms?.fromStart) await requireFeature(deps, "from-start");
        return await jobs.command(id, command, terms && await withRerunGated(deps, terms));
      },
      purge: async (id, asked) => {
        await requireFeature(deps, "purge");
        return await jobs.purge(id, asked);
      },
      amend: async (...asked) => {
        await requireFeature(deps, "amend");
        return await jobs.amend(...asked);
      },
      signal: async (id, signal) => {
        await requireFeature(deps, "waits");
        if (signal.waitKey !== undefined) await requireFeature(deps, "signal-keys");
        return await jobs.signal(id, signal);
      },
      dropSignals: async (id, choice) => {
        await requireFeature(deps, "drop-signals");
        return await jobs.dropSignals(id, choice);
      },
      bulk: async (request) => {
        if (request.resumesFlow) await requireFeature(deps, "resume-flow");
        if (request.acceptChange) await requireFeature(deps, "workflows-3");
        if (request.keepsTime) await requireFeature(deps, "keep-time");
        if (request.fromStart) await requireFeature(deps, "from-start");
        if (request.command === "purge") await requireFeature(deps, "purge");
        if (request.filter.queued) await requireFeature(deps, "purge-queued");
        if (request.command === "run" || request.spreadMs) await requireFeature(deps, "bulk-start");
        const older = !deps.versions.allows("bulk-passes") && { hasOlderNodes: true as const };
        return await jobs.bulk({ ...await withRerunGated(deps, request), ...older });
      },
      update: async (id, changes, asked) => {
        const { expiry, retry, ...rest } = changes;
        if (retry?.inherited) await requireFeature(deps, "inherited-retry");
        await requireUsed(
          deps,
          ({ job }) => job?.({ ...rest, ...(expiry && { expiry }) }) === true,
        );
        return await jobs.update(id, changes, asked);
      },
      setQueue: async (settings) => {
        if (settings.only === "reset") await requireFeature(deps, "queue-reset");
        await requireUsed(deps, ({ queue }) => queue?.(updatedQueue(settings)) === true);
        return await jobs.setQueue(settings);
      },
      get: "passes",
      findUnique: "passes",
      list: "passes",
      counts: "passes",
      matches: "passes",
      failures: "passes",
      logs: "passes",
      steps: "passes",
      timeline: "passes",
      stream: "passes",
      queue: "passes",
      queueSettings: "passes",
      queueUse: "passes",
      isOrdered: "passes",
      handlers: "passes",
      feed: "passes",
    }),
    schedules: decorate(schedules, {
      create: async (spec, id) => {
        await checkSchedule(spec);
        return await schedules.create(spec, id);
      },
      replace: async (id, spec) => {
        await checkSchedule(spec);
        return await schedules.replace(id, spec);
      },
      trigger: async (id, unlessRunSinceMs) => {
        if (unlessRunSinceMs !== undefined) await requireFeature(deps, "trigger-once");
        return await schedules.trigger(id, unlessRunSinceMs);
      },
      get: "passes",
      list: "passes",
      pause: "passes",
      resume: "passes",
      remove: "passes",
      backfill: "passes",
      next: "passes",
      preview: "passes",
      occurrences: "passes",
    }),
    flows: decorate(flows, {
      detach: async (id, edge) => {
        await requireFeature(deps, "upfront-flows");
        return await flows.detach(id, edge);
      },
      create: async (plan, naming) => {
        await requireUsed(deps, (feature) => flowUses(feature, plan));
        return await flows.create(plan, naming);
      },
      revoke: async (id, key) => {
        await requireFeature(deps, "revoke-in-flow");
        return await flows.revoke(id, key);
      },
      get: "passes",
      failedSince: "passes",
      parents: "passes",
      list: "passes",
      cancel: "passes",
      retry: "passes",
    }),
  };
}
