/**
 * Checker of tenants' limits, for both sides of the rule. It judges the history of a run at its end.
 *
 * Invariants: sim.TL1. Whenever a handler begins to work, no more handlers of its tenant work than its concurrency, in
 * all queues, on all nodes and workers. The same holds for the limits of its queue. Lost attempts don't count.
 * sim.TL2. No more of a tenant's attempts start within a period than its rate.
 * sim.TL3. Without faults, a job that is due doesn't wait for `WAIT_MS` unless, at some moment of that time, one of its own
 * limits is reached, or the slots of a process are all at work. So a tenant with a backlog reaches its limit, one at
 * its limit holds up no other, and no permit stays with a parent that waits or with a job that lacks another.
 * @module
 */
import { RATE_START_KEPT_MS } from "../../runtime/limits.ts";
import { HEAL_MS } from "../streams/plan.ts";
import { WORKER_SLOTS } from "../streams/remote_worker.ts";
import { SLOTS } from "../streams/whole_node.ts";
import type { History, JobHistory, Span, Work } from "./history.ts";
import { CONCURRENCY, type KnownLimits, RATE } from "./known_limits.ts";
import type { TenantPlan } from "./plan.ts";

/** "A freed permit can take a second to reach a node", and a job may need three, ms. */
const WAIT_MS = 4_000;
/** After a fault, sessions and leases run out, and starts that were granted late are used up within this time, ms. */
const SETTLING_MS = 10_000;
/** A start may be stored this long after its time: it can be kept, and its job must be read, ms. */
const START_LATE_MS = RATE_START_KEPT_MS + 100;
/** After these, nothing starts late. */
const CLEAN_ENDS = ["crash", "leave", "kill worker"];

export interface Evidence {
  readonly plan: TenantPlan;
  readonly history: History;
  readonly limits: KnownLimits;
  readonly endMs: number;
  /** The tenant or the job, and what is wrong. */
  readonly fail: (subject: string, message: string) => void;
  readonly note: (tenant: string, text: string) => void;
}

type Among = (job: JobHistory) => boolean;

export function judge(evidence: Evidence): void {
  const { history } = evidence;
  const permitted = history.works.map((work) => ({ ...work, toMs: history.permittedToMs(work) }));
  for (const work of permitted) judgeWork(work, permitted, evidence);
  for (const job of history.jobs.values()) {
    for (const atMs of job.starts) judgeStart(job, atMs, evidence);
    for (const wait of job.waits) judgeWait(job, wait, evidence);
  }
}

/** (sim.TL1) */
function judgeWork(work: Work, all: readonly Work[], { plan, limits, fail, note }: Evidence): void {
  const { job: { id, tenant, queue }, fromMs, toMs } = work;
  if (toMs <= fromMs) return;
  const beside = workingAt(fromMs, all).map(({ job }) => job);
  const reaches = (limit: number | null, whose: string, jobs: readonly JobHistory[]) => {
    if (jobs.length > (limit ?? Infinity)) {
      const names = jobs.map((job) => `${job.id} in ${job.queue}`).join(", ");
      fail(tenant ?? id, `at ${fromMs}, ${jobs.length} of ${limit} run for ${whose}: ${names}`);
    }
    return jobs.length === limit;
  };
  const { concurrency, perKey } = plan.queues.find(({ name }) => name === queue)!;
  reaches(concurrency, queue, beside.filter((job) => job.queue === queue));
  if (tenant === null) return;
  const own = beside.filter((job) => job.tenant === tenant);
  reaches(perKey.concurrency, `${tenant} in ${queue}`, own.filter((job) => job.queue === queue));
  const limit = Math.max(...limits.valuesOf(tenant, CONCURRENCY, { fromMs, toMs: fromMs }));
  if (!reaches(limit, tenant, own)) return;
  const queues = new Set(own.map((job) => job.queue)).size;
  note(tenant, `has reached its concurrency of ${limit} in ${queues} queue(s), at ${fromMs}`);
}

