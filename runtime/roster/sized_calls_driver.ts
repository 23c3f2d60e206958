/**
 * SizedCalls: tells the sizes of the commits and loads that were late.
 *
 * Every job makes several of these calls, and few are late. So a call measures nothing unless it is late, and makes no
 * closure: it borrows the listeners of a call that has ended.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Snapshot } from "../snapshot.ts";
import { bytesOf, bytesOfDraft } from "../store/batch.ts";
import type { Write } from "../store/port.ts";
import { RESEND_MS } from "./packet_loss.ts";

/** After a burst of calls, only so many listeners are kept. */
const IDLE_MAX = 64;

export interface SizedCallsOptions {
  readonly clock: Clock;
  /** Hears the bytes of each write of a late commit, or of each actor of a late load. */
  readonly late: (sizes: readonly number[]) => void;
  readonly failed: (error: unknown) => void;
}

type Loaded = readonly (Snapshot | undefined)[];

interface Listener {
  /** Monotonic, ms. */
  askedMs: number;
  /** Undefined for a load. */
  batch: readonly Write[] | undefined;
  readonly answered: (answer: unknown) => void;
  readonly rejected: (error: unknown) => void;
}

export class SizedCalls {
  readonly #options: SizedCallsOptions;
  readonly #idle: Listener[] = [];
  /** When the latest call began (monotonic, ms). */
  askedMs = -Infinity;

  constructor(options: SizedCallsOptions) {
    this.#options = options;
  }

  /** `answer` is that of the commit of `batch`, or else of a load. */
  watch<Answer>(answer: Promise<Answer>, batch?: readonly Write[]): Promise<Answer> {
    const listener = this.#idle.pop() ?? this.#newListener();
    listener.askedMs = this.askedMs = this.#options.clock.monotonicMs();
    listener.batch = batch;
    answer.then(listener.answered, listener.rejected);
    return answer;
  }

  #newListener(): Listener {
    const listener: Listener = {
      askedMs: 0,
      batch: undefined,
      answered: (answer) => this.#ended(listener, answer),
      rejected: (error) => {
        this.#ended(listener, []);
        this.#options.failed(error);
      },
    };
    return listener;
  }

  #ended(listener: Listener, answer: unknown): void {
    const { askedMs, batch } = listener;
    listener.batch = undefined;
    if (this.#idle.length < IDLE_MAX) this.#idle.push(listener);
    if (this.#options.clock.monotonicMs() - askedMs < RESEND_MS / 2) return;
    this.#options.late(batch?.map(bytesOf) ?? (answer as Loaded).map(bytesOfLoaded));
  }
}

function bytesOfLoaded(actor: Snapshot | undefined): number {
  return actor ? bytesOfDraft(actor) : 0;
}
