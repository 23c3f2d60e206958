/**
 * Families: makes one plan of those of the jobs of a bulk retry that have the same topmost ancestor.
 *
 * Invariant: services.GO4. A request that selects a job together with its ancestors runs the job's work once.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { isPlainRetry } from "../in_flow/outlook.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import { mergedStops, type Plan } from "./planner.ts";

/** What becomes of one selected job. */
export type Role =
  /** It is retried; with a plan, by that or followed by that. */
  | { readonly kind: "acts"; readonly plan?: Pick<Plan, "stops" | "flowJob"> }
  /** It has the outcome of `leader`. Without one, the retry of an ancestor has it already. */
  | { readonly kind: "follows"; readonly leader?: ActorId };

const REPLACED = "an ancestor is run from its start too, and so calls this job anew";

/** For the pages of one call. */
export class Families {
  /** The topmost jobs that a plain retry has come to. */
  readonly #retried = new Set<ActorId>();

  constructor(private readonly terms: BulkRequest) {}

  /** `earlier` has the jobs of the page that came before this one. */
  refusalOf({ ancestors }: Plan, earlier: ReadonlyMap<ActorId, Plan>): Unmet | undefined {
    const { fromStart, ids } = this.terms;
    const isReplaced = fromStart && ancestors.some((id) => earlier.has(id) || ids?.includes(id));
    return isReplaced ? { kind: "refused", state: "failed", why: REPLACED } : undefined;
  }

  /** For the jobs of one page that nothing refuses, oldest first. */
  rolesOf(plans: ReadonlyMap<ActorId, Plan>): Map<ActorId, Role> {
    return isPlainRetry(this.terms) ? this.#ofRetries(plans) : this.#ofChanges(plans);
  }

  #ofRetries(plans: ReadonlyMap<ActorId, Plan>): Map<ActorId, Role> {
    const roles = new Map<ActorId, Role>();
    for (const [top, family] of Map.groupBy(plans, ([id, plan]) => plan.ancestors.at(-1) ?? id)) {
      const [leader, { flowJob, isUnderWay }] = family.find(([id]) => id === top) ?? family[0]!;
      const isTaken = isUnderWay || this.#retried.has(top);
      for (const [id] of family) roles.set(id, { kind: "follows", ...!isTaken && { leader } });
      if (isTaken) continue;
      this.#retried.add(top);
      const isOrdinary = leader === top &&
        family.every(([, { repaired, stops }]) => repaired.size === 0 && stops.length <= 1);
      const stops = mergedStops(family.flatMap(([, { stops }]) => stops));
      roles.set(leader, { kind: "acts", ...!isOrdinary && { plan: { stops, flowJob } } });
    }
    return roles;
  }

  /** Only the last child of each parent is followed up: until then, the parent has other failed children. */
  #ofChanges(plans: ReadonlyMap<ActorId, Plan>): Map<ActorId, Role> {
    const last = new Map(Array.from(plans, ([id, { ancestors }]) => [ancestors[0], id]));
    return new Map(Array.from(plans, ([id, plan]): [ActorId, Role] => {
      const { ancestors } = plan;
      const isLast = ancestors.length > 0 && last.get(ancestors[0]) === id;
      return [id, { kind: "acts", ...isLast && { plan } }];
    }));
  }
}
