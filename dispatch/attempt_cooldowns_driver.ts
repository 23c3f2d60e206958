/**
 * AttemptCooldowns: the cooldowns that one attempt asks for.
 *
 * Intuition: an attempt that postpones its job may still wait minutes for its other steps. So it asks for the cooldown at
 * once, and again with its end, which is all that a new supervisor hears.
 * @module
 */
import type { AttemptNews } from "../actors/job/attempt/attempt.ts";
import { PAUSE_SCOPES, type PauseScope } from "../actors/job/attempt/postponement.ts";

interface CooldownParts {
  /** Returns why there is no cooldown, or resolves when it is stored or that takes long. */
  begin(scope: PauseScope, untilMs: number): string | Promise<void>;
  log(line: string): void;
}

export class AttemptCooldowns {
  readonly #untilMs = new Map<PauseScope, number>();
  #stored: Promise<void> | undefined;

  constructor(private readonly parts: CooldownParts) {}

  /** Begins those that end later than what the attempt has asked for so far. */
  ask(cooldowns: NonNullable<AttemptNews["cooldowns"]>): void {
    for (const scope of PAUSE_SCOPES) {
      const [untilMs, knownMs] = [cooldowns[scope], this.#untilMs.get(scope)];
      if (untilMs === undefined || untilMs <= (knownMs ?? -1)) continue;
      this.#untilMs.set(scope, untilMs);
      const answer = this.parts.begin(scope, untilMs);
      if (typeof answer !== "string") this.#stored = this.#stored?.then(() => answer) ?? answer;
      else if (knownMs === undefined) {
        this.parts.log(`only this job is postponed, and its ${scope} is not paused: ${answer}`);
      }
    }
  }

  /**
   * The attempt ends with this request. A cooldown that it has asked for earlier doesn't begin anew: it may be over, or
   * an operator may have ended it. Resolves when all are stored.
   */
  end(scope: PauseScope, untilMs: number): Promise<void> | undefined {
    if (!this.#untilMs.has(scope)) this.ask({ [scope]: untilMs });
    return this.#stored;
  }
}
