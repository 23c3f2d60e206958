/**
 * Scripts: the handlers of a run: how long they take, how they end, and what they do on the way.
 *
 * Intuition: a handler's name selects its script; random choices depend on the attempt's token, so that the same
 * attempt always runs alike.
 * @module
 */
import type { AttemptOrder, AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import { GATHERED_SIZE, GATHERER, type ItemPayload } from "../plans/planned_item.ts";
import type { Random } from "../world/random.ts";

/** The course of an attempt. */
export interface Script {
  readonly forMs: number;
  readonly outcome: AttemptOutcome;
  /** How long it goes on after an abort; the end of the grace period ends it. */
  readonly deafMs: number;
  /** It logs, reports progress, and stores a step and a checkpoint. */
  readonly talks: boolean;
  /** What it submits when it begins, as arguments of `ctx.submit`. */
  readonly submits: readonly (object & { readonly payload?: unknown })[];
}

/** How long an executor lets an aborted handler go on, ms. */
export const GRACE_MS = 1_000;
/** Longest run time of a handler in a simulation, ms. */
const HANDLER_MS_MAX = 6_000;
/** The error of the handlers whose jobs don't retry it. */
export const UNWANTED_ERROR = "ValidationError";

const OK: AttemptOutcome = { kind: "ok", result: '{"done":true}' };

type Write = (random: Random, order: AttemptOrder) => Partial<Script>;

/** The handlers by name. */
const SCRIPTS: Readonly<Record<string, Write>> = {
  quick: (random) => ({ forMs: random.int(0, 20) }),
  work: (random) => ({ forMs: random.int(50, 1_200), talks: random.chance(0.5) }),
  flaky: (random) =>
    random.chance(0.6) ? { forMs: random.int(0, 300), outcome: flakyError(random) } : {},
  broken: (random) => ({
    outcome: failure({ name: "Broken", retryable: false }),
    forMs: random.int(0, 50),
  }),
  unwanted: () => ({ outcome: failure({ name: UNWANTED_ERROR, retryable: true }) }),
  slow: (random) => ({ forMs: random.int(500, HANDLER_MS_MAX), deafMs: random.int(0, 100) }),
  stubborn: (random) => ({ forMs: random.int(500, HANDLER_MS_MAX), deafMs: GRACE_MS }),
  crasher: (random) => ({ forMs: random.int(5, 400), outcome: death(random) }),
  stepper: (random, order) => ({
    forMs: random.int(10, 400),
    talks: true,
    outcome: order.key.attempt === 1 ? failure({ name: "Halfway", retryable: true }) : OK,
  }),
  newcomer: (random) => ({ forMs: random.int(0, 50) }),
};

/** Handlers of jobs with plans of their own. */
const SCRIPTS_APART: Readonly<Record<string, Write>> = {
  submitting: (random, order) => ({
    forMs: random.int(5, 500),
    submits: Array.from(
      { length: random.int(1, 4) },
      (_, at) => submissionOf(random, { order, at }),
    ),
    outcome: random.chance(0.4) ? flakyError(random) : OK,
  }),
  [GATHERER]: (random, order) => ({
    forMs: random.int(5, 200),
    submits: Array.from(
      { length: random.int(1, 9) },
      (_, at) => itemOf(order.key.token, at),
    ),
    outcome: random.chance(0.3) ? flakyError(random) : OK,
  }),
  lasting: () => ({ forMs: 30_000 }),
  postponing: (random, order) => ({
    forMs: random.int(0, 300),
    talks: random.chance(0.5),
    outcome: random.chance(0.6) ? postponed(order.notBeforeMs + random.int(0, 4_000)) : OK,
  }),
};

/** Names of all handlers; `newcomer` is missing for a while. */
export const HANDLERS: readonly string[] = Object.keys(SCRIPTS);

/** The script of the attempt of `order`, drawn from `random`. */
export function scriptOf(order: AttemptOrder, random: Random): Script {
  const script = (SCRIPTS[order.name] ?? SCRIPTS_APART[order.name])?.(random, order) ?? {};
  return { forMs: 5, outcome: OK, deafMs: random.int(0, 30), talks: false, submits: [], ...script };
}

/** The script after the end of faults: short and successful. */
export const HEALED_SCRIPT: Script = {
  forMs: 5,
  outcome: OK,
  deafMs: 0,
  talks: false,
  submits: [],
};

/** Most are made with the job's end; some have ids or keys of users, and are relayed. */
function submissionOf(
  random: Random,
  { order: { key }, at }: { readonly order: AttemptOrder; readonly at: number },
): object {
  const named = random.next();
  return {
    name: random.pick(["quick", "flaky", random.chance(0.3) ? "submitting" : "quick"]),
    ...(random.chance(0.3) && { delay: random.int(1, 2_000) }),
    ...(named < 0.2 && { id: `own-${key.token}-${at}` }),
    ...(named > 0.85 && { unique: { key: `shared-${random.int(1, 2)}` } }),
  };
}

function itemOf(sender: string, number: number): object {
  const size = GATHERED_SIZE;
  const payload: ItemPayload = { sender, number, group: "quick default null gathered", size };
  return { name: "quick", collect: { key: "gathered", wait: 500, size }, payload };
}

function postponed(postponedToMs: number): AttemptOutcome {
  const error = { name: POSTPONED_NAME, message: "as scripted" };
  return { kind: "interrupted", error, postponedToMs };
}

function flakyError(random: Random): AttemptOutcome {
  const retryAfterMs = random.chance(0.2) ? { retryAfterMs: random.int(0, 2_000) } : {};
  return { ...failure({ name: "Flaky", retryable: true }), ...retryAfterMs };
}

function failure(
  { name, retryable }: { name: string; retryable: boolean },
): Extract<AttemptOutcome, { kind: "error" }> {
  return { kind: "error", retryable, error: { name, message: "as scripted" } };
}

function death(random: Random): AttemptOutcome {
  const error = { name: "WorkerDied", message: "as scripted" };
  const fate = random.next();
  if (fate < 0.5) return { kind: "lost", error };
  return fate < 0.75 ? { kind: "interrupted", error } : OK;
}
