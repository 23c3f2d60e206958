/**
 * Plan: the order in which one page of jobs is cancelled or purged, and which of them must stay. It only reads.
 *
 * Intuition: removing a job lets those start that wait for it: its dependents in upfront flows, the next jobs of its
 * ordered or unique key, and the parent that has called it. So the selected ones among them are removed first.
 *
 * Invariant: removal.R1. A job is removed only after the selected jobs that wait for it, also by way of other
 * dependents. If one is on another page, the job is put off. If a dependent or parent refuses, so does the job.
 * @module
 */
import { isMet, NODE, type ParentState } from "../../../actors/flow/upfront/nodes.ts";
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { isChildId } from "../../../actors/job/submitting/child_ids.ts";
import { keyIdOf } from "../../../actors/order/turns.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import {
  isEnding,
  type KnownJob,
  needsParents,
  presentStateOf,
  type Surroundings,
} from "./surroundings.ts";

const WOULD_START = "that would start a dependent job which also matches, but has to stay: " +
  "cancel that job first, or use cancelDependents (--cancel-dependents)";
const WOULD_WAKE = "its parent job also matches, but has to stay, and would get this job's error";
const FOREIGN_DEPENDENT =
  "a job that depends on it is outside of your key's namespaces, and can't be cancelled";
const STILL_CREATING = "its flow is still creating the jobs that depend on it: try again";

/** What becomes of one job. */
export interface Step {
  readonly known: KnownJob;
  /**
   * `remove`: it gets the request's command now; `elsewhere`: it does so on another page; `cancel`: it is cancelled as a
   * dependent; `none`: it is left alone.
   */
  readonly action: "remove" | "elsewhere" | "cancel" | "none";
  /** The steps that must have succeeded before it. */
  readonly needs: Step[];
  /** Those of them that it leaves alone, and that no longer wait for it afterwards. */
  readonly freed: KnownJob[];
  /** Steps of one wave are taken together, after those of lower waves. */
  wave: number;
  isPutOff: boolean;
  refusal: Unmet | undefined;
  /** It frees jobs that its flow has yet to create. */
  freesUncreated?: true;
}

export interface PlanParts {
  readonly request: BulkRequest;
  readonly around: Surroundings;
  readonly page: readonly KnownJob[];
  /** Why a selected job would refuse the command, whatever waits for it. */
  readonly refusalOf: (known: KnownJob) => Promise<Unmet | undefined>;
  /** Other pages may have selected jobs that wait for their key. */
  readonly mayHaveFollowers: boolean;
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
    const step: Step = { known, ...own, needs: [], freed: [], wave: 0, isPutOff: false };
    this.#steps.set(known.id, step);
    if (step.refusal !== undefined) return step;
    this.#open.add(step);
    if (known.job.upfront !== undefined) await this.#addDependents(step);
    if (isRemoved(step) && known.job.finishedAtMs === null) {
      await this.#addParent(step);
      if (step.action === "remove") await this.#addFollowers(step);
    }
    this.#open.delete(step);
    return step;
  }

  /** What a job will be to its dependents when the whole request is done. */
  async finalStateOf(known: KnownJob): Promise<ParentState> {
    return await this.#removes(known) ? this.#removedStateOf(known) : presentStateOf(known);
  }

  /** The first of these jobs that the whole request doesn't remove. */
  async firstToStay(jobs: readonly KnownJob[]): Promise<KnownJob | undefined> {
    for (const known of jobs) if (!await this.#removes(known)) return known;
  }

  async #removes(known: KnownJob): Promise<boolean> {
    const step = known.isSelected ? await this.stepOf(known) : undefined;
    return step !== undefined && isRemoved(step) && step.refusal === undefined;
  }

  #removedStateOf({ job }: KnownJob): ParentState {
    const isPurged = this.parts.request.command === "purge" || job.spec.retention.failedMs === 0;
    return { status: NODE.cancelled, isPurged };
  }

  async #actionOf(known: KnownJob): Promise<Pick<Step, "action" | "refusal">> {
    const { request, refusalOf } = this.parts;
    const refusal = known.isSelected ? await refusalOf(known) : undefined;
    if (this.#pageIds.has(known.id)) return { action: "remove", refusal };
    if (known.isSelected && refusal === undefined) return { action: "elsewhere", refusal };
    if (request.cancelsDependents && needsParents(known.job)) {
      const foreign = known.isVisible ? undefined : refused(known, FOREIGN_DEPENDENT);
      return { action: "cancel", refusal: foreign };
    }
    return { action: "none", refusal };
  }

  async #addDependents(step: Step): Promise<void> {
    const { around, request: { command, cancelsDependents, ids, filter } } = this.parts;
    const { state = "scheduled", queued } = filter;
    // A purge of finished jobs selects no job that waits, even if its filter matches that job.
    const leavesWaitingJobs = command === "purge" && !queued && !cancelsDependents;
    // Beyond a job that is left alone, only selected jobs matter, and these requests select none that waits.
    if (step.action === "none" && (ids?.length === 1 || state !== "scheduled")) return;
    for (const { dependent, policy } of await around.dependenciesOn(step.known)) {
      const goesOnWaiting = isRemoved(step) && !isMet(policy, this.#removedStateOf(step.known));
      if (goesOnWaiting && !cancelsDependents) continue;
      if (dependent !== undefined && leavesWaitingJobs) step.freed.push(dependent);
      else if (dependent !== undefined) {
        const earlier = await this.stepOf(dependent);
        this.#order(earlier, step);
        if (earlier.refusal !== undefined) {
          step.refusal ??= cancelsDependents ? earlier.refusal : refused(step.known, WOULD_START);
        }
        if (earlier.action === "none") step.freed.push(dependent);
      } else if (cancelsDependents) step.refusal ??= refused(step.known, STILL_CREATING);
      else step.freesUncreated = true;
    }
  }

  /** A parent shares its child's wave, in which it comes first: it hears of the child's end only a commit later. */
  async #addParent(step: Step): Promise<void> {
    const { id, job: { spec: { submittedBy } } } = step.known;
    const parent = submittedBy && isChildId(id) && await this.parts.around.job(submittedBy);
    if (!parent || !parent.isSelected || isEnding(parent.job)) return;
    const earlier = await this.stepOf(parent);
    if (earlier.refusal === undefined) this.#order(earlier, step, { sharesWave: true });
    else if (this.parts.request.command === "purge") {
      step.refusal ??= refused(step.known, WOULD_WAKE);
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
  if (spec.uniqueKey) {
    (isBlockedBy(job, "unique-key") ? awaited : held).push(`unique ${spec.uniqueKey}`);
  }
  return { held, awaited };
}

export function refused({ job: { state } }: KnownJob, why: string): Unmet {
  return { kind: "refused", state, why };
}
