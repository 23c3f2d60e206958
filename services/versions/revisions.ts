/**
 * Revisions: the latest revision of the worker protocol that every node of the cluster knows.
 * @module
 */
import {
  FIRST_REVISION,
  HOLD_REVISION,
  MAX_FAILURES_REVISION,
  ORDER_REVISION,
  REVISION,
  STARTS_REVISION,
  STREAM_REVISION,
} from "../../actors/job/attempt/waits.ts";
import type { FeatureName } from "./features.ts";
import type { VersionGate } from "./version_gate.ts";

/** Each revision with the feature that came with it. The latest comes first. */
const REVISIONS: readonly { readonly revision: number; readonly feature: FeatureName }[] = [
  { revision: MAX_FAILURES_REVISION, feature: "max-failures" },
  { revision: STREAM_REVISION, feature: "streams" },
  { revision: ORDER_REVISION, feature: "workflows-5" },
  { revision: STARTS_REVISION, feature: "workflows-4" },
  { revision: HOLD_REVISION, feature: "workflows-3" },
  { revision: REVISION, feature: "workflows-2" },
];

export function commonRevision(versions: Pick<VersionGate, "allows">): number {
  for (const { revision, feature } of REVISIONS) if (versions.allows(feature)) return revision;
  return FIRST_REVISION;
}
