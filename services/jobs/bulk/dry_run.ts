/**
 * DryRun: what a bulk request would do to the jobs that take it. It only reads.
 * @module
 */
import type { JobState, JobStateName } from "../../../actors/job/state.ts";
import { firstChars } from "../../../runtime/cut.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import { type CountedEffect, EffectCounts } from "../rerun/effects.ts";
import { readRerun } from "../rerun/rerun.ts";
import { uniqueKeyForecast } from "../unique_retry.ts";
import type { CancelPreview } from "./consequences.ts";

const EXAMPLES_MAX = 5;
export const PAYLOAD_CHARS_MAX = 200;

export interface Preview extends CancelPreview {
  /** The jobs that would be changed. */
  readonly total: number;
  readonly states: { state: JobStateName; count: number }[];
  readonly examples: { id: string; name: string; state: JobStateName; payloadStart: string }[];
  /** Of a rerun from a step. */
  readonly rerun?: CountedEffect[];
}

type Warn = (text: string) => void;

export class DryRun {
  readonly #states = new Map<JobStateName, number>();
  readonly #examples: Preview["examples"] = [];
  readonly #keyRefusalOf: ReturnType<typeof uniqueKeyForecast>;
  readonly #effects = new EffectCounts();

  constructor(
    private readonly system: Pick<ActorSystem, "read" | "readAll" | "journal">,
    private readonly request: BulkRequest,
    private readonly nowMs: number,
  ) {
    this.#keyRefusalOf = uniqueKeyForecast(system, { ...request, nowMs });
  }

  /** Counts the job, or returns why another actor would keep it from the command. Rejects with `Fault`. */
  async take(id: ActorId, job: JobState, warn: Warn): Promise<Unmet | undefined> {
    const refusal = await this.#refusalOf(id, job, warn);
    if (refusal !== undefined) return refusal;
    this.count(id, job);
  }

  /** Counts a job that would take the command. */
  count(id: ActorId, { state, spec: { name, payload } }: JobState): void {
    const earlier = this.#states.get(state) ?? 0;
    this.#states.set(state, earlier + 1);
    if (this.#examples.length < EXAMPLES_MAX) {
      const payloadStart = firstChars(payload, PAYLOAD_CHARS_MAX).toWellFormed();
      this.#examples.push({ id, name, state, payloadStart });
    }
  }

  preview(consequences: CancelPreview = { children: 0, undos: [], parents: [] }): Preview {
    const states = Array.from(this.#states, ([state, count]) => ({ state, count }));
    return {
      total: states.reduce((sum, { count }) => sum + count, 0),
      states,
      examples: this.#examples,
      ...consequences,
      ...(this.request.fromStep && { rerun: this.#effects.list() }),
    };
  }

  async #refusalOf(id: ActorId, job: JobState, warn: Warn): Promise<Unmet | undefined> {
    if (this.request.command !== "retry") return undefined;
    return await this.#tryRetry(id, job, warn);
  }

  /** Counts the effects of a rerun that nothing refuses. */
  async #tryRetry(id: ActorId, job: JobState, warn: Warn): Promise<Unmet | undefined> {
    const { system, nowMs, request: { fromStep: wish } } = this;
    const rerun = wish && await readRerun(system, { id, job }, { wish, nowMs });
    if (rerun !== undefined && "kind" in rerun) return rerun;
    const refusal = await this.#keyRefusalOf(id, job);
    if (rerun === undefined || refusal !== undefined) return refusal;
    this.#effects.add(rerun.effects);
    rerun.warnings.forEach(warn);
  }
}
