/**
 * Pairing: which calls of `ctx.submit` in a rerun stand for jobs that an earlier run has created.
 *
 * Intuition: a mended result adds, removes and reorders calls, so their numbers say nothing. A call stands for an old job
 * with its payload, and one with another payload is another job. But a payload with a timestamp is never equal, so only
 * its author knows: by giving the call a key, they say that it is the same job.
 * Not here: calls with an id or with a key that an earlier run had, and those inside steps. Their ids say what they are.
 * @module
 */
import { checkOf } from "../attempt/waits.ts";
import type { EarlierJobs, KnownJob, Traits } from "./submission.ts";

/** In ISO 8601, or in seconds since 1970 or their thousandths. */
const TIME = /\d{4}-\d\d-\d\d[T ]\d\d:[\d:.]+|\b[12]\d{9}(?:\d{3}){0,3}(?:\.\d+)?\b/g;
/** How many traits are equal, from the first on. Of a job without traits, only its place can be. */
const LIKENESS = { all: 4, payload: 3, timelessPayload: 2, place: 1, none: 0 } as const;

/** The id of a unique job begins with a hash of its key. `options` is absent where they are unknown. */
export function traitsOf(
  { id, name, payload, options, concurrencyKey }: {
    id: string;
    name: string;
    payload: string;
    options?: string;
    concurrencyKey?: string | null | undefined;
  },
): Traits {
  const handler = checkOf(id.slice(0, id.indexOf("@") + 1) + name);
  const [whole, timeless] = [checkOf(payload), payload.replace(TIME, "")];
  const traits = [handler, timeless === payload ? whole : checkOf(timeless), whole] as const;
  if (options === undefined) return traits;
  return concurrencyKey
    ? [...traits, checkOf(options), checkOf(concurrencyKey)]
    : [...traits, checkOf(options)];
}

/** The calls that make no job, each with the earlier job that it stands for. */
function pairsOf<Call extends KnownJob>(
  calls: readonly Call[],
  { jobs }: EarlierJobs,
): Map<Call, KnownJob> {
  const pairs = new Map<Call, KnownJob>();
  const left = new Set(jobs);
  // An old job had no key, so a call without one is more likely to stand for it.
  const ordered = calls.toSorted((one, other) => +!!one.hasNewKey - +!!other.hasNewKey);
  for (let likeness: number = LIKENESS.all; likeness > LIKENESS.none; likeness--) {
    for (const mayHaveMoved of [false, true]) {
      for (const call of ordered.filter((call) => !pairs.has(call))) {
        if (likeness === LIKENESS.timelessPayload && !call.hasNewKey) continue;
        const job = [...left].find((job) =>
          likenessOf(call, job) === likeness && (mayHaveMoved || isInPlace(call, job))
        );
        if (job !== undefined && left.delete(job)) pairs.set(call, job);
      }
    }
  }
  return pairs;
}

/** The first call that would make a job although it differs from a left-over old one only in a time. */
export function doubtfulPairOf<Call extends KnownJob>(
  calls: readonly Call[],
  earlier: EarlierJobs,
): { readonly call: Call; readonly job: KnownJob } | undefined {
  const { pairs } = pairingOf(calls, earlier);
  const left = new Set(earlier.jobs).difference(new Set(pairs.values()));
  for (const call of calls.filter((call) => !pairs.has(call))) {
    const job = left.values().find((job) => likenessOf(call, job) === LIKENESS.timelessPayload);
    if (job !== undefined) return { call, job };
  }
  return undefined;
}

/** The ids that the handler gets for the calls of one attempt, each before the later calls are known. */
export class GivenIds {
  /** The earlier jobs that calls stand for, by the ids of these calls. */
  readonly #taken = new Map<string, KnownJob>();
  readonly #left: Set<KnownJob>;

  constructor({ jobs }: EarlierJobs) {
    this.#left = new Set(jobs);
  }

  of(call: KnownJob): string {
    return (this.jobOf(call) ?? call).id;
  }

  /** Undefined: the call makes a job. */
  jobOf(call: KnownJob): KnownJob | undefined {
    const job = this.#taken.get(call.id) ?? pairsOf([call], { jobs: [...this.#left] }).get(call);
    if (job !== undefined && this.#left.delete(job)) this.#taken.set(call.id, job);
    return job;
  }
}

export interface Pairing<Call> {
  /** As of {@link pairsOf}. */
  readonly pairs: Map<Call, KnownJob>;
  /** The calls that have got a wrong id, with that id. */
  readonly wrongIds: Map<Call, string>;
}

/** Keeps to the ids that the handler has got, unless a call has taken a job that a later call is more like. */
export function pairingOf<Call extends KnownJob>(
  calls: readonly Call[],
  earlier: EarlierJobs,
): Pairing<Call> {
  const ids = new GivenIds(earlier);
  const given = new Map<Call, KnownJob>();
  for (const call of calls) {
    const job = ids.jobOf(call);
    if (job !== undefined) given.set(call, job);
  }
  const best = pairsOf(calls, earlier);
  if (totalLikeness(given) >= totalLikeness(best)) return { pairs: given, wrongIds: new Map() };
  const wrong = calls.filter((call) => given.get(call) !== best.get(call));
  return { pairs: best, wrongIds: new Map(wrong.map((one) => [one, (given.get(one) ?? one).id])) };
}

/** What differs in a pair; undefined: nothing, as far as that is known. */
export function differenceOf(
  call: KnownJob,
  job: KnownJob,
): "unknown" | "time" | "options" | undefined {
  if (job.traits === undefined) return "unknown";
  const likeness = likenessOf(call, job);
  if (likeness === LIKENESS.timelessPayload) return "time";
  return likeness === LIKENESS.payload && job.traits[likeness] ? "options" : undefined;
}

function totalLikeness(pairs: ReadonlyMap<KnownJob, KnownJob>): number {
  return pairs.entries().reduce((sum, [call, job]) => sum + likenessOf(call, job), 0);
}

function likenessOf(call: KnownJob, job: KnownJob): number {
  if (call.traits === undefined) return LIKENESS.none;
  if (job.traits === undefined) return isInPlace(call, job) ? LIKENESS.place : LIKENESS.none;
  const [tenant, oldTenant] = [call.traits[4], job.traits[4]];
  if (tenant && oldTenant && tenant !== oldTenant) return LIKENESS.none;
  const at = call.traits.findIndex((trait, at) => trait !== job.traits![at]);
  return at < 0 ? LIKENESS.all : at < LIKENESS.timelessPayload ? LIKENESS.none : at;
}

function isInPlace(call: KnownJob, { id, place = id }: KnownJob): boolean {
  return call.place === place;
}
