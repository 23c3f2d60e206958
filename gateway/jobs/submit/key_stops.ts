/**
 * KeyStops: the ordered keys, lists and signalled keys of one bulk request that take no more of its jobs, because an earlier one was turned away
 * for the time being. The sender can then repeat that job and those behind it in their order.
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import { listKeyHash } from "../../../actors/job/collect/receipts_driver.ts";
import { hasSignal } from "../../../actors/unique/spec.ts";
import type { JobService, Submission } from "../../../services/jobs/service.ts";
import { Problem } from "../../http/problem.ts";

/** Keys that one request remembers. Beyond these, all of its ordered keys stop. */
const STOPPED_KEYS_MAX = 10_000;

/** Begins the name of a key that gets signals. Names of queues have no spaces. */
const SIGNALS = "signals ";

/** One per request. */
export class KeyStops {
  readonly #stopped = new Set<string>();

  constructor(private readonly jobs: Pick<JobService, "isOrdered">) {}

  /** Why the job must not be submitted; null if it may. */
  refusal(submission: Submission): Problem | null {
    const name = this.#stopped.size === 0 ? null : this.#nameOf(submission);
    if (name === null) return null;
    if (!this.#stopped.has(name) && this.#stopped.size < STOPPED_KEYS_MAX) return null;
    return new Problem(
      "unavailable",
      name.startsWith(SIGNALS)
        ? "not accepted, because an earlier signal of its key was not; send both again in their order"
        : "not accepted, because an earlier job of its ordered key or list was not; send both again in their order",
    );
  }

  /** Takes note of a job's problem, and returns it. Those that a repetition wouldn't mend stop nothing. */
  failed(submission: Submission, problem: Problem): Problem {
    const name = problem.status === 429 || problem.status >= 500 ? this.#nameOf(submission) : null;
    if (name !== null && this.#stopped.size < STOPPED_KEYS_MAX) this.#stopped.add(name);
    return problem;
  }

  #nameOf({ spec, naming }: Submission): string | null {
    const { queue, concurrencyKey: key } = spec;
    if (key !== null && this.jobs.isOrdered(queue)) return `${queue}/${key}`;
    if (naming.kind === "gated" && hasSignal(naming.gate)) return `${SIGNALS}${naming.gate.key}`;
    return isItem(spec) ? listKeyHash(spec) : null;
  }
}
