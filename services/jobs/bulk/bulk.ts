/**
 * Bulk: one command on every job of a filter, page by page, or a dry run of it.
 *
 * Bounds: as many jobs as the request says, and `PAGES_MAX` pages or `CALL_MS`; the cursor goes on from there.
 * A job is read once: its actor gets the snapshot of the page, unless it may have changed since.
 * Invariant: services.BK1. A call that has changed a job doesn't reject: its client would repeat it.
 * @module
 */
import { decodeJob, queueOfTally } from "../../../actors/job/codec.ts";
import type { IfItems } from "../../../actors/job/messages.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { FIND_LIMIT_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem, KeptReads } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { AUDIT_IDS_MAX } from "../../limits.ts";
import { findJobs, isOfFilter } from "../find/find_jobs.ts";
import { mayHavePastDeadline } from "../find/past_deadline.ts";
import { Families } from "../going_on/families.ts";
import { type Plan, PLAN_WARNINGS, Planner } from "../going_on/planner.ts";
import { type FlowOrder, orderOf } from "../in_flow/in_order.ts";
import { Lineage } from "../in_flow/lineage.ts";
import {
  flowOfId,
  isPlainRetry,
  type Outlook,
  Outlooks,
  type Resumption,
} from "../in_flow/outlook.ts";
import { readEach } from "../read_each.ts";
import { Passes } from "../removal/passes.ts";
import { Removal, type RemovalDeps } from "../removal/removal.ts";
import type { SideEffects } from "../removal/side_effects.ts";
import { type KnownJob, selectedJob } from "../removal/surroundings.ts";
import { beganMsOf, type BulkRequest, type Needless, type Unmet } from "../requests.ts";
import { RetryWarnings } from "../retry_warnings.ts";
import { refusalOfStanding, Standings } from "../standing.ts";
import { isJobId } from "../submit/job_ids.ts";
import { heldHashOf } from "../submit/unique_ids.ts";
import {
  hasNothingToResume,
  isChosen,
  isDoneByParent,
  isPassedOver,
  isSpared,
  LEAVES_PAST_DEADLINE,
  needlessOf,
  ownRefusalOf,
  warningsOf,
} from "./choice.ts";
import { DryRun, type Preview } from "./dry_run.ts";
import { groupsOf } from "./groups.ts";
import { ifItemsOf, refusalOfMixedList } from "./mixed_lists.ts";
import { type RefusalGroup, Refusals, unknownAfter } from "./refusals.ts";

/** Pages of one call: each may be five time slices of the store (~100 ms) without a match. */
const PAGES_MAX = 10;
/** No further page is begun after this time, so that clients can show progress, and stop. */
export const CALL_MS = 2_000;
/** Jobs of one page of a dry run, which also reads their children, parents or flows. */
const DRY_PAGE = 100;
/** Those of reruns name steps, and steps may be named after items. */
const WARNINGS_MAX = 20;

/**
 * What a bulk request came to; `refused` counts every job that was not, or not surely, changed. Jobs that need no rerun
 * have counts of their own, and have not matched.
 */
export interface BulkResult extends SideEffects, Readonly<Partial<Record<Needless, number>>> {
  readonly matched: number;
  readonly done: number;
  readonly refused: number;
  /** Absent: none. */
  readonly refusals?: RefusalGroup[];
  /** Jobs that were left alone because of `asOfMs`; absent: none. */
  readonly spared?: number;
  /** Of a retry: jobs whose flows go on only with `resumesFlow`, or with that, all that go on; absent: none. */
  readonly flowJobs?: number;
  /** Of a dry run. */
  readonly preview?: Preview;
  /** Of a purge with descendants: those that the filter doesn't have itself. */
  readonly descendants?: {
    /** They were deleted, or would be. */
    readonly total: number;
    readonly refused: number;
    /** The ids of all descendants that stay because they haven't finished. */
    readonly unfinished: string[];
  };
  readonly cursor: string | null;
  /** The first of those that matched: `AUDIT_IDS_MAX` at most. */
  readonly first: readonly string[];
}

