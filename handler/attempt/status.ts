/**
 * StatusReports: sends what a handler gives `ctx.status`, except while it repeats code of an earlier attempt.
 *
 * A rerun has cleared the job's status, and a failed attempt may have left one that no longer holds. Then the last
 * repeated one is sent, when the replay has caught up.
 * @module
 */

export class StatusReports {
  #unsent: string | undefined;

  /** Statuses are JSON text. */
  constructor(
    private readonly send: (status: string) => void,
    private readonly restores: boolean,
  ) {}

  set(status: string): void {
    this.#unsent = undefined;
    this.send(status);
  }

  /** An earlier attempt has set it at this place, perhaps inside a step that is now skipped. */
  repeat(status: string): void {
    if (this.restores) this.#unsent = status;
  }

  /** It is new, but further outcomes of waits are stored already. */
  defer(status: string): void {
    this.#unsent = status;
  }

  get isDue(): boolean {
    return this.#unsent !== undefined;
  }

  caughtUp(): void {
    if (this.#unsent !== undefined) this.set(this.#unsent);
  }
}
