/**
 * IsolationPolicy: decides whether a handler shares sandboxes and hosts, by its recorded failures.
 *
 * Intuition: a handler that blocked a sandbox gets a sandbox for each attempt, and one whose jobs ended a host gets a
 * host for all of its jobs. If several handlers may have blocked a sandbox, each gets sandboxes of its own, where the next
 * stall has only one possible cause. Several clean runs in a row end the isolation.
 *
 *     shared → (stall among several) → apart → (stall) → own sandbox · shared → (one or two deaths) → own host
 *     any → (clean runs) → shared
 *
 * Invariants: executor.T1. Recorded failures alone never blame a handler in an outcome. executor.T2. Only clean runs in
 * isolation clear recorded failures.
 * @module
 */

export type IsolationLevel = "shared" | "apart" | "own-sandbox" | "own-host";

/** Host deaths during a handler's runs before it gets a host of its own; one, if it was seen to use the memory. */
export const DEATHS_MAX = 2;
/** Clean runs in its own sandbox after which a handler that stalled shares sandboxes again. */
export const STALL_CLEAN_RUNS = 3;
/** Clean runs in its own host after which a handler shares again. */
export const DEATH_CLEAN_RUNS = 20;
/** Handlers with a record; a node hardly has more. The oldest are dropped first. */
const RECORDS_MAX = 10_000;

interface FailureRecord {
  readonly deaths: number;
  /** The level that its stalls call for. */
  readonly stalls: Exclude<IsolationLevel, "own-host">;
  readonly cleanRuns: number;
}

const NO_FAILURES: FailureRecord = { deaths: 0, stalls: "shared", cleanRuns: 0 };

/** The records of all handlers with failures. */
export class IsolationPolicy {
  readonly #records = new Map<string, FailureRecord>();

  /** The isolation of `name`. Cost: O(1). */
  levelOf(name: string): IsolationLevel {
    const record = this.#records.get(name);
    if (!record) return "shared";
    if (record.deaths >= DEATHS_MAX) return "own-host";
    return record.stalls;
  }

  /** A host or sandbox died while only `name` ran in it; `named`: it is known to be the cause. */
  died(name: string, { named }: { readonly named: boolean }): void {
    const record = this.#records.get(name) ?? NO_FAILURES;
    const deaths = named ? DEATHS_MAX : record.deaths + 1;
    this.#keep(name, { ...record, deaths, cleanRuns: 0 });
  }

  /** `name` blocked its sandbox. */
  stalled(name: string): void {
    const record = this.#records.get(name) ?? NO_FAILURES;
    this.#keep(name, { ...record, stalls: "own-sandbox", cleanRuns: 0 });
  }

  /** `name` or another handler blocked their sandbox. */
  mayHaveStalled(name: string): void {
    const record = this.#records.get(name) ?? NO_FAILURES;
    if (record.stalls === "shared") this.#keep(name, { ...record, stalls: "apart", cleanRuns: 0 });
  }

  /** An attempt of `name` with the required isolation ended by itself (executor.T2). */
  ranClean(name: string): void {
    const record = this.#records.get(name);
    if (!record || this.levelOf(name) === "shared") return;
    const cleanRuns = record.cleanRuns + 1;
    const enough = this.levelOf(name) === "own-host" ? DEATH_CLEAN_RUNS : STALL_CLEAN_RUNS;
    if (cleanRuns >= enough) this.#records.delete(name);
    else this.#records.set(name, { ...record, cleanRuns });
  }

  /** Clears the record of `name`, because its code has changed. */
  forget(name: string): void {
    this.#records.delete(name);
  }

  #keep(name: string, record: FailureRecord): void {
    this.#records.delete(name);
    this.#records.set(name, record);
    if (this.#records.size <= RECORDS_MAX) return;
    const [oldest] = this.#records.keys();
    if (oldest !== undefined) this.#records.delete(oldest);
  }
}
