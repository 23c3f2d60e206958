/**
 * Planner: which jobs a repair has to retry, so that the ancestors which have failed for a job go on. It only reads, so
 * a dry run and the real one agree.
 *
 * Intuition: a job's retry runs the children again that it has failed for (waits.W12). So the plain retry of a child is
 * that of its topmost such ancestor. Only the repair of a fan-out isn't passed down, so those jobs are asked first.
 * Any other repair changes the job itself, and its ancestors follow one by one.
 *
 * Invariant: services.GO2. No job goes on past work of its own that may be a compensation, unless a rerun names that
 * job. Nor does an ancestor that the caller may not run. A caller who may not run an ancestor gets the same refusals as
 * one who may.
 * Not here: doing it (going_on.ts).
 * @module
 */
import { retry } from "../../../actors/job/commands/retry.ts";
import { deferredEndOf, hasGivenUp, isExhausted } from "../../../actors/job/failure/hold.ts";
import type { FailedJob } from "../../../actors/job/messages.ts";
import { isOwn, ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { fanOutOfItem } from "../../../actors/job/submitting/child_ids.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import { childrenOf } from "../../../actors/job/waits/outbox.ts";
import type { OpenWait } from "../../../actors/job/waits/state.ts";
import { whyNoRetry } from "../../../actors/job/waits/undo.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isPlainRetry, Outlooks } from "../in_flow/outlook.ts";
import { refusalOfMovedKey } from "../moved_key.ts";
import { readEach } from "../read_each.ts";
import type { RetryOptions, Unmet } from "../requests.ts";
import { readRerun } from "../rerun/rerun.ts";
import { Standings } from "../standing.ts";
import { refusalOfUndoneChild, Undoers } from "../undone_child.ts";
import { uniqueKeyForecast } from "../unique_retry.ts";
import { type Compensation, readCompensation, refusalOfCompensation } from "./compensations.ts";
import { type FanOutRepair, hasFailed, readFanOutRepair, type Subject } from "./fan_out.ts";

type System = Pick<ActorSystem, "read" | "readAll" | "journal">;

/** A job to retry. Deeper ones go first. */
export interface Stop extends FailedJob {
  readonly depth: number;
}

/** What a repair of one job comes to. */
export interface Plan {
  /** Those that go on with it, from its parent up. */
  readonly ancestors: readonly ActorId[];
  /** Of a plain retry: all jobs to ask, or none if that is just the job. Otherwise the ancestors. */
  readonly stops: readonly Stop[];
  /** The jobs whose fan-outs are repaired. */
  readonly repaired: ReadonlySet<ActorId>;
  /** The failed children, at any depth, with fan-outs that the retry doesn't repair, or whose undos rule out a retry. */
  readonly unrepaired: readonly Subject[];
  /** The topmost job, if it is in an ordinary flow. */
  readonly flowJob?: ActorId | undefined;
  /** An ancestor has been retried, which is about to reach this job. */
  readonly isUnderWay?: boolean | undefined;
  readonly warnings: readonly string[];
}

/** The fan-outs of a job and of those that it has failed for. Depths count from that job. */
interface FanOuts {
  readonly stops: readonly Stop[];
  readonly unrepaired: readonly Subject[];
}

const NO_FAN_OUTS: FanOuts = { stops: [], unrepaired: [] };

/** A job's ancestors that can go on, and why the next one can't. */
interface Line {
  readonly ancestors: readonly Subject[];
  /** The last ancestor that could go on, if the caller might run them all. */
  readonly top: Subject | undefined;
  readonly compensation?: Compensation | undefined;
  readonly isForbidden: boolean;
  readonly isUnderWay?: boolean | undefined;
}

/** They name nothing, so a key that may not read gets them too. */
export const PLAN_WARNINGS = {
  /** Only in a dry run. */
  goesOn: "this also retries the ancestors that have failed for these jobs. In a plain retry, " +
    "their other failed children and items run too",
  forbidden:
    "an ancestor that has failed for this job stays failed, because the key may not run it",
  compensation:
    "an ancestor has failed for this job, but it or another child has begun work that may be a " +
    "compensation, so it doesn't go on by itself. Retry that ancestor, which names the ways past it",
  undone: "an ancestor has undone steps that ran beside this job, so it doesn't go on by itself. " +
    "When this job has completed, rerun that ancestor from its first undone step",
} as const;

/** For the jobs of one request, or one page of it: relatives share what is read. Its methods reject with `Fault`. */
export class Planner {
  readonly #repairs = new Map<ActorId, Promise<FanOutRepair | undefined>>();
  readonly #below = new Map<ActorId, Promise<FanOuts>>();
  readonly #compensations = new Map<ActorId, Promise<Compensation | undefined>>();
  readonly #compensationsFrom = new Map<ActorId, Promise<Compensation | undefined>>();
  readonly #beside = new Map<ActorId, Promise<Compensation | undefined>>();
  readonly #undoers: Undoers;
  readonly #refusals = new Map<ActorId, Promise<Unmet | undefined>>();

  constructor(
    private readonly system: System,
    private readonly terms: RetryOptions & { readonly nowMs: number },
    private readonly standings = new Standings(system),
  ) {
    this.#undoers = new Undoers(system, terms.nowMs);
  }

  /** For a retry with the planner's terms. */
  async of(subject: Subject): Promise<Plan | Unmet> {
    if (isPlainRetry(this.terms)) return await this.#ofRetry(subject);
    const plan = await this.ofChange(subject);
    if ("kind" in plan) return plan;
    const refusal = await this.#keyRefusalOf(subject);
    if (refusal !== undefined) return refusal;
    const kept = await this.#keptByRerun(subject);
    const compensation = this.terms.fromStep
      ? await this.#compensationAmong(kept.children)
      : !this.terms.fromStart && await this.#compensationFrom(subject);
    if (compensation) return refusalOfCompensation(subject, compensation);
    return { ...plan, unrepaired: (await this.#fanOutsOfCalls(kept.calls)).unrepaired };
  }

  /** Why the job needs no such rerun, whatever stands in its way; undefined: it may need it. */
  async needlessOf(subject: Subject): Promise<Unmet | undefined> {
    const { fromStep: wish, nowMs } = this.terms;
    const rerun = wish && await readRerun(this.system, subject, { wish, nowMs });
    return rerun && "needless" in rerun ? rerun : undefined;
  }

  /** A rerun retries the failed calls that it keeps, so these are their fan-outs. */
  async belowRerun(subject: Subject): Promise<FanOuts> {
    if (causesOf(subject.job).length === 0) return NO_FAN_OUTS;
    return await this.#fanOutsOfCalls((await this.#keptByRerun(subject)).calls);
  }

  /** The failed calls that a rerun keeps, and all the children that it retries. None, if it would be refused. */
  async #keptByRerun({ id, job }: Subject) {
    const { fromStep: wish, nowMs } = this.terms;
    const hasChildren = wish?.onlyFailed || retriedChildrenOf(job).length > 0;
    const rerun = wish && hasChildren && await readRerun(this.system, { id, job }, { wish, nowMs });
    if (!rerun || "kind" in rerun) return { calls: [], children: [] };
    const kept = { ...job, waits: rerun.plan.waits };
    return {
      calls: causesOf(kept),
      children: [...retriedChildrenOf(kept), ...rerun.workflowItems],
    };
  }

  #keyRefusalOf(subject: Subject): Promise<Unmet | undefined> {
    return refusalOfMovedKey(this.standings, subject);
  }

  async #ofRetry(subject: Subject): Promise<Plan | Unmet> {
    const [undoer] = await this.#undoers.of(subject);
    if (undoer !== undefined) return refusalOfUndoneChild(subject, undoer);
    const { ancestors, top, compensation, ...line } = await this.#lineOf(subject);
    const path = [subject, ...ancestors];
    const refusal = await this.#refusalOf(subject, top);
    if (refusal !== undefined) return refusal;
    const passed = compensation ?? await this.#compensationFrom(path.at(-1)!);
    if (passed !== undefined) return refusalOfCompensation(subject, passed);
    const moved = await this.#keyRefusalOf(path.at(-1)!);
    if (moved !== undefined) return moved;
    // Otherwise only its parent would hear that it has run undos, and fail again.
    const { reply } = retry(subject.job, { id: subject.id, nowMs: this.terms.nowMs });
    if (ancestors.length > 0 && reply?.kind === "refused" && reply.isUndone) return reply;
    const [repairs, unrepaired]: [Stop[], Subject[]] = [[], []];
    for (const [at, one] of path.entries()) {
      const found = await this.#fanOutsFrom(one);
      repairs.push(...deeper(found.stops, ancestors.length - at));
      if (at === 0) unrepaired.push(...found.unrepaired);
    }
    // A parent's retry leaves a cancelled child as it is, if that is detached.
    const own = path.flatMap((one, at) =>
      at === ancestors.length || one.job.state === "cancelled" && !one.job.spec.isAttached &&
          fanOutOfItem(one.id) === undefined
        ? stopOf(one, ancestors.length - at)
        : []
    );
    const isAlone = ancestors.length === 0 && repairs.length === 0;
    return {
      ...planOf(path, line),
      stops: isAlone ? [] : mergedStops([...repairs, ...own]),
      repaired: new Set(repairs.map(({ id }) => id)),
      unrepaired,
    };
  }

  /** For a repair that changes the job itself. A compensation only keeps that ancestor from going on. */
  async ofChange(subject: Subject): Promise<Plan | Unmet> {
    const undoers = await this.#undoers.of(subject);
    const undoer = undoers.find(({ keepsChild }) => !keepsChild);
    if (undoer !== undefined) return refusalOfUndoneChild(subject, undoer);
    const keeper = undoers.at(-1)?.id;
    const { ancestors, top, compensation, ...line } = await this.#lineOf(subject, keeper);
    const refusal = await this.#refusalOf(subject, top);
    if (refusal !== undefined) return refusal;
    const plan = planOf([subject, ...ancestors], line);
    return {
      ...plan,
      stops: ancestors.map((one, at) => stopOf(one, ancestors.length - 1 - at)),
      repaired: new Set(),
      unrepaired: [],
      warnings: [
        ...plan.warnings,
        ...compensation ? [PLAN_WARNINGS.compensation] : [],
        ...keeper ? [PLAN_WARNINGS.undone] : [],
      ],
    };
  }

  /** It ends below the ancestor `end`. */
  async #lineOf(subject: Subject, end?: ActorId): Promise<Line> {
    const { onBehalfOf = {}, allowedHandlers } = this.terms;
    const all: Subject[] = [];
    const isAllowed = ({ job }: Subject) =>
      (allowedHandlers?.includes(job.spec.name) ?? true) && isOwn(job, onBehalfOf);
    const line = (why: Pick<Line, "compensation" | "isUnderWay"> = {}): Line => {
      const cut = all.findIndex((one) => !isAllowed(one));
      const isForbidden = cut >= 0;
      const ancestors = isForbidden ? all.slice(0, cut) : all;
      return { ...why, ancestors, top: all.at(-1), isForbidden };
    };
    for (let child = subject;; child = all.at(-1)!) {
      const { standing, parent, isUnderWay } = await this.standings.of(child.id, child.job);
      if (standing !== "cause" || !hasFailed(parent!.job)) return line({ isUnderWay });
      if (parent!.id === end) return line();
      const base = fanOutOfItem(child.id);
      if (base !== undefined && (await this.#repairOf(parent!))?.base !== base) return line();
      const compensation = await this.#compensationOf(parent!) ??
        await this.#compensationBeside(child, parent!);
      if (compensation) return line({ compensation });
      all.push(parent!);
    }
  }

  #compensationOf(subject: Subject): Promise<Compensation | undefined> {
    const read = () => readCompensation(this.system, subject);
    return this.#compensations.getOrInsertComputed(subject.id, read);
  }

  /** A parent waits for the repair of its causes (services.GO3), but retries the children that have ended with it. */
  #compensationBeside(child: Subject, { id, job }: Subject): Promise<Compensation | undefined> {
    const ended = endedChildrenOf(job);
    const read = () => this.#compensationAmong(ended.filter((other) => other !== child.id));
    return ended.includes(child.id) ? read() : this.#beside.getOrInsertComputed(id, read);
  }

  /** That of this job, or of a child that its retry would run, at any depth. None, if its undos rule out a retry. */
  #compensationFrom(subject: Subject): Promise<Compensation | undefined> {
    return this.#compensationsFrom.getOrInsertComputed(subject.id, async () => {
      const { job } = subject;
      const isOver = hasFailed(job) || job.state === "cancelled";
      const isUndone = job.finishedAtMs !== null && job.waits?.undos !== undefined;
      if (!isOver || isUndone && whyNoRetry(job.waits) !== null) return undefined;
      const own = await this.#compensationOf(subject);
      // After undos it gets new children.
      if (own !== undefined || isUndone) return own;
      const items = (await this.#repairOf(subject))?.workflowItems ?? [];
      return await this.#compensationAmong([...retriedChildrenOf(job), ...items]);
    });
  }

  async #compensationAmong(ids: readonly ActorId[]): Promise<Compensation | undefined> {
    for await (const stored of readEach(this.system, ids)) {
      const job = ownJob(stored, this.terms.onBehalfOf ?? {});
      const found = job?.waits && !staysHeld(job) &&
        await this.#compensationFrom({ id: stored.id, job });
      if (found) return found;
    }
  }

  /** What would keep the topmost ancestor from its retry. */
  async #refusalOf(subject: Subject, top: Subject | undefined): Promise<Unmet | undefined> {
    if (top === undefined) return undefined;
    const refusal = await this.#refusals.getOrInsertComputed(top.id, () => this.#ownRefusalOf(top));
    if (refusal?.kind !== "refused") return refusal;
    const { why, general = why } = refusal;
    return {
      ...refusal,
      state: subject.job.state,
      why: `its ancestor ${top.id} has failed for it, and can't go on: ${why}`,
      general: `an ancestor has failed for it, and can't go on: ${general}`,
    };
  }

  async #ownRefusalOf({ id, job }: Subject): Promise<Unmet | undefined> {
    const { system, terms: { nowMs, onBehalfOf = {}, allowedHandlers, resumesFlow } } = this;
    const { reply } = retry(job, { id, nowMs });
    if (reply?.kind === "refused") return reply;
    const terms = {
      onBehalfOf,
      ...allowedHandlers && { allowedHandlers },
      ...resumesFlow && { resumesFlow },
    };
    return (await Outlooks.read(system, [id], terms)).of(id, job)?.refusal ??
      await uniqueKeyForecast(system, { onBehalfOf, nowMs })(id, job);
  }

  #repairOf(subject: Subject): Promise<FanOutRepair | undefined> {
    const read = () => readFanOutRepair(this.system, subject, this.terms.nowMs);
    return this.#repairs.getOrInsertComputed(subject.id, read);
  }

  #fanOutsFrom(subject: Subject): Promise<FanOuts> {
    return this.#below.getOrInsertComputed(subject.id, async () => {
      if (await this.#repairOf(subject)) return { stops: [stopOf(subject, 0)], unrepaired: [] };
      // After undos it gets new children.
      const isUndone = subject.job.state === "failed" && subject.job.waits?.undos !== undefined;
      return isUndone ? NO_FAN_OUTS : await this.#fanOutsOfCalls(causesOf(subject.job));
    });
  }

  async #fanOutsOfCalls(calls: readonly OpenWait[]): Promise<FanOuts> {
    const [stops, unrepaired]: [Stop[], Subject[]] = [[], []];
    for await (const stored of readEach(this.system, calls.map(({ child }) => child!))) {
      const job = ownJob(stored, this.terms.onBehalfOf ?? {});
      if (job?.state !== "failed") continue;
      const child = { id: stored.id, job };
      const below = await this.#fanOutsFrom(child);
      stops.push(...deeper(below.stops, 1));
      unrepaired.push(...below.unrepaired);
      if (whyNoRetry(job.waits) !== null || job.waits?.itemPages && !await this.#repairOf(child)) {
        unrepaired.push(child);
      }
    }
    return { stops, unrepaired };
  }
}

