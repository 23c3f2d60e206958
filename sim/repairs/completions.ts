/**
 * Checker of completions by hand. Each request has a result of its own, so the store shows which one has won.
 *
 * Invariants: sim.RE6. The result of an accepted request is stored, and that of a refused one never is. sim.RE7. A result
 * replaces no attempt, cancellation or other result, and nothing replaces it.
 * @module
 */
import type { JobState } from "../../actors/job/state.ts";
import type { SeenJob } from "./jobs.ts";
import type { Receipt, Reports } from "./provider.ts";

export class Completions {
  /** By job and result: a parent may return the result of its child. */
  readonly #requests = new Map<string, "sent" | "stored" | "refused">();

  constructor(private readonly reports: Reports) {}

  /** The result for a request that is about to be sent. */
  resultOf({ id }: SeenJob, receipt: Receipt): object[] {
    const result = [{ ...receipt, request: this.#requests.size + 1 }];
    this.#requests.set(id + JSON.stringify(result), "sent");
    return result;
  }

  answered({ id, name }: SeenJob, result: object[], status: number): void {
    const text = id + JSON.stringify(result);
    if (status !== 200 && status !== 409) return;
    if ((status === 200) !== (this.#requests.get(text) === "stored")) {
      this.reports.fail(name, `the answer to a completion of ${name}, ${status}, is untrue`); // (sim.RE6)
    }
    if (status === 409) this.#requests.set(text, "refused");
  }

  changed({ id, name, state: job }: SeenJob, before: JobState | undefined): void {
    if (before === undefined || job.state === before.state && job.result === before.result) return;
    const fail = (what: string) => this.reports.fail(name, `a completion of ${name} ${what}`);
    if (this.#requests.has(id + before.result)) return fail(`is lost: the job is ${job.state}`); // (sim.RE7)
    const request = this.#requests.get(id + job.result);
    if (request === undefined) return;
    if (request === "refused") fail("was refused, but is stored"); // (sim.RE6)
    if (["running", "cancelled", "completed"].includes(before.state)) {
      fail(`is stored, although the job was ${before.state}`); // (sim.RE7)
    }
    this.#requests.set(id + job.result, "stored");
  }
}
