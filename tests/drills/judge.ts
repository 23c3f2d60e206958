/**
 * Judge: compares the handlers' ledger with the submitted jobs. A check returns a line for each rule that is broken.
 * @module
 */
import type { Entry } from "../handlers/drill.ts";
import {
  CONCURRENCY,
  isCancelled,
  PLACES,
  SCHEDULE_MS,
  SCHEDULES,
  STARTS_A_SECOND,
  STEADY_KINDS,
  type Submitted,
} from "./load.ts";
import type { Alert } from "./site.ts";

/** A handler notes its start later than the limiter counted it, so starts may be this much closer than their rate. */
const RATE_SLACK_MS = 1_000;
const EXAMPLES = 3;

export interface Evidence {
  readonly ledger: readonly Entry[];
  readonly jobs: readonly Submitted[];
}

/** What the alerts must say. */
export interface Diagnosis {
  /** Alerts must name all nodes of one of these sets. */
  readonly named?: readonly (readonly string[])[];
  /** Their messages must match this. */
  readonly cause?: RegExp;
}

/** For each kind, the longest time without a start, less a schedule's period; the longest first. */
export function longestGaps(
  evidence: Evidence,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): { readonly kind: string; readonly ms: number }[] {
  return progressOf(evidence).map(([kind, times]) => {
    const marks = [fromMs, ...times.filter((ms) => ms > fromMs && ms < toMs), toMs];
    const longest = Math.max(...marks.slice(1).map((ms, at) => ms - marks[at]!));
    return { kind, ms: longest - (SCHEDULES.includes(kind) ? SCHEDULE_MS : 0) };
  }).sort((one, other) => other.ms - one.ms);
}

/** The kinds without a start since then. */
export function stoppedKinds(evidence: Evidence, sinceMs: number): string[] {
  return progressOf(evidence).filter(([, times]) => times.every((ms) => ms < sinceMs))
    .map(([kind]) => kind);
}

/** Each job that was due by then has started, or is cancelled and stopped. A kind may go on while some of it stands. */
export function checkStarted({ ledger, jobs }: Evidence, dueByMs: number): string[] {
  const last = new Map(ledger.map(({ id, what }) => [id, what]));
  const standing = jobs.filter((job) =>
    job.dueMs <= dueByMs &&
    (isCancelled(job) ? !job.cancelledMs || last.get(job.id) === "start" : !last.has(job.id))
  );
  return broken("stood still", standing.map(({ id }) => id));
}

/** How long each job has waited for its first start, or waits at `nowMs`; the longest first. */
export function longestWaits(
  { ledger, jobs }: Evidence,
  nowMs: number,
): { readonly id: string; readonly ms: number }[] {
  const firstMs = new Map(ledger.toReversed().map(({ id, atMs }) => [id, atMs]));
  return jobs.filter((job) => !isCancelled(job))
    .map(({ id, dueMs }) => ({ id, ms: (firstMs.get(id) ?? nowMs) - dueMs }))
    .sort((one, other) => other.ms - one.ms);
}

/** No job needed a second attempt. */
export function checkRepeats({ ledger }: Evidence): string[] {
  const starts = ledger.filter(({ what }) => what === "start");
  const first = new Map(starts.toReversed().map((start) => [start.id, start]));
  const repeated = starts.filter((start) => start.attempt > 1 || first.get(start.id) !== start);
  return broken("were repeated", repeated.map(textOf));
}

/** Alerts name all nodes of one of the sets, each with a message that gives the cause. */
export function checkAlerts(alerts: readonly Alert[], { named, cause = /./ }: Diagnosis): string[] {
  const isNamed = (name: string) => alerts.some(({ node }) => node === name);
  const isExplained = (name: string) =>
    alerts.some(({ node, message }) => node === name && cause.test(message));
  if (named === undefined || named.some((names) => names.every(isExplained))) return [];
  if (!named.some((names) => names.every(isNamed))) return [`no alert named ${named.join(" or ")}`];
  return [`no alert about ${named.join(" or ")} gave the cause ${cause}`];
}

