/**
 * Removal: cancels or purges the pages of one call, and collects what that does to other jobs.
 *
 * Intuition: a dry run makes the same plan as the real one, and only leaves out its execution.
 * @module
 */
import { keepsOutcome } from "../../../actors/flow/upfront/nodes.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { BY_PURGE } from "../../../actors/job/upfront.ts";
import { isUndoing } from "../../../actors/job/waits/state.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ownRefusalOf } from "../bulk/choice.ts";
import { Consequences } from "../bulk/consequences.ts";
import { unknownAfter } from "../bulk/refusals.ts";
import { mapConcurrently } from "../concurrently.ts";
import { purgeJob, type PurgeOutcome, refusalOfFlow } from "../purge.ts";
import { beganMsOf, type BulkRequest, type RequestedBy, type Unmet } from "../requests.ts";
import { findBusyParents } from "./busy_trees.ts";
import { eraseInFlow } from "./erasure.ts";
import { Execution, wouldWindDown } from "./execution.ts";
import { awaitEnds, wouldEnd } from "./flow_ends.ts";
import type { Receipts } from "../submit/receipts.ts";
import { Passes } from "./passes.ts";
import { Plan, type PlanParts, refused, type Step } from "./plan.ts";
import {
  REMOVAL_WARNINGS,
  type RemovalWarning,
  SideEffectLog,
  type SideEffects,
} from "./side_effects.ts";
import {
  isEnding,
  type KnownJob,
  needsParents,
  READS_IN_FLIGHT_MAX,
  selectedJob,
  Surroundings,
} from "./surroundings.ts";

const STILL_AWAITED =
  "a matching job in another batch still waits for it, and would start: repeat the command";

const STARTS_NEXT =
  "its flow would start a job that ignores its failure: cancel the flow first, and then purge it";

export interface RemovalDeps {
  readonly system: Pick<
    ActorSystem,
    "find" | "tallies" | "labelCounts" | "read" | "readAll" | "journal" | "ref" | "sweep"
  >;
  readonly clock: Pick<Clock, "wallMs">;
  /** As in `SubmissionDeps`. */
  readonly receipts?: Pick<Receipts, "purged"> | undefined;
}

type OtherPages = Pick<PlanParts, "mayHaveFollowers" | "mayHaveWaiting">;

/** What a step will do to others if it succeeds. */
interface Forecast {
  readonly starts: ActorId[];
  readonly warnings: RemovalWarning[];
}

/** Purges one finished job. Rejects with `Fault`. */
export async function purgeOne(
  deps: RemovalDeps,
  id: ActorId,
  asked: RequestedBy,
): Promise<PurgeOutcome> {
  const job = ownJob(await deps.system.read(id), asked.onBehalfOf ?? {});
  // Only an upfront flow lets other jobs wait for a finished one.
  if (job?.upfront === undefined) {
    const outcome = await purgeJob(deps.system, id, asked.onBehalfOf);
    if (outcome.kind === "purged") await deps.receipts?.purged([id]);
    return outcome;
  }
  const removal = new Removal(deps, {
    command: "purge",
    filter: {},
    ids: [id],
    limit: 1,
    ...asked,
  });
  const outcomes = await removal.apply([selectedJob(id, job)]);
  return outcomes.get(id) ?? { kind: "purged", ...removal.sideEffects() };
}

export class Removal {
  readonly consequences: Consequences;
  readonly #log = new SideEffectLog();
  readonly #flowRefusals = new Map<string, Unmet | undefined>();
  /** The ordinary flows that go on after the cancellation of this page's jobs, and so keep them. */
  #keepers = new Set<string>();
  /** When the request's first batch began, ms. */
  readonly #beganMs: number;

  constructor(
    private readonly deps: RemovalDeps,
    private readonly request: BulkRequest,
    private readonly passes = new Passes(undefined),
  ) {
    this.consequences = new Consequences(deps.system, request);
    this.#beganMs = beganMsOf(request, deps.clock.wallMs());
  }

  /**
   * Tells whether a job of the filter is left out of the counts. A later pass has counted those that are ending. A purge
   * can't count the dependents that it cancels as refused, which would say that they are unchanged.
   */
  passesOver(id: ActorId, job: JobState): boolean {
    const { command, filter, ids } = this.request;
    if (!this.passes.isFirst) return isEnding(job);
    if (command !== "purge" || filter.queued || !job.upfront) return false;
    if (ids?.length === 1 && ids[0] === id) return false;
    return needsParents(job) || this.#log.cancels.has(id) ||
      job.cancelledBy === BY_PURGE && this.#isCancelledSinceStart(job);
  }

