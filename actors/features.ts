/**
 * Features: the list of all of them (feature.ts), and what follows from it.
 * @module
 */
import type { Snapshot } from "../runtime/snapshot.ts";
import type { StoredKinds } from "../runtime/unreadable.ts";
import { alertFeature } from "./alert/feature.ts";
import { apiKeyFeature } from "./api_key/feature.ts";
import { calendarFeature } from "./calendar/feature.ts";
import { deadlineFeature } from "./deadline/feature.ts";
import { declarationFeature } from "./declaration/feature.ts";
import type { Feature, FeatureNode, ReservedIds } from "./feature.ts";
import { flowFeature } from "./flow/feature.ts";
import { historyFeature } from "./history/feature.ts";
import { jobFeature } from "./job/feature.ts";
import { limiterFeature } from "./limiter/feature.ts";
import { orderedKeyFeature } from "./order/feature.ts";
import { queueFeature } from "./queue/feature.ts";
import { scheduleFeature } from "./schedule/feature.ts";
import { sessionFeature } from "./session/feature.ts";
import { tenantFeature } from "./tenant/feature.ts";
import { timedPauseFeature } from "./timed_pause/feature.ts";
import { uniqueKeyFeature } from "./unique/feature.ts";
import { webhookFeature } from "./webhook/feature.ts";

const FEATURES = {
  queues: queueFeature,
  alerts: alertFeature,
  history: historyFeature,
  jobs: jobFeature,
  orderedKeys: orderedKeyFeature,
  deadlines: deadlineFeature,
  webhooks: webhookFeature,
  calendars: calendarFeature,
  schedules: scheduleFeature,
  uniqueKeys: uniqueKeyFeature,
  flows: flowFeature,
  limiters: limiterFeature,
  declarations: declarationFeature,
  keys: apiKeyFeature,
  sessions: sessionFeature,
  timedPauses: timedPauseFeature,
  tenants: tenantFeature,
};

const ALL: readonly Feature[] = Object.values(FEATURES);

/** Every kind of record in the store. Searches, `orrery doctor` and the check before a commit go by it. */
export const STORED_KINDS: StoredKinds = Object.assign({}, ...ALL.map(({ kinds }) => kinds));

/** The forms of ids that users can't choose for their jobs. */
export const RESERVED_IDS: readonly ReservedIds[] = ALL.flatMap((one) => one.reservedIds ?? []);

/** The names of the journals that `snapshot` may have. */
export function journalsOf(snapshot: Snapshot): readonly string[] {
  return STORED_KINDS[snapshot.kind]?.journals?.(snapshot) ?? [];
}

type Names = keyof typeof FEATURES;

/** What the features of a node have returned, by their names. */
export type FeatureParts = {
  readonly [Name in Names]: typeof FEATURES[Name] extends { install(node: never): infer Parts }
    ? Parts
    : undefined;
};

/** The services that features bring along, by their names. */
export type FeatureServices = {
  readonly [Name in Names as FeatureParts[Name] extends { service: unknown } ? Name : never]:
    FeatureParts[Name] extends { service: infer Service } ? Service : never;
};

/** Installs every feature on a node. */
export function installFeatures(given: Omit<FeatureNode, "partsOf">): FeatureParts {
  const installed = new Map<object, unknown>();
  const partsOf = <Parts>(feature: Pick<Feature<Parts>, "install">): Parts => {
    if (!installed.has(feature)) installed.set(feature, feature.install?.({ ...given, partsOf }));
    return installed.get(feature) as Parts;
  };
  const all = Object.entries<Feature>(FEATURES).map(([name, one]) => [name, partsOf(one)]);
  return Object.fromEntries(all);
}

export function servicesOfFeatures(parts: FeatureParts): FeatureServices {
  const all = Object.entries(parts as Readonly<Record<string, { service?: unknown } | undefined>>);
  const services = all.flatMap(([name, one]) => one?.service ? [[name, one.service]] : []);
  return Object.fromEntries(services);
}
