/**
 * CurrentSteps: `ctx.currentStep()`: a step's own idempotency key, signal and cursor.
 * @module
 */
import {
  CURSOR_CHARS_MAX,
  type StepCursor,
  type WaitAnswer,
  type WaitRequest,
} from "../../actors/job/attempt/waits.ts";
import type { StepKey } from "../../actors/job/attempt/attempt.ts";
import { type BigIntChoice, parseValue } from "../../runtime/json/values.ts";
import { encodeJson } from "../attempt/json.ts";
import { JSON, Map } from "../attempt/primordials.ts";
import type { CurrentStep } from "../define.ts";
import {
  type ReplayMismatchError,
  skippedChunks,
  skippedSubmission,
} from "../replay/mismatches.ts";
import type { LateResults } from "./late_results.ts";
import { StepRefusedError } from "./options.ts";
import type { StepScope } from "./scope.ts";

export interface CurrentStepParts {
  /** For the steps that `stepKeys` doesn't list. */
  readonly idempotencyKey: string;
  readonly stepKeys: readonly StepKey[];
  readonly signal: () => AbortSignal;
  readonly sha256: (text: string) => string;
  readonly bigint: BigIntChoice;
  readonly ask: (request: WaitRequest) => Promise<WaitAnswer>;
  readonly hold: (error: ReplayMismatchError) => void;
  readonly late: Pick<LateResults, "noteSignalRead" | "judgeSaving">;
}

export class CurrentSteps {
  readonly #parts: CurrentStepParts;
  /** JSON texts. */
  readonly #cursors = new Map<string, string>();

  constructor(stored: readonly StepCursor[], parts: CurrentStepParts) {
    this.#parts = parts;
    for (const cursor of stored) this.#cursors.set(useOf(cursor), cursor.value);
  }

  of(scope: StepScope): CurrentStep {
    const { idempotencyKey, stepKeys, signal, sha256, bigint, late } = this.#parts;
    const read = () => {
      if (scope.failure !== undefined) throw scope.failure;
      scope.resumes = true;
      return parseValue(this.#cursors.get(useOf(scope)) ?? "null", bigint);
    };
    return {
      get idempotencyKey() {
        const use = useOf(scope);
        const own = stepKeys.find((step) => useOf(step) === use)?.idempotencyKey;
        return sha256(`${own ?? idempotencyKey}\n${use}`).slice(0, 32);
      },
      get cursor() {
        return read();
      },
      get signal() {
        late.noteSignalRead(scope);
        return scope.signal(signal());
      },
      saveCursor: (value) => this.#save(scope, value),
    };
  }

  /** The step's result is stored. Undefined: it has no cursor to delete. */
  completed(scope: StepScope): Promise<unknown> | undefined {
    if (!this.#cursors.delete(useOf(scope))) return undefined;
    const { name, turn } = scope;
    // A cursor that stays only takes room.
    return this.#parts.ask({ kind: "cursor", name, turn, value: "null" }).catch(() => {});
  }

  async #save(scope: StepScope, cursor: unknown): Promise<void> {
    const { ask, hold, bigint } = this.#parts;
    const { name, turn } = scope;
    const what = `the cursor of step ${JSON.stringify(name)}`;
    if (scope.failure !== undefined) throw scope.failure;
    if (!scope.isOpen) throw new StepRefusedError(`${what} can't be saved after the step's end`);
    if (scope.submitted.length > 0 || scope.emitted !== undefined) {
      const mismatch = scope.submitted.length > 0
        ? skippedSubmission("cursor")
        : skippedChunks(name, "cursor");
      hold(mismatch);
      throw mismatch;
    }
    const bounds = { charsMax: CURSOR_CHARS_MAX.each, what, readBack: { bigint } };
    const value = encodeJson(cursor, bounds);
    this.#parts.late.judgeSaving(scope, "saves a cursor");
    const { refusal } = await ask({ kind: "cursor", name, turn, value });
    if (refusal) throw new StepRefusedError(`${what} was refused: ${refusal.message}`);
    this.#cursors.set(useOf(scope), value);
  }
}

function useOf({ name, turn }: Pick<StepCursor, "name" | "turn">): string {
  return `${turn}\n${name}`;
}
