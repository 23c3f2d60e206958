/**
 * Checker of repeated submissions. Of the store it reads only which jobs there are, and with which payload they are
 * created and started. It knows nothing of tokens and tombstones.
 *
 * Invariants: sim.RP1. All tries of a call together create or start at most one job. The exception is a repetition of a job
 * with an id that was already on its way when the first job was created: it has looked before it writes.
 * sim.RP2. A call that is answered as accepted has a job.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store, Write } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";

interface Reports {
  readonly fail: (call: string, message: string) => void;
  readonly created: (call: string, jobId: string) => void;
}

export class RepeatChecker {
  /** The store for the nodes. */
  readonly store: Store;
  commits = 0;
  /** Ids can be used again, so a job is known by its id and its time of creation. */
  readonly #seen = new Set<string>();
  readonly #jobOfCall = new Map<string, string>();
  /** Calls and numbers of the tries that sim.RP1 excepts. */
  readonly #excepted = new Set<string>();

  constructor(inner: Store, private readonly reports: Reports) {
    this.store = {
      ...wrapStore(inner, (_op, work) => work()),
      apply: async (batch) => {
        const outcomes = await inner.apply(batch);
        this.commits += batch.length;
        for (const stored of await inner.load(batch.flatMap(idsOf))) {
          if (stored?.kind === JOB_KIND) this.#read(stored);
        }
        return outcomes;
      },
    };
  }

  /** A repetition of a job with an id leaves its client. */
  repeatedWithId(call: string, number: number): void {
    if (!this.#jobOfCall.has(call)) this.#excepted.add(`${call} ${number}`);
  }

  accepted(call: string): void {
    if (!this.#jobOfCall.has(call)) this.reports.fail(call, "is accepted, but has no job"); // (sim.RP2)
  }

  #read(stored: Snapshot): void {
    const { spec, state, purged } = decodeJob(stored);
    const job = `${stored.id} of ${stored.createdAtMs}`;
    const isNew = !this.#seen.has(job);
    this.#seen.add(job);
    if (purged || !isNew && state !== "running") return;
    const call = JSON.parse(spec.payload) as string;
    const first = this.#jobOfCall.getOrInsert(call, job);
    if (isNew) this.reports.created(call, stored.id);
    if (first === job || this.#excepted.has(`${call} ${spec.metadata?.try}`)) return;
    this.reports.fail(call, `its try ${spec.metadata?.try} has got a second job`); // (sim.RP1)
  }
}

export function idsOf(write: Write): ActorId[] {
  if (write.kind === "append") return [];
  const actors = write.kind === "insert" ? [write.draft] : [write, ...write.carries?.inserts ?? []];
  return actors.map(({ id }) => id);
}