export interface ChosenJob extends Pick<Snapshot, "id" | "version">, IfItems {
  /** A retry has to take a unique key back for it. */
  readonly hasUniqueKey: boolean;
  readonly resumption: Resumption | undefined;
  readonly order: FlowOrder | undefined;
  /** In a plain retry, this takes the place of its own. In another, it follows that. */
  readonly plan: Pick<Plan, "stops" | "flowJob"> | undefined;
  /** It is retried after the jobs of lower waves, which its parents are among. */
  readonly wave: number;
}

export interface BulkDeps extends Pick<RemovalDeps, "receipts"> {
  readonly system: Pick<
    ActorSystem,
    | "find"
    | "tallies"
    | "labelCounts"
    | "read"
    | "readAll"
    | "journal"
    | "ref"
    | "sweep"
    | "keepReads"
  >;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  /** Does any command but `cancel` and `purge` (../removal/). Returns for each job why it was not done, if so. */
  readonly act: (
    jobs: readonly ChosenJob[],
    warn: (text: string) => void,
  ) => Promise<readonly (Unmet | undefined)[]>;
}

/** Applies the command to up to `limit` jobs. Rejects with `Fault` when the first page fails. */
export async function applyToAll(deps: BulkDeps, request: BulkRequest): Promise<BulkResult> {
  const { system, clock } = deps;
  const passes = new Passes(request.cursor);
  const call = new BulkCall(deps, request, passes);
  if (request.ids !== undefined) {
    const { ids } = request;
    await keepingReads(system, (reads) => call.take(named(system, request, reads), ids));
    return call.resultUpTo(null);
  }
  const endMs = clock.wallMs() + CALL_MS;
  const within = request.onBehalfOf?.namespaces;
  let { cursor } = request;
  if (cursor === undefined) await call.warnOfPastDeadline();
  for (let pages = 1;; pages++) {
    try {
      const page = await keepingReads(system, async (reads) => {
        const page = await findJobs(system, {
          filter: request.filter,
          ...(within && { within }),
          order: "oldest",
          limit: Math.min(request.dryRun ? DRY_PAGE : FIND_LIMIT_MAX, request.limit - call.used),
          ...(passes.position !== undefined && { cursor: passes.position }),
        }, clock);
        page.snapshots.forEach(reads.keep);
        await call.takePage(page.snapshots, { isLastPage: page.cursor === null });
        return page;
      });
      if (!passes.advance(page.cursor)) return call.resultUpTo(null);
      cursor = passes.cursor;
      const isEnough = call.used >= request.limit || pages === PAGES_MAX ||
        clock.wallMs() >= endMs;
      if (isEnough) return call.resultUpTo(cursor);
    } catch (error) {
      if (pages === 1 || request.dryRun) throw error;
      return call.resultUpTo(cursor!); // (services.BK1)
    }
  }
}

async function keepingReads<Result>(
  system: Pick<ActorSystem, "keepReads">,
  work: (reads: KeptReads) => Promise<Result>,
): Promise<Result> {
  const reads = system.keepReads();
  return await work(reads).finally(reads.close);
}

/** Those of `ids` that exist, and are of the filter. */
async function* named(
  system: Pick<ActorSystem, "readAll">,
  { ids, filter }: BulkRequest,
  reads: KeptReads,
): AsyncGenerator<Snapshot> {
  for await (const one of readEach(system, [...new Set(ids)].filter(isJobId))) {
    if (!isOfFilter(one, filter)) continue;
    reads.keep(one);
    yield one;
  }
}

/** One call, and its counts. */
class BulkCall {
  /** Of the limit. Jobs that have ended since a dry run count too, or others would take their place. */
  used = 0;
  #matched = 0;
  #spared = 0;
  #flowJobs = 0;
  readonly #needless: Partial<Record<Needless, number>> = {};
  readonly #first: string[] = [];
  /** When the request's first batch began. */
  readonly #sinceMs: number;
  readonly #refusals: Refusals;
  readonly #warnings = new Set<string>();
  readonly #warnOfRerun = (text: string) => {
    if (this.#warnings.size < WARNINGS_MAX) this.#warnings.add(text);
    else if (!this.#warnings.has(text)) {
      this.#warnings.add("there are further warnings: narrow the filter to see them");
    }
  };
  readonly #dryRun: DryRun | undefined;
  readonly #removal: Removal | undefined;
  readonly #retryWarnings: RetryWarnings;
  readonly #families: Families;

