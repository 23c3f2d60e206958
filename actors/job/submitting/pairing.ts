/**
 * Pairing: which calls of `ctx.submit` in a rerun stand for jobs that an earlier run has created.
 *
 * Intuition: a mended result adds, removes and reorders calls, so their numbers say nothing. Equal calls are paired first.
 * One that is left over then takes a left-over job of its handler, because a payload with a timestamp is never equal.
 * Not here: calls with a key or an id, and those inside steps. Their ids say what they are.
 * @module
 */
import { checkOf } from "../attempt/waits.ts";
import type { EarlierJobs, KnownJob, Traits } from "./submission.ts";

/** In ISO 8601, or in seconds since 1970 or their thousandths. */
const TIME = /\d{4}-\d\d-\d\d[T ]\d\d:[\d:.]+|\b[12]\d{9}(?:\d{3}){0,3}(?:\.\d+)?\b/g;
/** How many traits are equal, from the first on. */
const LIKENESS = { all: 4, payload: 3, timelessPayload: 2, handler: 1 } as const;

/** The id of a unique job begins with a hash of its key. `options` is absent where they are unknown. */
export function traitsOf(
  { id, name, payload, options }: { id: string; name: string; payload: string; options?: string },
): Traits {
  const handler = checkOf(id.slice(0, id.indexOf("@") + 1) + name);
  const [whole, timeless] = [checkOf(payload), payload.replace(TIME, "")];
  const traits = [handler, timeless === payload ? whole : checkOf(timeless), whole] as const;
  return options === undefined ? traits : [...traits, checkOf(options)];
}

/** The calls that make no job, each with the earlier job that it stands for. */
export function pairsOf<Call extends KnownJob>(
  calls: readonly Call[],
  earlier: EarlierJobs,
): Map<Call, KnownJob> {
  const pairs = new Map<Call, KnownJob>();
  const left = new Set(earlier.jobs);
  for (let likeness = LIKENESS.all; likeness >= LIKENESS.handler; likeness--) {
    for (const mayHaveMoved of [false, true]) {
      for (const call of calls.filter((call) => !pairs.has(call))) {
        const job = [...left].find((job) =>
          likenessOf(call, job, earlier) === likeness && (mayHaveMoved || isInPlace(call, job))
        );
        if (job !== undefined && left.delete(job)) pairs.set(call, job);
      }
    }
  }
  return pairs;
}

/**
 * The ids that the handler gets for the calls of one attempt, each before the later calls are known. Only they tell a
 * changed call from a new one in its place. Both get the old job's id, as in 0.6.0.
 */
export class LikelyIds {
  /** The call that fits each old job best so far. */
  readonly #takers = new Map<KnownJob, KnownJob>();

  constructor(private readonly earlier: EarlierJobs) {}

  of({ id, traits, place }: KnownJob): string {
    const [call, { earlier }] = [{ id, traits, place }, this];
    const jobs = earlier.jobs.filter((job) => {
      const taker = this.#takers.get(job) ?? call;
      return taker.id === id || this.#fitOf(call, job) > this.#fitOf(taker, job);
    });
    const job = pairsOf([call], { ...earlier, jobs }).get(call);
    if (job === undefined || this.#fitOf(call, job) === LIKENESS.handler) return id;
    this.#takers.set(job, call);
    return job.id;
  }

  #fitOf(call: KnownJob, job: KnownJob): number {
    return likenessOf(call, job, this.earlier) + (isInPlace(call, job) ? 0.5 : 0);
  }
}

/** Undefined: they are equal, as far as that is known. */
export function differenceOf(
  call: KnownJob,
  { traits }: KnownJob,
): "unknown" | "payload" | "options" | undefined {
  if (traits === undefined) return "unknown";
  const at = traits.findIndex((trait, at) => trait !== call.traits?.[at]);
  return at < 0 ? undefined : at < LIKENESS.payload ? "payload" : "options";
}

/** 0: they are different jobs. */
function likenessOf(call: KnownJob, job: KnownJob, { submitsChanged }: EarlierJobs): number {
  if (call.traits === undefined) return 0;
  if (job.traits === undefined) return isInPlace(call, job) ? LIKENESS.handler : 0;
  const at = call.traits.findIndex((trait, at) => trait !== job.traits![at]);
  return at < 0 ? LIKENESS.all : submitsChanged && at < LIKENESS.payload ? 0 : at;
}

function isInPlace(call: KnownJob, { id, place = id }: KnownJob): boolean {
  return call.place === place;
}
