/**
 * DeadlockChecks: while a handler waits for the ends of jobs, asks a node whether they can end at all.
 *
 * The waits of one attempt share their checks. A check that fails changes nothing, so older nodes do no harm.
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

/** As in handler/attempt/running_attempt.ts, which browsers can't load. */
interface RunningAttempt {
  readonly jobId: string;
  readonly attempt: number;
  readonly after: (ms: number, run: () => void) => () => void;
}

type AttemptHolder = Record<symbol, { getStore(): RunningAttempt | undefined } | undefined>;

/** The jobs that each attempt awaits, by the controllers of its waits. */
const WAITS = new WeakMap<RunningAttempt, Checks>();

/** Calls `wait`. In a handler, its signal also aborts if the job `id` can never end, with the node's refusal. */
export async function unlessDeadlocked<Result>(
  { requester, id, signal }: {
    readonly requester: Requester;
    readonly id: string;
    readonly signal: AbortSignal | undefined;
  },
  wait: (signal: AbortSignal | undefined) => Promise<Result>,
): Promise<Result> {
  const attempt = (globalThis as AttemptHolder)[Symbol.for("orrery.attempt")]?.getStore();
  if (attempt === undefined || signal?.aborted) return await wait(signal);
  let checks = WAITS.get(attempt);
  if (checks === undefined) WAITS.set(attempt, checks = new Checks(attempt, requester));
  const controller = new AbortController();
  const unwatch = onAbort(signal, () => controller.abort(signal?.reason));
  checks.awaited.set(controller, id);
  try {
    return await wait(controller.signal);
  } finally {
    unwatch();
    checks.awaited.delete(controller);
    if (checks.awaited.size === 0) checks.stop();
  }
}

class Checks {
  readonly awaited = new Map<AbortController, string>();
  #cancel: () => void;

  constructor(private readonly attempt: RunningAttempt, private readonly requester: Requester) {
    this.#cancel = attempt.after(FIRST_MS, () => void this.#check());
  }

  stop(): void {
    this.#cancel();
    if (WAITS.get(this.attempt) === this) WAITS.delete(this.attempt);
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    const { jobId, attempt, after } = this.attempt;
    const asked = [...this.awaited];
    const awaited = [...new Set(this.awaited.values())].slice(0, AWAITED_MAX);
    const request = {
      method: "POST",
      path: `/job/${segment(jobId)}/deadlock-check`,
      text: JSON.stringify({ attempt, awaited }),
    } as const;
    const answer = await outsideTraces(() => this.requester.attempt<{ running: boolean }>(request))
      .catch(() => undefined);
    if (answer?.kind === "refused") {
      const error = new RefusedError(answer.problem);
      if (error.kind === "deadlock") { for (const [controller] of asked) controller.abort(error); }
    }
    const isOver = answer?.kind === "answer" && answer.body?.running === false;
    if (isOver || WAITS.get(this.attempt) !== this) return;
    this.#cancel = after(EVERY_MS, () => void this.#check());
  }
}