  constructor(
    private readonly deps: BulkDeps,
    private readonly request: BulkRequest,
    private readonly passes: Passes,
  ) {
    const removes = request.command === "cancel" || request.command === "purge";
    this.#removal = removes ? new Removal(deps, request, passes) : undefined;
    this.#sinceMs = beganMsOf(request, deps.clock.wallMs());
    this.#refusals = new Refusals(request.fromStep !== undefined);
    this.#retryWarnings = new RetryWarnings(deps.system, request);
    this.#families = new Families(request);
    this.#dryRun = request.dryRun
      ? new DryRun(deps.system, request, deps.clock.wallMs())
      : undefined;
  }

  /** Whoever selects failed jobs may mean those too. Only failed ones can be dismissed. Rejects with `Fault`. */
  async warnOfPastDeadline(): Promise<void> {
    const { filter, command, onBehalfOf } = this.request;
    if (filter.state !== "failed" || command === "dismiss" || command === "restore") return;
    const within = onBehalfOf?.namespaces;
    if (await mayHavePastDeadline(this.deps.system, filter, within ? { within } : {})) {
      this.#warnings.add(LEAVES_PAST_DEADLINE);
    }
  }

  /** The same as {@link take}, for a page of a filter. */
  async takePage(found: readonly Snapshot[], { isLastPage = true }): Promise<void> {
    const { command, dryRun } = this.request;
    const lineage = this.#newLineage();
    const looksAhead = command === "retry" && !dryRun && !isLastPage;
    const all = looksAhead ? await lineage.withLaterAncestors(found) : found;
    const page = all.filter(({ id }) => !this.passes.wasTakenAhead(id));
    await this.take(page, page.map(({ id }) => id), { isLastPage, lineage });
    this.passes.notePage({ own: found, ahead: all.slice(found.length) });
  }

