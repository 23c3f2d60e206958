/**
 * Transition: the effect of one message on a flow: which nodes are settled, skipped and created, and whether it has
 * ended.
 *
 * Intuition: a transition starts from the committed state, is driven by the reducer, and ends in one step that commits
 * statuses and new jobs together. A child's job contains its parents' results, so it is created when the driver has
 * gathered them; a job without parents is created at once.
 *
 * Invariants:
 *   flow.F1. A node's job is created only when all its parents are settled and every edge allows their ends: order is
 *     respected.
 *   flow.F2. A node leaves `w` in the commit that inserts its job, whose id names flow and key: no node has two jobs.
 *   flow.F3. A settled node stays as it is until the flow is retried or resumed, and a completed one for ever.
 *   flow.F4. A step creates at most `ATOMIC_INSERTS_MAX` jobs and deadlines, of about `MADE_CHARS_MAX` characters; the
 *     others follow at once.
 *   flow.F5. A flow ends when all its nodes are settled, and its callback is created in that commit: once for each run.
 *   flow.F6. Answers from an earlier run are ignored in a later one: jobs that failed then may run again by now.
 *     For the same reason, a failure that was asked for before a resumption is read again.
 * @module
 */
import { exponentialBackoff } from "../../runtime/backoff.ts";
import type { AtomicWrites, ReducerContext, Step } from "../../runtime/actor/behaviour.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { draftCountOf, draftsOfJob } from "../deadline/job_drafts.ts";
import { placeAfterEnd, placeInFlow } from "../job/kept_place.ts";
import { prioritiesAfterEnd, withPassedPriority } from "../job/passed_priority.ts";
import type { JobSpec } from "../job/spec.ts";
import { largeInputChars } from "../job/value_limit.ts";
import { callbackPayload, summaryOf } from "./callback.ts";
import { readFlowJob } from "./codec.ts";
import { callbackId, flowIdOf, flowJobId } from "./ids.ts";
import type {
  ChildQuery,
  FlowEffect,
  FlowReply,
  GatheredParents,
  JobEnding,
  JobToResume,
  NodeJob,
} from "./messages.ts";
import { aftermathOf } from "./resume.ts";
import { keptForFlow } from "./spec.ts";
import {
  type FlowState,
  hasEnded,
  isSettled,
  isWaiting,
  type NodeEnd,
  outcomeOf,
  withExpiryNoted,
} from "./state.ts";
import { Statuses } from "./statuses.ts";
import type { OverlapTerms } from "../job/schedule_overlap.ts";
import type { NodeSettings } from "../node_settings.ts";

/** What a reducer of the flow returns. */
export type FlowStep = Step<FlowState, FlowReply, FlowEffect>;

/** Characters of the jobs that one step creates, except for its first one: a commit shares its batch with others. */
const MADE_CHARS_MAX = 1024 * 1024;
/** How soon a flow checks whether notifications of its jobs were lost, ms; each check without a change doubles it. */
const CHECK_FIRST_MS = 5_000;
/** A check reads all open jobs, so a flow with many waits so long for each, ms: it reads 50 a second at most. */
const CHECK_PER_JOB_MS = 20;
/** The longest time between two such checks, ms. */
const CHECK_LAST_MS = 300_000;

/** A planned check stays if at least this share of the wanted time is left until it. */
const CHECK_KEPT_SHARE = 0.75;

/** One message's work on one flow. */
/** What a flow's decisions need of its node. */
export interface FlowTerms extends OverlapTerms {
  readonly settings: NodeSettings;
}

export class FlowTransition {
  #state: FlowState;
  readonly #nodes: Statuses;
  readonly #id: string;
  readonly #inserts: Omit<Draft, "shard">[] = [];
  readonly #effects: FlowEffect[] = [];
  #chars = 0;
  #made = 0;
  #checked = false;

  constructor(
    private readonly before: FlowState,
    private readonly context: ReducerContext,
    private readonly terms: FlowTerms,
  ) {
    this.#state = before;
    this.#nodes = new Statuses(before.nodes, before.graph);
    this.#id = flowIdOf(context.id);
  }