/** Those that it has failed for, and those that have ended with it (waits.W12). */
function retriedChildrenOf(job: JobState): ActorId[] {
  return [...causesOf(job).map(({ child }) => child!), ...endedChildrenOf(job)];
}

function endedChildrenOf(job: JobState): ActorId[] {
  return hasGivenUp(job) ? childrenOf(job.waits).map(({ id }) => id) : [];
}

/** Its parent's retry doesn't run it (job.EX1). */
function staysHeld(job: JobState): boolean {
  return isExhausted(job) && deferredEndOf(job)?.as !== "cancelled";
}

function deeper(stops: readonly Stop[], by: number): Stop[] {
  return stops.map((stop) => ({ ...stop, depth: stop.depth + by }));
}

/** Each once, in the order in which they are retried. */
export function mergedStops(stops: readonly Stop[]): Stop[] {
  return [...new Map(stops.map((stop) => [stop.id, stop])).values()]
    .sort((one, other) => other.depth - one.depth);
}

/** Tells one failure of a job from its others (job.FU1). */
export function failureOf({ finishedAtMs, maxAttempts, run = 1 }: JobState): string {
  return `${finishedAtMs} ${maxAttempts} ${run}`;
}

function stopOf({ id, job }: Subject, depth: number): Stop {
  return { id, failure: failureOf(job), depth };
}

function planOf(
  path: readonly Subject[],
  { isForbidden, isUnderWay }: Pick<Line, "isForbidden" | "isUnderWay">,
): Omit<Plan, "stops" | "repaired" | "unrepaired"> {
  const top = path.at(-1)!;
  return {
    ancestors: path.slice(1).map(({ id }) => id),
    flowJob: top.job.spec.flowId === undefined ? undefined : top.id,
    isUnderWay,
    warnings: isForbidden ? [PLAN_WARNINGS.forbidden] : [],
  };
}
