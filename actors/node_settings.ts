/**
 * NodeSettings: the fields of `cluster.json` by which jobs, features and the API decide, under the same names.
 *
 * A node passes its configuration as this value, and tests take theirs from `actors/job/testing/wiring.ts`. The defaults
 * are in `config/` alone: whoever needs a setting requires this value, so a forgotten one doesn't compile.
 * @module
 */
import type { RunLimits } from "./limiter/limits.ts";

export interface NodeSettings {
  readonly jobs: { readonly finishStartedFirst: boolean };
  readonly workers: { readonly probation: boolean; readonly retryOnProbation: boolean };
  readonly namespaces: Readonly<Record<string, { readonly slots: number | null }>>;
  /** The limits of every tenant in all queues together. */
  readonly tenants: RunLimits;
}
