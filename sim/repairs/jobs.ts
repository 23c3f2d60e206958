/**
 * Jobs: the stored jobs of a repair run, as the store has them after each commit.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { NEVER_MS } from "../../actors/job/waits/state.ts";
import type { Store } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { idsOf } from "../repeats/checker.ts";
import { COMPENSATE, REPORT, UNDO } from "./handlers.ts";
import type { Receipt, Reports } from "./provider.ts";

export interface SeenJob {
  readonly id: string;
  /** That of its work, which begins with that of its order. The ids of children are random. */
  readonly name: string;
  readonly state: JobState;
  /** How often it has failed for good. */
  readonly failures: number;
}

export class Jobs {
  /** The store for the nodes. */
  readonly store: Store;
  commits = 0;
  readonly #jobs = new Map<string, SeenJob>();

  constructor(
    inner: Store,
    private readonly reports: Reports,
    private readonly changed: (job: SeenJob, before: JobState | undefined) => void,
  ) {
    this.store = {
      ...wrapStore(inner, (_op, work) => work()),
      apply: async (batch) => {
        const outcomes = await inner.apply(batch);
        this.commits += batch.length;
        for (const stored of await inner.load(batch.flatMap(idsOf))) {
          if (stored?.kind === JOB_KIND) this.#read(stored.id, decodeJob(stored));
        }
        return outcomes;
      },
    };
  }

  /** In the order of their creation. */
  get all(): SeenJob[] {
    return [...this.#jobs.values()];
  }

  get(id: string): SeenJob | undefined {
    return this.#jobs.get(id);
  }

  /** With the names of jobs in place of their ids. */
  named(text: string): string {
    const byLength = this.all.sort((one, other) => other.id.length - one.id.length);
    return byLength.reduce((named, { id, name }) => named.replaceAll(id, name), text);
  }

  #read(id: string, state: JobState): void {
    const before = this.#jobs.get(id);
    const name = before?.name ?? nameOf(id, state);
    const hasFailed = state.state === "failed" && before?.state.state !== "failed";
    const job = { id, name, state, failures: (before?.failures ?? 0) + Number(hasFailed) };
    this.#jobs.set(id, job);
    if (before?.state.state !== state.state) this.#note(job, before === undefined);
    this.changed(job, before?.state);
  }

  #note({ name, state }: SeenJob, isNew: boolean): void {
    const error = state.error && state.state !== "running" ? ` (${state.error.name})` : "";
    this.reports.note(
      name,
      `job ${name} is ${isNew ? "created, " : ""}${isHeld(state) ? "held" : state.state}${error}`,
    );
  }
}

export function isHeld({ state, runAtMs }: JobState): boolean {
  return state === "retrying" && runAtMs === NEVER_MS;
}

function nameOf(id: string, { spec }: JobState): string {
  const payload = JSON.parse(spec.payload);
  if (spec.name === REPORT) return `${payload.payload.name}.report`;
  if (spec.name === UNDO) return `${(payload as Receipt[])[0]?.effect ?? "nothing"}.undo`;
  return spec.name === COMPENSATE ? id.replace("/", ".") : payload.name;
}
