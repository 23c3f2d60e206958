/**
 * Extras: small things that BullMQ exports beside its classes, and that programs have come to use.
 * @module
 */
import type { Unchecked } from "../client/handler_types.ts";
import { keyOf } from "./children.ts";
import { backoffOf, isCustom } from "./job_fields.ts";
import type {
  BackoffOptions,
  BackoffStrategy,
  ParentOptions,
  QueueSchedulerOptions,
} from "./options.ts";
import { QueueBase } from "./queue_base.ts";

/** BullMQ 1 needed one for delays and stalled jobs. The node does that work. */
export class QueueScheduler extends QueueBase {
  constructor(name: string, opts: QueueSchedulerOptions = {}) {
    super(name, opts);
  }

  async run(): Promise<void> {
    await this.waitUntilReady();
  }

  isRunning(): boolean {
    return this.closing === undefined;
  }
}

/** For custom strategies that fall back on the usual ones. */
export class Backoffs {
  static builtinStrategies: Record<string, (delay: number, jitter?: number) => BackoffStrategy> = {
    fixed: (delay, jitter = 0) => () => Math.floor(delay * (1 - jitter * Math.random())),
    exponential: (delay, jitter) => (made) =>
      Backoffs.builtinStrategies["fixed"]!(delay * 2 ** (made - 1), jitter)(made),
  };

  static normalize(backoff: number | BackoffOptions): BackoffOptions | undefined {
    return backoffOf(backoff);
  }

  static calculate(
    backoff: BackoffOptions,
    made: number,
    error: Error,
    job: Unchecked,
    custom?: BackoffStrategy,
  ): Promise<number> | number | undefined {
    if (!backoff) return undefined;
    const { type, delay = 0, jitter } = backoff;
    const strategy = isCustom(backoff) ? custom : Backoffs.builtinStrategies[type]!(delay, jitter);
    if (strategy === undefined) throw new Error(`the backoff "${type}" needs a strategy`);
    return strategy(made, type, error, job);
  }
}

export function delay(ms: number, abort?: AbortController): Promise<void> {
  return new Promise((resolve) => {
    const end =
      () => (clearTimeout(timer), abort?.signal.removeEventListener("abort", end), resolve());
    const timer = setTimeout(end, ms);
    abort?.signal.addEventListener("abort", end);
  });
}

export function getParentKey(parent: ParentOptions | undefined): string | undefined {
  return parent && keyOf(parent);
}
