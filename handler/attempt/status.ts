/**
 * StatusReports: sends what a handler gives `ctx.status`, except while it repeats code of an earlier attempt.
 *
 * A rerun has cleared the job's status, and a failed attempt may have left one that no longer holds. Then the last
 * repeated one is sent, when the replay has caught up.
 * @module
 */
import type { AttemptNews } from "../../actors/job/attempt/attempt.ts";

export class StatusReports {
  #unsent: string | undefined;
  #last = "";
  #beforeError: string | undefined;

  /** Statuses are JSON text. */
  constructor(
    private readonly send: (news: AttemptNews) => void,
    private readonly restores: boolean,
  ) {}

  set(status: string): void {
    this.#unsent = undefined;
    this.#last = status;
    const beforeError = this.#beforeError;
    this.send({ status, ...(beforeError !== undefined && { beforeError }) });
  }

  /** An earlier attempt has set it at this place, perhaps inside a step that is now skipped. */
  repeat(status: string): void {
    this.#last = status;
    if (this.restores) this.#unsent = status;
  }

  /** It is new, but further outcomes of waits are stored already. */
  defer(status: string): void {
    this.#unsent = this.#last = status;
  }

  /** The handler gets the error of a step or child, so any later status may be that of a `catch`. */
  noteError(): void {
    this.#beforeError ??= this.#last;
  }

  get isDue(): boolean {
    return this.#unsent !== undefined;
  }

  caughtUp(): void {
    if (this.#unsent !== undefined) this.set(this.#unsent);
  }
}
