/**
 * Ledger: the facts about every job: applied writes, answers to clients, and the attempts' actions. The checkers read
 * it; the code under test never sees it.
 *
 * Invariant: a job's `commits` are its applied versions since its latest insert, oldest first.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import type { ActorCommit, Commit, SimEvent } from "./events.ts";

/** One attempt, by its token. */
export interface AttemptHistory {
  readonly token: string;
  readonly boot: string;
  /** Virtual times, ms. */
  readonly orderedAtMs: number[];
  readonly begunAtMs: number[];
  readonly outcomes: AttemptOutcome[];
}

/** One job. */
export interface JobHistory {
  readonly id: string;
  commits: Commit[];
  readonly attempts: Map<string, AttemptHistory>;
  /** A client got the answer that it is accepted. */
  accepted: boolean;
  /** Submissions sent, and those of them whose answer said that nothing was stored. */
  sent: number;
  refused: number;
}

export class Ledger {
  readonly jobs = new Map<string, JobHistory>();
  /** The latest committed version of every actor that is not a job. */
  readonly others = new Map<string, ActorCommit>();

  /** The history of `id`, created if there is none. */
  jobHistory(id: string): JobHistory {
    let file = this.jobs.get(id);
    if (!file) {
      file = { id, commits: [], attempts: new Map(), accepted: false, sent: 0, refused: 0 };
      this.jobs.set(id, file);
    }
    return file;
  }

  /** The latest committed version of `id`. */
  committed(id: string): Commit | undefined {
    return this.jobs.get(id)?.commits.at(-1);
  }

  record(event: SimEvent, atMs: number): void {
    switch (event.kind) {
      case "submitting":
        this.jobHistory(event.id).sent++;
        return;
      case "submitted": {
        const file = this.jobHistory(event.id);
        const { outcome } = event;
        if (outcome.kind === "created") file.accepted = true;
        if (outcome.kind === "exists" && outcome.same) file.accepted = true;
        if (outcome.kind === "refused") file.refused++;
        return;
      }
      case "inserted":
        this.jobHistory(event.id).commits = [event.after];
        return;
      case "moved":
        this.jobHistory(event.id).commits.push(event.after);
        return;
      case "actor-inserted":
      case "actor-moved":
        this.others.set(event.id, event.after);
        return;
      case "ordered":
        this.#attempt(event.order.key, event.boot).orderedAtMs.push(atMs);
        return;
      case "begun":
        this.#attempt(event.key, event.boot).begunAtMs.push(atMs);
        return;
      case "ended":
        this.#attempt(event.key, event.boot).outcomes.push(event.outcome);
        return;
    }
  }

  #attempt(key: { jobId: string; token: string }, boot: string): AttemptHistory {
    const { attempts } = this.jobHistory(key.jobId);
    let attempt = attempts.get(key.token);
    if (!attempt) {
      attempt = { token: key.token, boot, orderedAtMs: [], begunAtMs: [], outcomes: [] };
      attempts.set(key.token, attempt);
    }
    return attempt;
  }
}