  /** The nodes whose jobs are open as far as known; while they are being stopped, also those that were to be retried. */
  get open(): readonly NodeJob[] {
    return this.#jobsOf((node) => this.#isOpen(node));
  }

  /** The node of `jobId`, while its end is not known. */
  openNodeOf(jobId: string): number | undefined {
    const node = this.#nodeOf(jobId);
    return node !== undefined && this.#isOpen(node) ? node : undefined;
  }

  /** Takes the known end of an open job (flow.F3), and skips what it forbids to run. */
  settle({ node, end, taken, hasExpired, placeMs: endedMs, priority }: JobEnding): void {
    if (!this.#isOpen(node)) return;
    if (taken) this.#state = { ...this.#state, taken: [...this.#state.taken ?? [], node] };
    this.#state = withExpiryNoted(this.#state, node, hasExpired);
    const { state } = this.#state;
    this.#nodes.set(node, end !== "gone" ? end : state === "cancelling" ? "x" : "f");
    this.#nodes.skipBelow([node]);
    const placeMs = placeAfterEnd(this.#state, endedMs, {
      hasOpenJobs: () => this.#nodes.text.includes("o"),
      nowMs: this.context.nowMs,
    });
    if (placeMs !== this.#state.placeMs) this.#state = { ...this.#state, placeMs };
    const priorities = prioritiesAfterEnd(this.#state.priorities, node, priority);
    if (priorities !== this.#state.priorities) this.#state = { ...this.#state, priorities };
  }

  /** Takes the result of retrying a node's job. */
  retried(node: number, outcome: "runs" | "gone"): void {
    if (this.#nodes.at(node) !== "r") return;
    if (this.#state.state === "running") this.#nodes.set(node, outcome === "gone" ? "w" : "o");
    else if (outcome === "gone") this.settle({ node, end: "gone" });
    else this.stopOpen();
  }

  /** Drops every node whose job was not created yet. */
  cancel(by: string | undefined): void {
    const { by: _, ...before } = this.#state;
    this.#state = { ...before, state: "cancelling", ...(by !== undefined && { by }) };
    this.#nodes.setAll((status) => status === "w" ? "n" : status === "v" ? "x" : status);
  }

  /** Drops one node, and skips what needs it; false: it is too late. */
  revoke(node: number): boolean {
    if (!isWaiting(this.#nodes.at(node))) return this.#nodes.at(node) === "n";
    this.#nodes.set(node, "n");
    this.#nodes.skipBelow([node]);
    return true;
  }

  /** Asks every open job to stop. */
  stopOpen(): void {
    const jobIds = this.open.map(({ jobId }) => jobId);
    if (jobIds.length === 0) return;
    const { hasLarge } = this.#state;
    this.#effects.push({ kind: "cancel", jobIds, ...this.#by, ...(hasLarge && { hasLarge }) });
  }

  /** Begins another run of all jobs that did not complete. */
  rerun(by: string | undefined): void {
    const { taken: _, by: __, retryTimes: _times, placeMs: _place, ...before } = this.#state;
    this.#state = {
      ...before,
      state: "running",
      run: before.run + 1,
      endedAtMs: null,
      ...(by !== undefined && { by }),
    };
    this.#nodes.setAll((status) => status === "c" ? "c" : "v");
    this.#nodes.skipBelow(before.graph.order);
  }

  /** Goes on from these jobs, and with what their failures have stopped. After its end, that is another run. */
  resume(jobs: readonly JobToResume[], by: string | undefined): void {
    const failed = jobs.flatMap(({ id, ...terms }) => {
      const node = this.#nodeOf(id);
      // An open node's failure may be on its way.
      return node !== undefined && "fxo".includes(this.#nodes.at(node)) ? { node, terms } : [];
    });
    if (failed.length === 0) return;
    const { reopened } = aftermathOf(this.before, failed.map(({ node }) => node));
    const { taken = [], by: _, placeMs: _place, retryTimes, ...before } = this.#state;
    const times = new Map([
      ...Object.entries(retryTimes ?? {}).filter(([node]) => "vr".includes(before.nodes[+node]!)),
      ...failed.flatMap(({ node, terms: { retry = {} } }) =>
        Object.keys(retry).length > 0 ? [[String(node), retry] as const] : []
      ),
    ]);
    const stillTaken = taken.filter((node) => !reopened.has(node));
    const { run, resumes = 0, graph } = before;
    this.#state = {
      ...before,
      state: "running",
      endedAtMs: null,
      ...(hasEnded(before.state) ? { run: run + 1 } : { resumes: resumes + 1 }),
      ...(times.size > 0 && { retryTimes: Object.fromEntries(times) }),
      ...(stillTaken.length > 0 && { taken: stillTaken }),
      ...(by !== undefined && { by }),
    };
    // Only after an earlier retry can a skipped node have a job.
    const skipped = run === 1 && resumes === 0 ? "w" : "v";
    for (const node of reopened) {
      this.#nodes.set(node, this.#nodes.at(node) === "s" ? skipped : "v");
    }
    for (const { node, terms } of failed) if (!reopened.has(node)) this.#reopen(node, terms);
    this.#nodes.skipBelow(graph.order);
  }

  #reopen(node: number, { retry: time, parents = "" }: Omit<JobToResume, "id">): void {
    const { graph, run } = this.#state;
    if (time === undefined) {
      this.#nodes.set(node, "o");
      this.checkAgain(node);
    } else if (graph.edgesOf(node).every(({ policy }) => policy === "fail")) {
      // Its parents had completed, so it has their results, unless the request brings newer ones.
      this.#noteLarge(parents);
      this.#nodes.set(node, "r");
      const jobId = this.#jobId(node);
      this.#effects.push({ kind: "retry", run, node, jobId, parents, time, ...this.#by });
    } else this.#nodes.set(node, "v");
  }

  /** Reads the job of `node`, if that is open. */
  checkAgain(node: number): void {
    if (this.#isOpen(node)) this.#checkJobs([{ node, jobId: this.#jobId(node) }], []);
  }

  /** Moves the flow on as far as possible: creates, ends. */
  advance(gathered: readonly GatheredParents[] = []): void {
    if (hasEnded(this.#state.state)) return;
    if (this.#state.state === "running") this.#make(gathered);
    if (this.#nodes.allSettled) this.#end();
  }

  /** Reads the job of `node`, and gathers the results that its children need if it has ended. */
  checkJob(node: number): void {
    const open = [{ node, jobId: this.#jobId(node) }];
    const children: ChildQuery[] = [];
    for (const { child } of this.#state.graph.childrenOf(node)) {
      if (children.length === ATOMIC_INSERTS_MAX) break;
      if (isWaiting(this.#nodes.at(child)) && this.#nodes.hasSettledParents(child, { but: node })) {
        children.push(this.#queryOf(child));
      }
    }
    const only = this.#nodes.openCount === 1 && { isOnly: true } as const;
    this.#effects.push({ kind: "look", ...this.#asOf, open, children, ...only });
  }

  /** Reads every open job, and repeats messages that may have been lost. */
  checkAllJobs(): void {
    if (hasEnded(this.#state.state)) return;
    this.#checked = true;
    const { open } = this;
    const retries = this.#jobsOf((node) => this.#nodes.at(node) === "r" && !this.#isOpen(node));
    const children = retries.slice(0, ATOMIC_INSERTS_MAX).map(({ node }) => this.#queryOf(node));
    if (this.#state.state === "cancelling") this.stopOpen();
    this.#checkJobs(open, children);
  }

  /** The resulting step; without a commit when nothing changed, unless its wake-up must move on. */
  step(reply: FlowReply = { kind: "done" }, { woken = false } = {}): FlowStep {
    const nodes = this.#nodes.text;
    const moved = nodes !== this.before.nodes || this.#state !== this.before;
    if (!moved && !(woken && this.#checked)) {
      return { state: this.before, reply, effects: this.#effects };
    }
    const quiet = moved ? 0 : this.before.quiet + 1;
    const afterMs = exponentialBackoff(quiet, {
      minTimeout: this.#firstCheckMs,
      maxTimeout: CHECK_LAST_MS,
    });
    const ended = hasEnded(this.#state.state);
    const wakeAtMs = ended ? null : this.#nextCheckMs(afterMs);
    const carries: AtomicWrites = { inserts: this.#inserts };
    return {
      state: { ...this.#state, nodes, quiet, wakeAtMs },
      reply,
      effects: this.#effects,
      ...(this.#inserts.length > 0 && { carries }),
    };
  }

  /** A check that is planned for a little earlier stays, which saves the store a change of its due index. */
  #nextCheckMs(afterMs: number): number {
    const { nowMs } = this.context;
    const plannedInMs = (this.before.wakeAtMs ?? nowMs) - nowMs;
    return nowMs +
      (plannedInMs < afterMs && plannedInMs >= CHECK_KEPT_SHARE * afterMs ? plannedInMs : afterMs);
  }

  /** Creates the nodes that are ready and gathered; requests the results that the others need (flow.F1, flow.F4). */
  #make(gathered: readonly GatheredParents[]): void {
    const found = new Map(gathered.map((one) => [one.node, one]));
    const wishes: ChildQuery[] = [];
    for (const node of this.#nodes.ready()) {
      const status = this.#nodes.at(node);
      if (status === "r" && !found.has(node)) continue;
      const ends = this.#state.graph.edgesOf(node).map(({ parent }) => this.#nodes.at(parent)).join(
        "",
      );
      const one = found.get(node);
      const parents = ends === "" ? "" : one?.ends === ends ? one.parents : null;
      const made = parents !== null && this.#hasRoom && this.#launch(node, parents);
      if (!made && isWaiting(status)) wishes.push(this.#queryOf(node));
      if (wishes.length === ATOMIC_INSERTS_MAX) break;
    }
    this.#checkJobs([], wishes);
  }

  #checkJobs(open: readonly NodeJob[], children: readonly ChildQuery[]): void {
    if (open.length + children.length === 0) return;
    this.#effects.push({ kind: "look", ...this.#asOf, open, children });
  }

  /** What the answer to a check must repeat (flow.F6). */
  get #asOf(): Pick<FlowState, "run" | "resumes"> {
    const { run, resumes } = this.#state;
    return { run, ...(resumes && { resumes }) };
  }

  /** The user behind the messages to jobs. */
  get #by(): { readonly by?: string } {
    const { by } = this.#state;
    return by === undefined ? {} : { by };
  }

  /** Jobs that are being stopped end all at once, which is when notifications get lost. */
  get #firstCheckMs(): number {
    if (this.#state.state !== "running") return CHECK_FIRST_MS;
    return Math.max(CHECK_FIRST_MS, this.#nodes.openCount * CHECK_PER_JOB_MS);
  }

  get #hasRoom(): boolean {
    return this.#made < ATOMIC_INSERTS_MAX && this.#chars < MADE_CHARS_MAX;
  }

  /** Inserts the node's job, or retries an existing one (flow.F2); false: there was no room for it (flow.F4). */
  #launch(node: number, parents: string): boolean {
    const jobId = this.#jobId(node);
    this.#noteLarge(parents);
    if (this.#nodes.at(node) !== "w") {
      this.#made++;
      this.#nodes.set(node, "r");
      const { run, retryTimes: { [node]: time } = {} } = this.#state;
      const terms = { ...(time && { time }), ...this.#by };
      this.#effects.push({ kind: "retry", run, node, jobId, parents, ...terms });
      return true;
    }
    const results = parents !== "" && { parents };
    const spec = this.#read(this.#state.spec.nodes[node]!.job);
    const fromFire = draftCountOf(spec) > 1 ? this.#specFromFire(node) : undefined;
    const { graph, priorities } = this.#state;
    const passed = priorities ? graph.edgesOf(node).map(({ parent }) => priorities[parent]) : [];
    const drafts = this.#drafts(jobId, {
      ...withPassedPriority(fromFire ?? spec, passed),
      ...results,
      observer: this.context.id,
    });
    // One insert is kept free for the jobs' places (order.T4), and one for the alert of a missed deadline (scheduled.ts).
    const reserved = this.#state.spec.fire?.succeedByMs == null ? 1 : 2;
    if (this.#inserts.length + drafts.length + reserved > ATOMIC_INSERTS_MAX) return false;
    this.#made++;
    this.#nodes.set(node, "o");
    for (const { body } of drafts) this.#chars += body.length;
    this.#inserts.push(...drafts);
    return true;
  }

  /** The payloads don't count: together they are no larger than the flow itself. */
  #noteLarge(parents: string): void {
    if (largeInputChars({ payload: "", parents }) > 0) {
      this.#state = { ...this.#state, hasLarge: true };
    }
  }

  /** A job is never older than its flow, whatever the clocks, so that it differs from one of an earlier flow. */
  #drafts(id: NodeJob["jobId"], spec: JobSpec): readonly Omit<Draft, "shard">[] {
    const nowMs = Math.max(this.context.nowMs, this.#state.createdAtMs);
    const { placeMs = spec.runAtMs, spec: { nodes, callback } } = this.#state;
    const place = this.terms.settings.jobs.finishStartedFirst
      ? placeInFlow(placeMs, nodes.length + (callback === null ? 0 : 1))
      : undefined;
    const { run } = this.#state;
    const awaitsSchedule = spec.scheduleId !== undefined && run > 1 &&
      id !== callbackId(this.#id, run) && this.terms.mayAwaitSchedule();
    return draftsOfJob({ ...keptForFlow(spec), flowId: this.#id }, {
      id,
      nowMs,
      place,
      awaitsSchedule,
    });
  }

  /** A first job of a scheduled flow, with deadlines that count from the fire; undefined for any other job. */
  #specFromFire(node: number): JobSpec | undefined {
    const { run, graph, spec: { nodes, fire } } = this.#state;
    if (run > 1 || fire?.fromMs === undefined || graph.edgesOf(node).length > 0) return undefined;
    return this.#read(nodes[node]!.job, fire.fromMs);
  }

  #read(job: Parameters<typeof readFlowJob>[0], fromMs = this.context.nowMs): JobSpec {
    const { createdAtMs, spec: { fire } } = this.#state;
    const nowMs = Math.max(fromMs, fire?.dueAtMs ?? 0);
    const spec = readFlowJob(job, { createdAtMs, nowMs });
    return fire === undefined ? spec : { ...spec, nominalAtMs: fire.nominalAtMs };
  }

  /** Ends the flow (flow.F5). */
  #end(): void {
    const endedAtMs = this.context.nowMs;
    const flow = this.#state = {
      ...this.#state,
      endedAtMs,
      state: outcomeOf({ ...this.#state, nodes: this.#nodes.text }),
      nodes: this.#nodes.text,
    };
    if (!flow.spec.callback) return;
    const passed = Object.values(flow.priorities ?? {});
    const spec = withPassedPriority(this.#read(flow.spec.callback), passed);
    const payload = callbackPayload(spec, summaryOf(flow, { id: this.#id, endedAtMs }));
    this.#inserts.push(...this.#drafts(callbackId(this.#id, flow.run), { ...spec, payload }));
  }

  #queryOf(node: number): ChildQuery {
    const parents = this.#state.graph.edgesOf(node).map(({ parent }) => {
      const status = this.#nodes.at(parent);
      const end: NodeEnd | null = isSettled(status) ? status : null;
      const { key } = this.#state.graph.nodes[parent]!;
      return { key, jobId: this.#jobId(parent), end };
    });
    return { node, parents };
  }

  #isOpen(node: number): boolean {
    const status = this.#nodes.at(node);
    return status === "o" || (status === "r" && this.#state.state === "cancelling");
  }

  #jobsOf(nodes: (node: number) => boolean): readonly NodeJob[] {
    const jobs: NodeJob[] = [];
    for (let node = 0; node < this.#nodes.text.length; node++) {
      if (nodes(node)) jobs.push({ node, jobId: this.#jobId(node) });
    }
    return jobs;
  }

  #nodeOf(jobId: string): number | undefined {
    return this.#state.graph.placeOf(jobId.slice(this.#id.length + 1));
  }

  #jobId(node: number): NodeJob["jobId"] {
    return flowJobId(this.#id, this.#state.graph.nodes[node]!.key);
  }
}