/** (sim.TL2) */
function judgeStart({ tenant }: JobHistory, toMs: number, evidence: Evidence): void {
  const { plan, history, limits, fail, note } = evidence;
  if (tenant === null) return;
  const span = { fromMs: toMs - plan.perMs + START_LATE_MS, toMs };
  const isLate = (atMs: number) =>
    plan.faults.some((fault) =>
      !CLEAN_ENDS.includes(fault.kind) && atMs >= fault.atMs &&
      atMs < fault.atMs + fault.forMs + SETTLING_MS
    );
  const starts = startsIn(span, history, (job) => job.tenant === tenant)
    .filter((atMs) => !isLate(atMs));
  const limit = Math.max(...limits.valuesOf(tenant, RATE, span));
  if (starts.length > limit) {
    fail(tenant, `${starts.length} of ${limit} in ${plan.perMs} ms have started, at ${starts}`);
  }
  if (starts.length === limit) note(tenant, `has reached its rate of ${limit}, at ${toMs}`);
}

/** (sim.TL3) */
function judgeWait(job: JobHistory, wait: Span, evidence: Evidence): void {
  const { plan, endMs, fail } = evidence;
  const faults = plan.faults.map(({ atMs, forMs }) => ({ fromMs: atMs, toMs: atMs + forMs }));
  if (plan.loss > 0) faults.push({ fromMs: 0, toMs: HEAL_MS });
  const lastMs = Math.min(wait.toMs, endMs) - WAIT_MS;
  for (let fromMs = wait.fromMs; fromMs < lastMs; fromMs += WAIT_MS / 4) {
    const toMs = fromMs + WAIT_MS;
    if (faults.some((one) => one.fromMs < toMs && one.toMs + SETTLING_MS > fromMs)) continue;
    if (hasReasonToWait(job, { fromMs, toMs }, evidence)) continue;
    return fail(
      job.tenant ?? job.id,
      `${job.id} waits in ${job.queue} from ${fromMs} to ${toMs}, and none of its limits is reached`,
    );
  }
}

function hasReasonToWait(job: JobHistory, span: Span, evidence: Evidence): boolean {
  const { plan, history, limits } = evidence;
  const { tenant } = job;
  const works = history.works.filter((one) => one.fromMs <= span.toMs && one.toMs >= span.fromMs);
  const isFull = (limit: number | null, among: Among) =>
    peakOf(works.filter((work) => among(work.job))) >= (limit ?? Infinity);
  const isSpent = (limit: number, perMs: number, among: Among) => {
    const periodMs = perMs + START_LATE_MS;
    const starts = startsIn({ fromMs: span.fromMs - periodMs, toMs: span.toMs }, history, among);
    return starts.some((atMs, at) => (starts[at + limit - 1] ?? Infinity) - atMs <= periodMs);
  };
  const { concurrency, rate, perKey } = plan.queues.find(({ name }) => name === job.queue)!;
  const inQueue: Among = ({ queue }) => queue === job.queue;
  const ofTenant: Among = (other) => other.tenant === tenant;
  const alike = works.filter((work) => work.job.isRemote === job.isRemote);
  const slots = job.isRemote ? WORKER_SLOTS : SLOTS;
  if (Map.groupBy(alike, ({ process }) => process).values().some((all) => peakOf(all) >= slots)) {
    return true;
  }
  if (isFull(concurrency, inQueue) || rate && isSpent(rate.limit, rate.perMs, inQueue)) return true;
  if (tenant === null) return false;
  return isFull(perKey.concurrency, (other) => inQueue(other) && ofTenant(other)) ||
    isFull(Math.min(...limits.valuesOf(tenant, CONCURRENCY, span)), ofTenant) ||
    isSpent(Math.min(...limits.valuesOf(tenant, RATE, span)), plan.perMs, ofTenant);
}

function workingAt(atMs: number, works: readonly Work[]): Work[] {
  return works.filter(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
}

function peakOf(works: readonly Work[]): number {
  return Math.max(0, ...works.map(({ fromMs }) => workingAt(fromMs, works).length));
}

/** Sorted. */
function startsIn({ fromMs, toMs }: Span, { jobs }: History, among: Among): number[] {
  return [...jobs.values().filter(among)].flatMap(({ starts }) => starts)
    .filter((atMs) => atMs > fromMs && atMs <= toMs).sort((one, other) => one - other);
}
