/**
 * Patience: how long a replay may take to come to an entry that is missing, before its job is held.
 *
 * Intuition: a branch may be slow for reasons that `ctx` can't see. Mostly it queues in a limiter, whose permits running
 * steps have: the attempt's own, or those of other attempts. But a busy worker always has such steps, so that excuse
 * runs out, and is then no longer taken for that entry.
 * @module
 */
import { Map, Promise } from "../attempt/primordials.ts";

const LOOK_EVERY_MS = 100;
/** The most that one look counts for: while the thread is blocked, no branch gets on. */
const LOOK_MS_MAX = 500;
/** While no step is running. */
const QUIET_MS = 2_000;
/** While only steps of other attempts are. */
const EXCUSE_MS = 30_000;
const DISTRUST_MS = 300_000;

/** What the attempts of one worker or sandbox know of each other. */
export class Neighbours {
  /** Their steps that are running. */
  steps = 0;
  /** The entries whose excuse has run out, with the time until which they get none. */
  readonly #distrusted = new Map<string, number>();

  distrust(entry: string, nowMs: number): void {
    this.#distrusted.forEach((untilMs, old) => untilMs <= nowMs && this.#distrusted.delete(old));
    this.#distrusted.set(entry, nowMs + DISTRUST_MS);
  }

  mayExcuse(entry: string, nowMs: number): boolean {
    return this.steps > 0 && (this.#distrusted.get(entry) ?? 0) <= nowMs;
  }
}

export interface PatienceParts {
  readonly handler: string;
  readonly neighbours: Neighbours | undefined;
  readonly hasRunningSteps: () => boolean;
  readonly nowMs: () => number;
  /** When the job's timeout comes; infinite if it has none. */
  readonly timeoutAtMs: number;
  readonly after: (ms: number, run: () => void) => () => void;
}

/** Shared by all the work of an attempt that is waiting. */
export class Patience {
  readonly #parts: PatienceParts;
  #quietMs = 0;
  #excusedMs = 0;
  /** Half-way to the timeout, which would use up an attempt. */
  #untilMs: number | undefined;
  #lookedAtMs: number | undefined;
  #look: Promise<void> | undefined;
  #wake: (() => void) | undefined;

  constructor(parts: PatienceParts) {
    this.#parts = parts;
  }

  /** The replay has reached another entry. */
  renew(): void {
    this.#quietMs = this.#excusedMs = 0;
    this.#untilMs = this.#lookedAtMs = undefined;
    this.#wake?.();
  }

  /** Resolves when it is time to look for the entry with this kind and name again. Undefined: the patience is at its end. */
  awaitEntry(change: string): Promise<void> | undefined {
    const { handler, neighbours, nowMs, timeoutAtMs, after, hasRunningSteps } = this.#parts;
    const entry = `${handler} ${change}`;
    this.#untilMs ??= (nowMs() + timeoutAtMs) / 2;
    if (this.#excusedMs >= EXCUSE_MS) return void neighbours?.distrust(entry, nowMs());
    if (this.#quietMs >= QUIET_MS || nowMs() >= this.#untilMs) return undefined;
    return this.#look ??= new Promise((resolve) => {
      const fromMs = this.#lookedAtMs ?? nowMs();
      const cancel = after(LOOK_EVERY_MS, () => {
        this.#lookedAtMs = nowMs();
        const ms = Math.min(Math.max(this.#lookedAtMs - fromMs, LOOK_EVERY_MS), LOOK_MS_MAX);
        if (hasRunningSteps()) [this.#quietMs, this.#untilMs] = [0, undefined];
        else if (!neighbours?.mayExcuse(entry, nowMs())) this.#quietMs += ms;
        else [this.#quietMs, this.#excusedMs] = [0, this.#excusedMs + ms];
        this.#wake!();
      });
      this.#wake = () => {
        cancel();
        this.#look = this.#wake = undefined;
        resolve();
      };
    });
  }
}
