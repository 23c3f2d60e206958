/**
 * VersionGate: tells whether every node of the cluster knows a feature of the release in development.
 *
 * The gate is closed until a starting node has read the sessions, which it does before it loads handlers. It is always
 * open on a node that is alone.
 * @module
 */
import { VERSION } from "../../runtime/version.ts";
import { isOlder } from "../../runtime/version_order.ts";
import type { FeatureName } from "./features.ts";

/** Another node of the cluster. */
export interface NodeVersion {
  readonly node: string;
  /** Null: it isn't known yet. */
  readonly version: string | null;
}

/** As {@link VersionGate.allows}. */
export type Allows = (feature: FeatureName) => boolean;

/** The end of a refusal while the gate is closed. That must ask for another try: it may be closed only because a node starts. */
export const NEEDS_UPGRADE =
  "can't be used until every node of the cluster has been upgraded: see orrery nodes";

export class VersionGate {
  /** `others` must be cheap. It returns undefined until the store's sessions have been read. */
  constructor(private readonly others: () => readonly NodeVersion[] | undefined) {}

  /** All features have the same answer. The name makes the compiler find each use when its row is removed. */
  allows(_feature: FeatureName): boolean {
    return this.others()?.every(({ version }) => isUpgraded(version)) ?? false;
  }
}

/** Tells whether a node of this version has the features of the release in development. */
export function isUpgraded(version: string | null): boolean {
  return version !== null && !isOlder(version, RELEASE);
}

/** Patch releases add no features. */
const RELEASE = VERSION.replace(/^(\d+\.\d+).*/, "$1.0");

/** The gate of a node without a cluster. */
export const OPEN_GATE: VersionGate = new VersionGate(() => []);
