/**
 * DeadlockChecks: while a handler waits for the ends of jobs, asks a node whether they can end at all.
 *
 * The waits of one attempt share their checks. A check that fails changes nothing, so older nodes do no harm.
 *
 * Invariant: deadlock.DL3. No check is sent while a wait has a time limit, which here is any signal but the handler's.
 * A wait is checked at once only if the handler is known to await it, and otherwise after {@link PATIENCE_ROUNDS}.
 * @module
 */
import { onAbort } from "./aborts.ts";
import { segment } from "./address.ts";
import { RefusedError } from "./failures.ts";
import type { Requester } from "./requester.ts";
import { outsideTraces } from "./trace_context.ts";

/** Most waits are over before their first check, ms. */
const FIRST_MS = 100;
const EVERY_MS = 1_000;
const AWAITED_MAX = 100;
const PATIENCE_ROUNDS = 60;
/** The mark of the signals that Orrery gives to handlers, and the key of the running attempt's storage. */
const OF_ATTEMPT = Symbol.for("orrery.attempt");

/** As in handler/attempt/running_attempt.ts, which browsers can't load. */
interface RunningAttempt {
  readonly jobId: string;
  readonly attempt: number;
  readonly after: (ms: number, run: () => void) => () => void;
  readonly isInAwaitedStep?: () => boolean;
}

type AttemptHolder = Record<symbol, { getStore(): RunningAttempt | undefined } | undefined>;

interface Wait {
  readonly id: string;
  readonly controller: AbortController;
  readonly isLimited: boolean;
  /** The rounds of checks until it counts as holding up its handler. */
  patience: number;
  isRaced?: boolean;
  /** Lets it look at who awaits it. */
  wake?: () => void;
}

const CHECKS = new WeakMap<RunningAttempt, Checks>();
/** Attempts whose checks no node will answer. */
const UNCHECKED = new WeakSet<RunningAttempt>();

/** Calls `wait`. In a handler, its signal also aborts if the job `id` can never end, with the node's refusal. */
export function unlessDeadlocked<Result>(
  { requester, id, signal }: {
    readonly requester: Requester;
    readonly id: string;
    readonly signal: AbortSignal | undefined;
  },
  wait: (signal: AbortSignal | undefined) => Promise<Result>,
): Promise<Result> {
  const attempt = (globalThis as AttemptHolder)[OF_ATTEMPT]?.getStore();
  if (attempt === undefined || signal?.aborted || UNCHECKED.has(attempt)) return wait(signal);
  const checks = CHECKS.get(attempt) ?? new Checks(attempt, requester);
  const controller = new AbortController();
  const isLimited = signal !== undefined && !(OF_ATTEMPT in signal);
  const own: Wait = { id, controller, isLimited, patience: PATIENCE_ROUNDS };
  const unwatch = onAbort(signal, () => controller.abort(signal?.reason));
  checks.waits.add(own);
  const waiting = wait(controller.signal).finally(() => {
    unwatch();
    checks.remove(own);
  });
  return notingRaces(followed(attempt, own, waiting), own);
}

/** After an `await`, V8's stack trace names all that await this function, up to the runner's `awaitHandler`. */
async function followed<Result>(
  attempt: RunningAttempt,
  own: Wait,
  waiting: Promise<Result>,
): Promise<Result> {
  let isOver = false;
  const end = () => {
    isOver = true;
    own.wake?.();
  };
  waiting.then(end, end);
  for (;;) {
    await new Promise<void>((wake) => own.wake = wake);
    if (isOver) return await waiting;
    const stack = stackOf(Infinity);
    const isAwaited = /awaitHandler/.test(stack) ||
      /awaitStep/.test(stack) && attempt.isInAwaitedStep?.();
    if (isAwaited && !own.isRaced && !/Promise\.any/.test(stack)) own.patience = 0;
  }
}

/** That trace doesn't show races, so this notes who listens to the promise, or to one that is made from it. */
function notingRaces<Result>(promise: Promise<Result>, own: Wait): Promise<Result> {
  const then = promise.then.bind(promise);
  return Object.assign(promise, {
    then(...listeners: Parameters<typeof then>) {
      own.isRaced ||= /\.race |new Promise/.test(stackOf(5));
      return notingRaces(then(...listeners), own);
    },
  });
}

function stackOf(frames: number): string {
  const before = Reflect.get(Error, "stackTraceLimit");
  Reflect.set(Error, "stackTraceLimit", frames);
  const { stack } = new Error();
  Reflect.set(Error, "stackTraceLimit", before);
  return String(stack);
}

class Checks {
  readonly waits = new Set<Wait>();
  #cancel: () => void;
  readonly #attempt: RunningAttempt;
  readonly #requester: Requester;

  constructor(attempt: RunningAttempt, requester: Requester) {
    this.#attempt = attempt;
    this.#requester = requester;
    CHECKS.set(attempt, this);
    this.#cancel = attempt.after(FIRST_MS, () => void this.#round());
  }

  remove(wait: Wait): void {
    this.waits.delete(wait);
    if (this.waits.size > 0) return;
    this.#cancel();
    CHECKS.delete(this.#attempt);
  }

  /** Never rejects. */
  async #round(): Promise<void> {
    const all = [...this.waits];
    const first = all.slice(0, AWAITED_MAX);
    if (!all.some(({ isLimited }) => isLimited)) {
      for (const wait of first) if (wait.patience > 0) wait.wake?.();
      await undefined; // They look first.
      const due = first.filter((wait) => wait.patience-- <= 0);
      if (due.length > 0) await this.#check(first, due);
    }
    if (this.waits.size === 0 || UNCHECKED.has(this.#attempt)) return;
    this.#cancel = this.#attempt.after(EVERY_MS, () => void this.#round());
  }

  async #check(waits: readonly Wait[], due: readonly Wait[]): Promise<void> {
    const { jobId, attempt } = this.#attempt;
    const request = {
      method: "POST",
      path: `/job/${segment(jobId)}/deadlock-check`,
      text: JSON.stringify({ attempt, awaited: waits.map(({ id }) => id) }),
    } as const;
    const answer = await outsideTraces(() => this.#requester.attempt<{ running: boolean }>(request))
      .catch(() => undefined);
    const error = answer?.kind === "refused" ? new RefusedError(answer.problem) : undefined;
    if (error?.kind === "deadlock") { for (const { controller } of due) controller.abort(error); }
    const isOver = answer?.kind === "answer" && answer.body?.running === false;
    if (isOver || error?.status === 403 || error?.status === 404) UNCHECKED.add(this.#attempt);
  }
}
