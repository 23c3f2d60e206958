/**
 * Tenant plan: the queues, the tenants' limits and their changes, the jobs, and the faults of one seed.
 * @module
 */
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import type { RunLimits } from "../../actors/limiter/limits.ts";
import { drawFaults, HEAL_MS, times, type WorldPlan } from "../streams/plan.ts";
import { Random } from "../world/random.ts";

export const QUEUES = ["q1", "q2", "q3"] as const;

/** The jobs come in two waves: one among the faults, and one when these are long over, ms. */
const WAVES_MS = [9_000, HEAL_MS + 12_000] as const;

export interface PlannedQueue extends RunLimits {
  readonly name: string;
  readonly perKey: { readonly concurrency: number | null; readonly ordered: boolean };
}

/** The payload of a job. A parent works, waits for its children, and works again. */
export interface Program {
  readonly workMs: number;
  readonly children: readonly Placed[];
}

export interface Placed {
  readonly name: "local" | "remote";
  readonly queue: string;
  readonly payload: Program;
}

/** Jobs that are submitted together. */
export interface Burst {
  readonly atMs: number;
  readonly jobs: readonly (Placed & { readonly id: string; readonly concurrencyKey?: string })[];
}

/** The successive limits of one tenant, or of all. */
export interface PlannedSetting {
  /** Null: every tenant. */
  readonly tenant: string | null;
  /** Those without any limit are a `DELETE`. */
  readonly changes: readonly { readonly atMs: number; readonly limits: RunLimits }[];
}

export interface TenantPlan extends WorldPlan {
  readonly queues: readonly PlannedQueue[];
  /** The period of all tenants' rates, ms. */
  readonly perMs: number;
  readonly settings: readonly PlannedSetting[];
  readonly bursts: readonly Burst[];
}

export function tenantPlanOf(seed: number): TenantPlan {
  const random = new Random(seed).fork("tenants");
  const tenants = times(random.int(2, 4), (at) => `t${at + 1}`);
  const queues = QUEUES.map((name) => drawQueue(name, random));
  const perMs = random.int(3, 5) * 1_000;
  const drawLimits = (): RunLimits => {
    const rate = random.chance(0.3) ? { limit: random.int(4, 8), perMs } : null;
    return { rate, concurrency: rate && random.chance(0.5) ? null : random.pick([1, 1, 2, 3]) };
  };
  const settings = [null, ...tenants].map((tenant): PlannedSetting => ({
    tenant,
    changes: [
      ...random.chance(tenant === null ? 0.7 : 0.5) ? [{ atMs: 0, limits: drawLimits() }] : [],
      ...times(random.pick([0, 0, 1, 3]), () => ({
        atMs: random.pick(WAVES_MS) + random.int(-2_000, 8_000),
        limits: random.chance(0.2) ? UNLIMITED : drawLimits(),
      })).sort((one, other) => one.atMs - other.atMs),
    ],
  }));
  const bursts = WAVES_MS.flatMap((waveMs, wave) =>
    [...tenants, undefined].map((concurrencyKey, at): Burst => {
      // The first tenant has a backlog, and the others come while it lasts.
      const count = at === 0 ? random.int(15, 30) : random.pick([2, 6, 12]);
      const workMs = random.pick([[20, 300], [300, 900], [20, 900, 2_500]]);
      return {
        atMs: waveMs + (at === 0 ? 0 : random.int(0, 5_000)),
        jobs: times(count, (number) => ({
          id: `${concurrencyKey ?? "plain"}-${wave}-${number}`,
          ...(concurrencyKey !== undefined && { concurrencyKey }),
          ...drawJob(random, { workMs, depth: 2 }),
        })),
      };
    })
  );
  const faults = drawFaults(random, [0, 2_000, 5_000, 9_000].map((ms) => WAVES_MS[0] + ms));
  const loss = random.pick([0, 0, 0.05]);
  return { nodes: 1 + seed % 3, loss, faults, queues, perMs, settings, bursts };
}

export function textOfTenantPlan({ nodes, settings, faults }: TenantPlan): string {
  const kinds = faults.map(({ kind }) => kind).join(", ");
  return `${settings.length - 1} tenants on ${nodes} node(s), with ${kinds || "no faults"}`;
}

function drawQueue(name: string, random: Random): PlannedQueue {
  return {
    name,
    concurrency: random.chance(0.3) ? random.int(1, 3) : null,
    rate: random.chance(0.15) ? { limit: random.int(5, 8), perMs: 3_000 } : null,
    perKey: {
      concurrency: random.chance(0.25) ? random.int(1, 2) : null,
      ordered: random.chance(0.2),
    },
  };
}

function drawJob(
  random: Random,
  { workMs, depth }: { readonly workMs: readonly number[]; readonly depth: number },
): Placed {
  const children = depth > 0 && random.chance(0.12) ? random.int(1, 3) : 0;
  return {
    name: random.chance(0.35) ? "remote" : "local",
    queue: random.pick(QUEUES),
    payload: {
      workMs: random.chance(0.02) ? 9_000 : random.pick(workMs),
      children: times(children, () => drawJob(random, { workMs, depth: depth - 1 })),
    },
  };
}
