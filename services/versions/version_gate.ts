/**
 * VersionGate: tells whether every node of the cluster can read a feature.
 *
 * The store's sessions say which nodes there are and, since 0.3.0, which version each runs. The versions of older nodes
 * come by gossip; until then they count as too old for everything. The gate is closed until a starting node has read
 * the sessions, which it does before it takes shards. It is always open on a node that is alone.
 * @module
 */
import { isOlder } from "../../runtime/version_order.ts";
import { ALL_FEATURES, type Feature, type FeatureName, FEATURES } from "./features.ts";

/** Another node of the cluster. */
export interface NodeVersion {
  readonly node: string;
  /** Null: it has a session in the store, but gossip has not reached it yet. */
  readonly version: string | null;
}

/** Why a feature can't be used now. */
export interface VersionRefusal {
  /** `unknown`: no node is known to be too old, but not all versions are known yet. */
  readonly kind: "older" | "unknown";
  readonly message: string;
  /** The version that every node needs. */
  readonly version: string;
}

export class VersionGate {
  #known:
    | { readonly versions: string | undefined; readonly features: readonly Feature[] }
    | undefined;

  /** `others` must be cheap. It returns undefined until the store's sessions have been read. */
  constructor(private readonly others: () => readonly NodeVersion[] | undefined) {}

  allows(name: FeatureName): boolean {
    return this.#allows(FEATURES[name]);
  }

  /** Null when the feature may be used. */
  refusal(name: FeatureName): VersionRefusal | null {
    return this.refusalOfAny((feature) => feature === FEATURES[name]);
  }

  /** The refusal of a feature that `isUsed`. That is asked only about features that are not allowed now. */
  refusalOfAny(isUsed: (feature: Feature) => boolean): VersionRefusal | null {
    const feature = this.#notAllowed().find(isUsed);
    if (feature === undefined) return null;
    const others = this.others() ?? [];
    const needs = `${feature.title} needs version ${feature.since} on every node`;
    const older = others.filter(({ version }) => version && isOlder(version, feature.since));
    if (older.length > 0) {
      const names = older.map(({ node, version }) => `${node} (${version})`).join(", ");
      return {
        kind: "older",
        message: `${needs}; upgrade these nodes first: ${names}`,
        version: feature.since,
      };
    }
    const names = others.filter(({ version }) => version === null).map(({ node }) => node);
    const whose = names.length === 0 ? "the other nodes" : names.join(", ");
    const message = `${needs}, and the version of ${whose} is not known yet; try again shortly`;
    return { kind: "unknown", message, version: feature.since };
  }

  /** Every submission asks, and the versions seldom change. */
  #notAllowed(): readonly Feature[] {
    const versions = this.others()?.map(({ version }) => version ?? "unknown").join();
    if (this.#known === undefined || this.#known.versions !== versions) {
      this.#known = { versions, features: ALL_FEATURES.filter((one) => !this.#allows(one)) };
    }
    return this.#known.features;
  }

  #allows({ since }: Feature): boolean {
    const others = this.others();
    if (others === undefined) return false;
    for (const { version } of others) if (version === null || isOlder(version, since)) return false;
    return true;
  }
}

/** The gate of a node without a cluster. */
export const OPEN_GATE: VersionGate = new VersionGate(() => []);
