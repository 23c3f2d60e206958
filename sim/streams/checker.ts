/**
 * Checker of streams. It reads the steps' results from the store, and knows nothing of how a stream is stored.
 *
 * Invariant: sim.ST1. A reader that obeys `discard` ends with exactly the chunks of the tries whose results are stored,
 * once and in order. The result of a try that was cut off names a chunk that nobody gets, so it must not be stored.
 * That holds at each `end`, also if the job runs again later.
 * @module
 */
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { decodeLine, stepStream } from "../../actors/job/attempt/step_journal.ts";
import { isToRerun } from "../../actors/job/attempt/waits.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { Store } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { hashText } from "../world/random.ts";

/** A chunk in the result of its try. `order` counts all calls of `emit` in a run. */
export type Emitted = [order: number, digest: string];

export interface Chunk {
  readonly step: string;
  readonly digest: string;
}

/** A finished state of a job, with the chunks that a reader must have. */
export interface Ending {
  readonly state: string;
  readonly error?: ErrorReport | null;
  readonly chunks: readonly Chunk[];
}

export function digestOf(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length < 40 ? text : `${text.slice(0, 12)}…${hashText(text)}`;
}

export class Endings {
  /** The store for the nodes. */
  readonly store: Store;
  commits = 0;
  readonly #inner: Store;
  readonly #endings = new Map<string, Ending[]>();
  /** The state and error of each unfinished job. */
  readonly open = new Map<string, string>();

  constructor(inner: Store) {
    this.#inner = inner;
    this.store = {
      ...wrapStore(inner, (_op, work) => work()),
      apply: async (batch) => {
        const outcomes = await inner.apply(batch);
        this.commits += batch.length;
        for (const write of batch) {
          await this.#read(write.kind === "insert" ? write.draft.id : write.id);
        }
        return outcomes;
      },
    };
  }

  hasJob(id: string): boolean {
    return this.open.has(id) || this.#endings.has(id);
  }

  /** Each one that the job has had so far. */
  of(id: string): readonly Ending[] {
    return this.#endings.get(id) ?? [];
  }

  /** Undefined while the job is unfinished. */
  present(id: string): Ending | undefined {
    return this.open.has(id) ? undefined : this.of(id).at(-1);
  }

  async #read(id: string): Promise<void> {
    const [snapshot] = await this.#inner.load([actorId(id)]);
    if (snapshot?.kind !== JOB_KIND) return;
    const { state, error, finishedAtMs, run, waits } = decodeJob(snapshot);
    if (finishedAtMs === null) return void this.open.set(id, `${state}, after ${error?.message}`);
    const query = { id: snapshot.id, stream: stepStream(run), after: 0, limit: JOURNAL_LINES_MAX };
    // A retry after undos leaves the results of the undone tries in the journal, and lists them.
    const results = new Map<string, Emitted[] | null>();
    for (const { text } of await this.#inner.journal(query)) {
      const line = decodeLine(text);
      if ("wait" in line) continue;
      const [name, result, turn = 1, effects] = line.step;
      const counts = !isToRerun(waits?.rerun ?? [], [name, turn, effects?.try ?? 1], line.atMs);
      results.set(turn === 1 ? name : `${name} [turn ${turn}]`, counts ? JSON.parse(result) : null);
    }
    const chunks = [...results]
      .flatMap(([step, emitted]) =>
        emitted?.map(([order, digest]) => ({ order, step, digest })) ?? []
      )
      .sort((one, other) => one.order - other.order);
    this.open.delete(id);
    this.#endings.set(id, [...this.of(id), { state, error, chunks }]);
  }
}

/** Says how what a reader has ended with differs from the last of these endings; undefined if it equals one (sim.ST1). */
export function differenceOf(read: Ending, endings: readonly Ending[]): string | undefined {
  const linesOf = ({ state, chunks }: Ending) => [
    ...chunks.map(({ step, digest }) => `${digest} of ${step}`),
    `the end (${state})`,
  ];
  const got = linesOf(read);
  let difference = `it has ${got.at(-1)}, but the job has never finished`;
  for (const stored of endings.map(linesOf)) {
    const at = got.findIndex((line, at) => line !== stored[at]);
    if (at < 0) return undefined;
    difference = `at place ${at + 1} it has ${got[at]}, but the stored results have ${stored[at]}`;
  }
  return difference;
}
