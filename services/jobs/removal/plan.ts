/**
 * Plan: the order in which one page of jobs is cancelled or purged, and which of them must stay. It only reads.
 *
 * Intuition: removing a job lets those start that wait for it: its dependents in upfront flows, the next jobs of its
 * ordered or unique key, the parent that has called it, and any job that lacks a slot. So those go first: all the
 * dependents, and the selected ones among the others.
 *
 * Invariants: removal.R1. A job is removed only after its dependents, at any depth, and after the selected jobs that wait
 * for it. If one is on another page, the job is put off. If a dependent refuses, so does the job. No job is deleted while
 * its parent waits for it.
 * removal.R2. A cancellation that frees a slot comes after those of all selected jobs that wait. Where those are children
 * whose parents free slots, all these workflows are cancelled together, before any other running job.
 * @module
 */
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { uniqueKeyOf } from "../../../actors/job/submitting/callers_turns.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { keyIdOf } from "../../../actors/order/turns.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import { type KnownJob, needsParents, type Surroundings } from "./surroundings.ts";

const WOULD_WAKE = "its parent job waits for it, and would go on with its error: " +
  "cancel the parent, or cancel this job before you delete it";
const FOREIGN_DEPENDENT =
  "a job that depends on it is outside of your key's namespaces, and can't be cancelled";
const STILL_CREATING = "its flow is still creating the jobs that depend on it: try again";

/** The lowest waves of parents that free slots, and of other running jobs (removal.R2). */
const BUSY_TREE_WAVE = 2 ** 20;
const RUNNING_WAVE = 2 ** 21;

/** What becomes of one job. */
export interface Step {
  readonly known: KnownJob;
  /**
   * `remove`: it gets the request's command now; `elsewhere`: it does so on another page; `cancel`: it is cancelled as a
   * dependent; `none`: it refuses.
   */
  readonly action: "remove" | "elsewhere" | "cancel" | "none";
  /** The steps that must have succeeded before it. */
  readonly needs: Step[];
  /** Steps of one wave are taken together, after those of lower waves. */
  wave: number;
  isPutOff: boolean;
  refusal: Unmet | undefined;
  /** It is a parent that frees a slot, or a descendant of one (removal.R2). */
  isInBusyTree?: boolean | undefined;
}

export interface PlanParts {
  readonly request: BulkRequest;
  readonly around: Surroundings;
  readonly page: readonly KnownJob[];
  /** Why a selected job would refuse the command, whatever waits for it. */
  readonly refusalOf: (known: KnownJob) => Promise<Unmet | undefined>;
  /** Other pages may have selected jobs that wait for their key. */
  readonly mayHaveFollowers: boolean;
  /** Other pages may have selected jobs that wait for anything. */
  readonly mayHaveWaiting: boolean;
}

/** Its methods must be called one at a time. They reject with `Fault`. */
export class Plan {
  readonly #steps = new Map<ActorId, Step>();
  /** The steps that are being worked out. Jobs in several flows can wait for each other in a circle. */
  readonly #open = new Set<Step>();
  readonly #pageIds: ReadonlySet<ActorId>;
  /** The jobs of the page that wait for a key, by that key. */
  readonly #followers = new Map<string, KnownJob[]>();