  /** Earlier batches of the request leave no other trace of the jobs that they have cancelled. */
  #isCancelledSinceStart({ state, finishedAtMs }: JobState): boolean {
    return state === "cancelled" && finishedAtMs! >= this.#beganMs;
  }

  /** Why {@link apply} would refuse this job. Rejects with `Fault`. */
  async refusalOf(known: KnownJob): Promise<Unmet | undefined> {
    const around = new Surroundings(this.deps.system, this.request, [known]);
    return (await this.#planOf(around, [known]).stepOf(known)).refusal;
  }

  /**
   * Returns for each job that counts why it was not removed, if so. A job that is put off is missing there, and
   * parents and children from other pages may be added. Rejects with `Fault` only before it has changed anything.
   */
  async apply(
    jobs: readonly KnownJob[],
    { isLastPage = true } = {},
  ): Promise<Map<ActorId, Unmet | undefined>> {
    const { deps: { system }, request, passes } = this;
    const around = new Surroundings(system, request, jobs);
    const mayPutOff = !request.dryRun && !request.ids && !passes.isLast;
    const { command, filter } = request;
    const takesWaiting = command === "cancel" ? filter.state !== "running" : filter.queued === true;
    const others = {
      mayHaveFollowers: mayPutOff && takesWaiting && passes.mayHaveFollowers({ isLastPage }),
      mayHaveWaiting: mayPutOff && takesWaiting && passes.mayHaveWaiting({ isLastPage }),
    };
    const page = request.dryRun ? jobs : await this.#withRelatives(around, jobs, others);
    // The plan would read them one after the other.
    await mapConcurrently(page, async (one) => {
      await around.dependenciesOn(one);
      if (!isEnding(one.job)) await Promise.all([around.freesSlot(one), around.callerOf(one)]);
    }, READS_IN_FLIGHT_MAX);
    const plan = this.#planOf(around, page, others);
    const outcomes = new Map<ActorId, Unmet | undefined>();
    const going: Step[] = [];
    for (const [at, known] of page.entries()) {
      const step = await plan.stepOf(known);
      if (step.refusal === undefined && (!step.isPutOff || request.dryRun)) going.push(step);
      else if (at >= jobs.length) continue; // Its own page will count it.
      else if (step.refusal !== undefined) {
        if (passes.isFirst) outcomes.set(known.id, step.refusal);
      } else if (mayPutOff) passes.notePutOff(step);
      else outcomes.set(known.id, refused(known, STILL_AWAITED));
    }
    const unmet = await this.#take(going, { plan, around });
    for (const step of going) {
      const { known } = step;
      const kept = this.#whyKept(known);
      // `done` promises that a job is gone (services.PG1), so this refusal says that it was cancelled.
      outcomes.set(known.id, unmet.get(step) ?? (kept && refused(known, REMOVAL_WARNINGS[kept])));
    }
    if (going.some((step) => !unmet.has(step))) passes.noteRemoved();
    return outcomes;
  }

  sideEffects(warnings: Iterable<string> = []): SideEffects {
    if (this.request.command !== "purge") return this.#log.summary(warnings);
    const { undos } = this.consequences.preview();
    return { ...this.#log.summary(warnings), ...(undos.length > 0 && { undos }) };
  }

  /** The page, with the selected jobs of other pages that must go together with its own. */
  async #withRelatives(
    around: Surroundings,
    jobs: readonly KnownJob[],
    { mayHaveWaiting }: OtherPages,
  ): Promise<readonly KnownJob[]> {
    const { deps: { system }, request, passes } = this;
    if (passes.isFirst) return request.filter.queued ? await withChildren(around, jobs) : jobs;
    if (mayHaveWaiting || !passes.hasBusyTrees) return await withChildren(around, jobs);
    passes.noteBusyTreesTaken();
    return await withChildren(around, [...jobs, ...await findBusyParents(system, around, request)]);
  }

  #planOf(
    around: Surroundings,
    page: readonly KnownJob[],
    others: OtherPages = { mayHaveFollowers: false, mayHaveWaiting: false },
  ): Plan {
    const refusalOf = (known: KnownJob) => this.#ownRefusalOf(known, around);
    return new Plan({ request: this.request, around, page, refusalOf, ...others });
  }

  async #ownRefusalOf(known: KnownJob, around: Surroundings): Promise<Unmet | undefined> {
    const { id, job } = known;
    const { deps: { clock }, request } = this;
    const own = ownRefusalOf(job, request, { id, nowMs: clock.wallMs() });
    if (own !== undefined || request.command !== "purge") return own;
    // A queued job is cancelled even if its flow keeps it from being deleted, unless that starts its next job.
    if (request.filter.queued) {
      const startsNext = (await around.successorsOf(known)).includes("ignore");
      return startsNext ? refused(known, STARTS_NEXT) : undefined;
    }
    // The purge of a finished job asks the flow itself before it changes anything.
    if (!request.dryRun && !request.descendants && !job.upfront) return;
    return await this.#flowRefusalOf(job);
  }

  async #flowRefusalOf({ spec: { flowId } }: JobState): Promise<Unmet | undefined> {
    if (flowId === undefined) return;
    if (!this.#flowRefusals.has(flowId)) {
      this.#flowRefusals.set(flowId, await refusalOfFlow(this.deps.system, flowId));
    }
    return this.#flowRefusals.get(flowId);
  }

  /** Takes these steps and those that they need. Returns the ones that were not done. */
  async #take(
    going: readonly Step[],
    { plan, around }: { readonly plan: Plan; readonly around: Surroundings },
  ): Promise<ReadonlyMap<Step, Unmet>> {
    const { command, dryRun, descendants } = this.request;
    const steps = withNeeds(going);
    const dependents = steps.filter(({ action, known }) =>
      action === "cancel" && !this.#log.cancels.has(known.id)
    );
    const ending = await this.#foreseeFlows(going, around);
    const forecasts = await this.#forecastsOf(going, { plan, around });
    for (const { known: { id, job } } of [...going, ...dependents]) {
      const isTold = dryRun || command === "purge";
      if (isTold && job.finishedAtMs === null) await this.consequences.add(id, job);
    }
    const execution = new Execution(this.deps.system, this.request);
    const isDone = (step: Step) => !execution.unmet.has(step);
    if (!dryRun) {
      await execution.cancel(steps);
      if (descendants) await this.#erase(going.filter(isDone), around, execution.unmet);
      const late = await awaitEnds(this.deps.system, ending).catch(reportIfBug) ?? ending;
      for (const flowId of late) this.#keepers.add(flowId);
      if (late.size > 0) this.#log.warnings.add("keptByFlow");
      const mayDelete = ({ known }: Step) => this.#whyKept(known) !== "keptByFlow";
      if (command === "purge") {
        const purged = await execution.purge(going.filter(mayDelete));
        await this.deps.receipts?.purged(purged);
      }
    }
    for (const { known } of dependents.filter(isDone)) this.#log.cancels.add(known.id);
    for (const [step, { starts, warnings }] of forecasts) {
      if (!isDone(step) && execution.unmet.get(step)?.kind !== "unknown") continue;
      for (const id of starts) this.#log.starts.add(id);
      for (const warning of warnings) this.#log.warnings.add(warning);
    }
    return execution.unmet;
  }

  async #forecastsOf(
    going: readonly Step[],
    { plan, around }: { readonly plan: Plan; readonly around: Surroundings },
  ): Promise<Map<Step, Forecast>> {
    const forecasts = new Map<Step, Forecast>();
    const followers = await mapConcurrently(
      this.request.filter.queued ? going : [],
      ({ known }) => around.followersOf(known),
      READS_IN_FLIGHT_MAX,
    );
    for (const [at, step] of going.entries()) {
      const { known } = step;
      const starts: ActorId[] = [];
      const warnings = await this.#remainsOf(known, around);
      if (this.request.command === "cancel" && (await around.successorsOf(known)).length > 0) {
        warnings.push("flowGoesOn");
      }
      for (const jobs of followers[at] ?? []) {
        for (const next of await this.#heirsAmong(jobs, plan)) {
          if (next.isVisible) starts.push(next.id);
        }
      }
      forecasts.set(step, { starts, warnings });
    }
    return forecasts;
  }

  /**
   * The followers that get a key: the first that stays unfinished, and those before it whose undos wait for the turn. A
   * job that this request has cancelled is left out, as in its dry run, because `undos` tells of it.
   */
  async #heirsAmong(followers: readonly KnownJob[], plan: Plan): Promise<KnownJob[]> {
    const heirs: KnownJob[] = [];
    for (const known of followers) {
      const { job } = known;
      if (job.finishedAtMs === null) {
        if (!await plan.removes(known)) return [...heirs, known];
      } else if (isUndoing(job) && !this.#isCancelledSinceStart(job)) heirs.push(known);
    }
    return heirs;
  }

  /** For a purge of queued jobs: notes the flows that will keep their jobs, and returns those that it ends. */
  async #foreseeFlows(going: readonly Step[], around: Surroundings): Promise<ReadonlySet<string>> {
    const { command, filter, dryRun } = this.request;
    const ending = new Set<string>();
    if (command !== "purge" || !filter.queued) return ending;
    const ids = new Set(going.map(({ known }) => known.id));
    const isCancelled = async (id: ActorId) => {
      if (ids.has(id)) return true;
      const known = await around.job(id);
      // The pages of a dry run are shorter than those of the real one.
      return known === undefined || known.job.state === "cancelled" ||
        dryRun === true && known.isSelected;
    };
    const flowIds = new Set(going.flatMap(({ known }) => known.job.spec.flowId ?? []));
    this.#keepers = new Set();
    await mapConcurrently([...flowIds], async (flowId) => {
      (await wouldEnd(this.deps.system, flowId, isCancelled) ? ending : this.#keepers).add(flowId);
    }, READS_IN_FLIGHT_MAX);
    return ending;
  }

  /** Why a purge of queued jobs can only cancel this job. */
  #whyKept(known: KnownJob): "keptByFlow" | "undoing" | undefined {
    if (this.request.command !== "purge" || !this.request.filter.queued) return;
    if (this.#keepers.has(known.job.spec.flowId ?? "")) return "keptByFlow";
    return wouldWindDown(known) ? "undoing" : undefined;
  }

  /** The warnings about what a purge leaves of the job itself. */
  async #remainsOf(known: KnownJob, around: Surroundings): Promise<RemovalWarning[]> {
    if (this.request.command !== "purge" || this.request.descendants) return [];
    const kept = this.#whyKept(known);
    if (kept !== undefined) return [kept];
    const { state, result, error } = known.job;
    if (state === "completed" ? result === "null" : error === null) return [];
    const places = await around.placesOf(known);
    return places.some(({ flow, node }) => keepsOutcome(flow, node)) ? ["keepsResults"] : [];
  }

  /** Adds the jobs whose flows didn't answer to `unmet`, so that they stay for a repetition. */
  async #erase(
    steps: readonly Step[],
    around: Surroundings,
    unmet: Map<Step, Unmet>,
  ): Promise<void> {
    const byFlow = new Map<string, Step[]>();
    for (const step of steps) {
      for (const { flowId } of await around.placesOf(step.known)) {
        byFlow.set(flowId, [...byFlow.get(flowId) ?? [], step]);
      }
    }
    await mapConcurrently([...byFlow], async ([flowId, members]) => {
      const ids = members.map(({ known }) => known.id);
      const outcome = await eraseInFlow(this.deps.system, flowId, ids).catch(unknownAfter);
      if (outcome !== undefined) members.forEach((step) => unmet.set(step, outcome));
    }, READS_IN_FLIGHT_MAX);
  }
}

/** Adds the selected children. Their parents' end cancels them, so a later page wouldn't find them unfinished. */
async function withChildren(around: Surroundings, jobs: readonly KnownJob[]): Promise<KnownJob[]> {
  const all = new Set(jobs);
  for (const one of all) {
    for (const child of await around.childrenOf(one)) if (child.isSelected) all.add(child);
  }
  return [...all];
}

/** The steps with all that they need on this page. The oldest come first, and so parents before their children. */
function withNeeds(steps: readonly Step[]): Step[] {
  const all = new Set(steps);
  for (const { needs } of all) {
    for (const step of needs) if (step.action !== "elsewhere") all.add(step);
  }
  return [...all].sort((one, other) => one.known.job.createdAtMs - other.known.job.createdAtMs);
}
