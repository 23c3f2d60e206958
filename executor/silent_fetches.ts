/**
 * SilentFetches: names the likely cause when a handler's `fetch` has waited long, and in vain.
 *
 * Intuition: Deno's `fetch` can't send keepalives. A firewall or NAT forgets its connection while a slow server works,
 * and drops the answer. That looks like a server that never answers, so the error has to mention it.
 * @module
 */
import type { AttemptOutcome } from "../actors/job/attempt/attempt.ts";
import { Map, Object } from "../handler/attempt/primordials.ts";

/** A shorter wait is hardly a firewall's doing, ms. */
export const SILENT_MS = 20_000;

/** In brackets, because other advice may follow. */
const ADVICE =
  ` (\`fetch\` had no answer for over ${SILENT_MS / 1_000} s. If the server did answer, ` +
  "a firewall or NAT has probably forgotten the idle connection, because `fetch` sends no " +
  "keepalives: use `node:http` or an `http` job, which do)";
/** How a wait ends at a firewall that drops packets, or answers them with a reset. Deno gives no code. */
const LOST = /TimeoutError|timed out|connection reset/i;

/** The calls of `fetch` of one attempt. */
export class Fetches {
  /** When each one that waits began. Created late: most attempts have none. */
  #waiting: Map<object, number> | undefined;
  #hasFailedSilent = false;

  constructor(private readonly monotonicMs: () => number) {}

  /** One has waited long, and still waits or has failed. */
  get hasSilent(): boolean {
    let hasSilent = this.#hasFailedSilent;
    this.#waiting?.forEach((beganMs) => hasSilent ||= this.#isLong(beganMs));
    return hasSilent;
  }

  /** Passes on the same response or error, whose message may have got the advice. */
  async watch(response: Promise<Response>): Promise<Response> {
    const beganMs = this.monotonicMs();
    const waiting = (this.#waiting ??= new Map()).set(response, beganMs);
    try {
      return await response;
    } catch (error) {
      if (this.#isLong(beganMs)) {
        this.#hasFailedSilent = true;
        advise(error);
      }
      throw error;
    } finally {
      waiting.delete(response);
    }
  }

  #isLong(beganMs: number): boolean {
    return this.monotonicMs() - beganMs >= SILENT_MS;
  }
}

/** From now on, this realm's `fetch` is watched by the attempt that calls it. Call it before handlers are imported. */
export function watchFetches(ofAttempt: () => Fetches | undefined): void {
  const send = globalThis.fetch;
  globalThis.fetch = function fetch(input: RequestInfo | URL, init?: RequestInit) {
    const response = send(input, init);
    return ofAttempt()?.watch(response) ?? response;
  };
}

/** For an attempt that has a silent `fetch`: if it has timed out, its error gets the advice. */
export function withSilenceAdvice(outcome: AttemptOutcome): AttemptOutcome {
  if (outcome.kind !== "timeout") return outcome;
  return { ...outcome, error: { ...outcome.error, message: outcome.error.message + ADVICE } };
}

/** Changes the error itself, because a handler may compare it with its signal's reason. */
function advise(error: unknown): void {
  try {
    const { name, message, cause } = error as Error;
    if (!LOST.test(`${name} ${message} ${cause}`) || message.endsWith(ADVICE)) return;
    const value = message + ADVICE;
    Object.defineProperty(error, "message", { value, writable: true, configurable: true });
  } catch {
    // A signal's reason may be any value.
  }
}