  #newLineage(): Lineage {
    const { system, clock } = this.deps;
    return new Lineage(system, this.request, { sinceMs: this.#sinceMs, nowMs: clock.wallMs() });
  }

  /** Acts on a page. It is counted only if this resolves. */
  async take(
    page: Iterable<Snapshot> | AsyncIterable<Snapshot>,
    pageIds: readonly string[],
    { isLastPage = true, lineage = this.#newLineage() } = {},
  ): Promise<void> {
    if (this.#removal) return await this.#remove(this.#removal, page, { isLastPage });
    const flows = this.request.command === "retry"
      ? await Outlooks.read(this.deps.system, pageIds, {
        ...this.request,
        isChosen: (stored, job) =>
          isChosen(stored, job, this.request) && !isPassedOver(job, this.request),
      })
      : undefined;
    const standings = new Standings(this.deps.system);
    const nowMs = this.deps.clock.wallMs();
    const planner = new Planner(this.deps.system, { ...this.request, nowMs }, standings);
    const plans = new Map<ActorId, Plan>();
    const outlooks = new Map<ActorId, Outlook | undefined>();
    const outcomes = new Map<ActorId, Unmet | undefined>();
    const warnings = new Map<ActorId, readonly string[]>();
    /** Of the jobs to act on, as they were read. */
    const conditions = new Map<ActorId, Pick<ChosenJob, "version" | "ifItems" | "hasUniqueKey">>();
    const orders = new Map<ActorId, FlowOrder | undefined>();
    /** The flows in which a job waits for a parent by itself. It must not find that parent still failed. */
    const followed = new Set<string | undefined>();
    /** The sizes of the jobs to act on. */
    const sizes = new Map<ActorId, number>();
    /** Their times of creation. */
    const spared: number[] = [];
    for await (const snapshot of page) {
      if (!this.#isVisible(snapshot)) continue;
      const { id } = snapshot;
      const job = ifReadable(() => decodeJob(snapshot));
      const outlook = job && flows?.of(id, job);
      outlooks.set(id, outlook);
      if (job === undefined) outcomes.set(id, { kind: "unreadable-record", actor: id });
      else if (job.purged || isPassedOver(job, this.request)) continue;
      else if (hasNothingToResume(job, this.request, outlook)) continue;
      else if (isSpared(job, this.request)) spared.push(job.createdAtMs);
      else outcomes.set(id, await this.#refusalOf(id, job, { outlook, standings, planner, plans }));
      if (!outcomes.has(id) || outcomes.get(id) !== undefined) continue;
      if (this.request.command === "retry") {
        const followsParent = await lineage.followsParent(id, job!);
        // A flow that retries a job keeps the order by itself, but doesn't hear of the rerun of a completed parent.
        const { retry = "first", keepsParents } = outlook?.resumption ?? {};
        const waits = followsParent && (retry === "first" || retry === "by-flow" && keepsParents);
        orders.set(id, orderOf(job) ?? (waits ? "follows" : undefined));
        if (waits) followed.add(flowOfId(id));
        warnings.set(
          id,
          await this.#retryWarnings.of(id, job!, {
            followsParent,
            plan: plans.get(id)!,
            standings,
          }),
        );
      }
      if (this.#dryRun) continue;
      conditions.set(id, {
        version: snapshot.version,
        hasUniqueKey: heldHashOf(id, job!.spec) !== undefined,
        ...ifItemsOf(job!, this.request),
      });
      sizes.set(id, snapshot.head.length + snapshot.body.length);
    }
    const roles = this.#families.rolesOf(plans);
    for (const [id, role] of roles) {
      if (role.kind !== "acts") sizes.delete(id);
      const top = plans.get(id)!.ancestors.at(-1);
      if (this.#dryRun && top && !plans.has(top)) this.#warnings.add(PLAN_WARNINGS.goesOn);
    }
    const planOf = (id: ActorId) => {
      const role = roles.get(id);
      return role?.kind === "acts" ? role.plan : undefined;
    };
    const waves = lineage.depthsOf([...sizes.keys()]);
    const inOrder = [...sizes.keys()].sort((one, other) => waves.get(one)! - waves.get(other)!);
    const resumptionOf = (id: ActorId): Resumption | undefined => {
      const own = outlooks.get(id)?.resumption;
      const leads = own?.retry === "by-flow" && waves.get(id) === 0 && followed.has(own.flowId);
      const isFirst = leads || own?.retry === "by-flow" && orders.get(id) === "follows";
      return isFirst && !outlooks.get(id)!.skip ? { ...own, retry: "first" } : own;
    };
    for (const ids of groupsOf(inOrder, (id) => sizes.get(id)!)) {
      const jobs = ids.map((id) => ({
        id,
        ...conditions.get(id)!,
        resumption: resumptionOf(id),
        order: orders.get(id),
        plan: planOf(id),
        wave: waves.get(id)!,
      }));
      const results = await this.deps.act(jobs, this.#warnOfRerun)
        .catch((error) => ids.map(() => unknownAfter(error)));
      ids.forEach((id, at) => {
        const unmet = results[at];
        if (unmet && !isDoneByParent(id, unmet, this.request)) outcomes.set(id, unmet);
      });
    }
    for (const [id, role] of roles) {
      if (role.kind === "follows" && role.leader) outcomes.set(id, outcomes.get(role.leader));
    }
    for (const [id, unmet] of outcomes) {
      const needless = needlessOf(unmet, this.request);
      if (needless === undefined) continue;
      this.#needless[needless] = (this.#needless[needless] ?? 0) + 1;
      outcomes.delete(id);
    }
    this.#count([...outcomes.keys()], spared);
    for (const [id, unmet] of outcomes) {
      const refusal = unmet ?? outlooks.get(id)?.skip;
      if (outlooks.get(id)?.isResumable) this.#flowJobs++;
      if (refusal !== undefined) this.#refusals.add(id, refusal);
      else this.#note(outlooks.get(id), warnings.get(id));
    }
  }

  /** Cancels or purges a page. */
  async #remove(
    removal: Removal,
    page: Iterable<Snapshot> | AsyncIterable<Snapshot>,
    place: { readonly isLastPage: boolean },
  ): Promise<void> {
    const jobs: KnownJob[] = [];
    const leftOut = new Map<ActorId, Unmet>();
    const spared: number[] = [];
    for await (const snapshot of page) {
      if (!this.#isVisible(snapshot)) continue;
      const { id } = snapshot;
      const job = ifReadable(() => decodeJob(snapshot));
      if (job === undefined) leftOut.set(id, { kind: "unreadable-record", actor: id });
      else if (job.purged || removal.passesOver(id, job)) continue;
      else if (isSpared(job, this.request)) spared.push(job.createdAtMs);
      else {
        const refusal = refusalOfMixedList(id, job, this.request);
        if (refusal) leftOut.set(id, refusal);
        else jobs.push(selectedJob(id, job));
      }
    }
    const outcomes = await removal.apply(jobs, place);
    if (this.passes.isFirst) leftOut.forEach((unmet, id) => outcomes.set(id, unmet));
    this.#count([...outcomes.keys()], this.passes.isFirst ? spared : []);
    for (const [id, unmet] of outcomes) if (unmet !== undefined) this.#refusals.add(id, unmet);
    for (const { id, job } of jobs) {
      // A job that is put off uses the limit too, or one that the dry run hasn't shown would take its place.
      if (!outcomes.has(id)) this.used++;
      else if (outcomes.get(id) === undefined) this.#dryRun?.count(id, job);
    }
  }

  #isVisible({ index }: Snapshot): boolean {
    return covers(this.request.onBehalfOf?.namespaces ?? null, queueOfTally(index.tally) ?? "");
  }

  /** `spared` has the times at which those jobs were created. */
  #count(matched: readonly ActorId[], spared: readonly number[]): void {
    this.#spared += spared.length;
    this.#matched += matched.length;
    this.used += matched.length + spared.filter((ms) => ms < this.request.asOfMs!).length;
    this.#first.push(...matched.slice(0, AUDIT_IDS_MAX - this.#first.length));
  }

  #note(outlook: Outlook | undefined, warnings: readonly string[] = []): void {
    warnings.forEach(this.#warnOfRerun);
    for (const text of outlook?.warnings ?? []) this.#warnings.add(text);
  }

  async #refusalOf(
    id: ActorId,
    job: JobState,
    { outlook, standings, planner, plans }: {
      outlook: Outlook | undefined;
      standings: Standings;
      planner: Planner;
      /** It gets that of a job to retry. */
      plans: Map<ActorId, Plan>;
    },
  ): Promise<Unmet | undefined> {
    const { command, ids } = this.request;
    const isBlind = ids === undefined && isPlainRetry(this.request);
    const left = command === "retry" &&
      refusalOfStanding(job, await standings.of(id, job), {
        ...this.request,
        isBlind,
        isOneOfMany: true,
      });
    if (left) return left;
    const nowMs = this.deps.clock.wallMs();
    const isRetried = outlook?.resumption?.retry === "done";
    const refusal = outlook?.refusal ??
      (isRetried ? undefined : ownRefusalOf(job, this.request, { id, nowMs })) ??
      refusalOfMixedList(id, job, this.request);
    if (refusal !== undefined) return refusal;
    const plan = command === "retry" ? await planner.of({ id, job }) : undefined;
    if (plan !== undefined && "kind" in plan) return await planner.needlessOf({ id, job }) ?? plan;
    const foreseen = (plan && this.#families.refusalOf(plan, plans)) ??
      (outlook?.skip ? undefined : await this.#dryRun?.take(id, job, this.#warnOfRerun));
    if (foreseen) return foreseen;
    if (plan !== undefined) plans.set(id, plan);
    for (const text of warningsOf(job, this.request)) this.#warnings.add(text);
  }

  resultUpTo(cursor: string | null): BulkResult {
    const matched = this.#matched;
    const refusals = this.#refusals.groups();
    const refused = refusals.reduce((sum, { count }) => sum + count, 0);
    return {
      matched,
      done: this.#dryRun ? 0 : matched - refused,
      refused,
      ...(refused > 0 && { refusals }),
      ...(this.#spared > 0 && { spared: this.#spared }),
      ...this.#needless,
      ...(this.#flowJobs > 0 && { flowJobs: this.#flowJobs }),
      ...(this.#warnings.size > 0 && { warnings: [...this.#warnings] }),
      ...this.#removal?.sideEffects(),
      ...(this.#dryRun && { preview: this.#dryRun.preview(this.#removal?.consequences.preview()) }),
      cursor,
      first: this.#first,
    };
  }
}