/** No alert names a node that the fault has left alone. Depends on time: busy cores can hold up any node. */
export function checkBlame(alerts: readonly Alert[], { named = [] }: Diagnosis): string[] {
  const others = alerts.filter(({ node }) => !named.flat().includes(node));
  return broken("alerts named a healthy node", others.map(({ message }) => message));
}

/** The jobs that should have run to their end, and haven't. */
export function unfinished({ ledger, jobs }: Evidence): string[] {
  const ended = new Set(ledger.filter(({ what }) => what === "end").map(({ id }) => id));
  return jobs.filter((job) => !isCancelled(job) && !ended.has(job.id)).map(({ id }) => id);
}

/** What must never happen. */
export function checkSafety({ ledger, jobs }: Evidence): string[] {
  const starts = ledger.filter(({ what }) => what === "start");
  const byJob = Map.groupBy(starts, ({ id }) => id);
  const due = new Map(jobs.map(({ id, dueMs }) => [id, dueMs]));
  const once = starts.filter(({ kind }) => kind === "worker-once" || kind === "worker-long");
  const of = (wanted: string) => ledger.filter(({ kind }) => kind === wanted);
  return Object.entries({
    "started early": starts.filter(({ id, atMs, dueMs }) => atMs < (due.get(id) ?? dueMs)),
    "were run by a stray": starts.filter(({ by }) => by === "stray"),
    "started again, though at most once": once.filter((one) => byJob.get(one.id)?.[0] !== one),
    "started over the concurrency": PLACES.flatMap((at) => overConcurrency(of(`${at}-limited`))),
  }).flatMap(([rule, entries]) => broken(rule, entries.map(textOf)));
}

/** Depends on time: busy cores can bring any number of starts together. */
export function checkRates({ ledger }: Evidence): string[] {
  const over = PLACES.flatMap((at) =>
    overRate(ledger.filter(({ kind }) => kind === `${at}-rated`))
  );
  return broken("started over the rate", over.map(textOf));
}

/** A line with the number of `cases` and the first few, unless there are none. */
export function broken(rule: string, cases: readonly string[]): string[] {
  if (cases.length === 0) return [];
  return [`${cases.length} ${rule}: ${cases.slice(0, EXAMPLES).join(", ")}`];
}

/** The times of each kind's starts, and those of the cancellations. */
function progressOf({ ledger, jobs }: Evidence): (readonly [string, number[]])[] {
  const starts = Map.groupBy(ledger.filter(({ what }) => what === "start"), ({ kind }) => kind);
  const cancellations = jobs.flatMap(({ cancelledMs }) => cancelledMs ?? []);
  return [
    ...[...STEADY_KINDS, ...SCHEDULES].map((kind) =>
      [kind, starts.get(kind)?.map(({ atMs }) => atMs) ?? []] as const
    ),
    ["cancellations", cancellations.sort((one, other) => one - other)],
  ];
}

/** An attempt counts no longer than its work takes: that of a paused node may end beside its successors. */
function overConcurrency(ledger: readonly Entry[]): Entry[] {
  const untilMs = new Map<string, number>();
  return ledger.filter(({ what, id, attempt, atMs, ms }) => {
    untilMs.set(`${id} ${attempt}`, what === "start" ? atMs + ms : atMs);
    const running = [...untilMs.values()].filter((endMs) => endMs > atMs);
    return what === "start" && running.length > CONCURRENCY;
  });
}

function overRate(ledger: readonly Entry[]): Entry[] {
  let nextMs = 0;
  return ledger.filter(({ what, atMs }) => {
    if (what !== "start") return false;
    if (atMs < nextMs - RATE_SLACK_MS) return true;
    nextMs = Math.max(nextMs, atMs) + 1_000 / STARTS_A_SECOND;
    return false;
  });
}

function textOf({ id, atMs }: Entry): string {
  return `${id} at ${new Date(atMs).toISOString()}`;
}