  constructor(private readonly parts: PlanParts) {
    this.#pageIds = new Set(parts.page.map(({ id }) => id));
    for (const one of parts.page) {
      for (const key of keysOf(one.job).awaited) {
        if (!this.#followers.get(key)?.push(one)) this.#followers.set(key, [one]);
      }
    }
  }

  async stepOf(known: KnownJob): Promise<Step> {
    const planned = this.#steps.get(known.id);
    if (planned !== undefined) return planned;
    const own = await this.#actionOf(known);
    const step: Step = { known, ...own, needs: [], wave: 0, isPutOff: false };
    this.#steps.set(known.id, step);
    if (step.refusal !== undefined) return step;
    this.#open.add(step);
    if (known.job.upfront !== undefined) await this.#addDependents(step);
    if (isRemoved(step) && known.job.finishedAtMs === null) {
      await this.#addSlots(step);
      await this.#addParent(step);
      if (step.action === "remove") await this.#addFollowers(step);
    }
    this.#open.delete(step);
    return step;
  }

  /** Tells whether the whole request removes the job. */
  async removes(known: KnownJob): Promise<boolean> {
    const step = known.isSelected ? await this.stepOf(known) : undefined;
    return step !== undefined && isRemoved(step) && step.refusal === undefined;
  }

  async #actionOf(known: KnownJob): Promise<Pick<Step, "action" | "refusal">> {
    const { refusalOf } = this.parts;
    const refusal = known.isSelected ? await refusalOf(known) : undefined;
    if (this.#pageIds.has(known.id)) return { action: "remove", refusal };
    if (known.isSelected && refusal === undefined) return { action: "elsewhere", refusal };
    if (needsParents(known.job)) {
      const foreign = known.isVisible ? undefined : refused(known, FOREIGN_DEPENDENT);
      return { action: "cancel", refusal: foreign };
    }
    return { action: "none", refusal };
  }

  async #addDependents(step: Step): Promise<void> {
    const { around, request: { command } } = this.parts;
    if (step.action === "none") return;
    for (const { dependent, policy } of await around.dependenciesOn(step.known)) {
      const earlier = dependent && await this.stepOf(dependent);
      if (earlier !== undefined && earlier.refusal === undefined) this.#order(earlier, step);
      // Otherwise it goes on waiting, or its flow cancels it once it exists (upfront.F5).
      else if (policy === "ignore" || earlier !== undefined && command === "purge") {
        step.refusal ??= earlier?.refusal ?? refused(step.known, STILL_CREATING);
      }
    }
  }

  /** (removal.R2) */
  async #addSlots(step: Step): Promise<void> {
    const { around, mayHaveWaiting } = this.parts;
    if (!await around.freesSlot(step.known)) return;
    step.isInBusyTree = attachedChildrenOf(step.known.job.waits).length > 0;
    step.wave = Math.max(step.wave, step.isInBusyTree ? BUSY_TREE_WAVE : RUNNING_WAVE);
    step.isPutOff ||= mayHaveWaiting;
  }

  /** A parent shares its child's wave, in which it comes first: it hears of the child's end only a commit later. */
  async #addParent(step: Step): Promise<void> {
    const { around, request: { command } } = this.parts;
    const parent = await around.callerOf(step.known);
    if (parent === undefined) return;
    const [above] = await around.selectedCallersOf(step.known);
    const earlier = above && await this.stepOf(above);
    const goesFirst = earlier !== undefined && earlier.refusal === undefined;
    if (command === "purge" && (!goesFirst || above !== parent)) {
      step.refusal ??= refused(step.known, WOULD_WAKE);
    } else if (goesFirst) {
      this.#order(earlier, step, { sharesWave: true });
      step.isInBusyTree ||= earlier.isInBusyTree;
    }
  }

  async #addFollowers(step: Step): Promise<void> {
    const { around, mayHaveFollowers } = this.parts;
    for (const key of keysOf(step.known.job).held) {
      for (const follower of this.#followers.get(key) ?? []) {
        const earlier = await this.stepOf(follower);
        if (earlier.refusal === undefined) this.#order(earlier, step);
      }
    }
    step.isPutOff ||= mayHaveFollowers && await around.hasFollowers(step.known);
  }

  /** (removal.R1) */
  #order(earlier: Step, later: Step, { sharesWave = false } = {}): void {
    if (this.#open.has(earlier)) return;
    later.needs.push(earlier);
    later.wave = Math.max(later.wave, earlier.wave + (sharesWave ? 0 : 1));
    later.isPutOff ||= earlier.isPutOff || earlier.action === "elsewhere";
  }
}

function isRemoved({ action }: Step): boolean {
  return action === "remove" || action === "elsewhere";
}

/** The ordered and unique keys that the job has, and those that it waits for. */
export function keysOf(job: JobState): { held: string[]; awaited: string[] } {
  const [held, awaited]: [string[], string[]] = [[], []];
  const { spec, turn } = job;
  if (turn !== undefined) (isBlockedBy(job, "turn") ? awaited : held).push(keyIdOf(spec));
  const uniqueKey = uniqueKeyOf(spec);
  if (uniqueKey) {
    (isBlockedBy(job, "unique-key") ? awaited : held).push(`unique ${uniqueKey}`);
  }
  return { held, awaited };
}

export function refused({ job: { state } }: KnownJob, why: string): Unmet {
  return { kind: "refused", state, why };
}
