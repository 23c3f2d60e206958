/**
 * Signals: handles the signals of a node's process.
 *
 * Intuition: terminals and service managers signal a whole group of processes, and `npx` and `deno task` pass on what
 * they get: one Ctrl-C arrives once, twice or as SIGINT and SIGTERM. So signals within a second count as one request.
 *
 * Invariants: node.G1. One request to stop drains, however many signals it arrives as. node.G2. Only a signal that
 * follows another one by a second ends the node without its drain: a drain with another cause does not count as a first
 * signal.
 * node.G3. Files changed before a SIGHUP are read after it, and once for all its copies. node.G4. A node whose output
 *   is redirected survives its terminal.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Wrapper } from "./wrappers.ts";

/**
 * Signals that are closer together are copies of one, ms. Less than the documented second: a user's second signal must
 * count, even if the first was handled late.
 */
export const COPIES_WITHIN_MS = 900;

/** The actions that signals can cause. */
export interface SignalActions {
  /** Starts the drain, at the end of which the process ends. */
  drain(): void;
  /** Ends the process. */
  endNow(): void;
  /** Continues in a new audit file. */
  reopenAudit(): void;
  /** Reads the configuration's keys again, at once, so that a removed key is no longer accepted. */
  readKeys(): void;
  /** Reads the handlers and the calendars again. */
  reload(): Promise<void>;
}

export interface SignalsOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** How long the drain waits for running attempts. */
  readonly drainTimeoutMs: number;
  /** True: the node prints to a terminal. */
  readonly inTerminal: boolean;
  readonly actions: SignalActions;
}

/** See the module's header. */
export class Signals {
  readonly #options: SignalsOptions;
  #draining = false;
  /** When the first signal to stop came; undefined: none came. */
  #stopAskedMs: number | undefined;
  /** True: a reload is pending that will read the present files. */
  #reloadComes = false;
  #reloading: Promise<void> = Promise.resolve();

  constructor(options: SignalsOptions) {
    this.#options = options;
  }

  /** SIGINT or SIGTERM came. */
  stop(signal: "SIGINT" | "SIGTERM"): void {
    const { clock, actions } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#stopAskedMs === undefined) {
      this.#stopAskedMs = nowMs;
      this.#say(
        "info",
        signal,
        `draining for at most ${this.#patience()}; send the signal again to stop now`,
      );
      return this.drain();
    }
    if (nowMs - this.#stopAskedMs < COPIES_WITHIN_MS) { // (node.G1)
      return this.#say("debug", signal, "ignored as a duplicate of the previous signal");
    }
    this.#say("warn", signal, "stopping now; running attempts will be repeated");
    actions.endNow();
  }

  /** Drains for another reason than a signal, at most once (node.G2). */
  drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    this.#options.actions.drain();
  }

  /**
   * A wrapper of the node has ended. `npx` ends with its terminal even under `nohup`, which cannot be detected here;
   * redirected output can (node.G4).
   */
  orphaned({ name, pid }: Wrapper, { hungUp }: { readonly hungUp: boolean }): void {
    if (this.#draining) return;
    const { log, inTerminal } = this.#options;
    const ended = `the \`${name}\` that started this node (process ${pid}) has ended`;
    if (hungUp && !inTerminal) {
      return log("info", `${ended} by SIGHUP: the node keeps running`, { event: "node.signal" });
    }
    log("warn", `${ended}: draining for at most ${this.#patience()}`, { event: "node.signal" });
    this.drain();
  }

  /** SIGHUP came. */
  hangUp(): void {
    const { clock, actions } = this.#options;
    actions.reopenAudit();
    actions.readKeys();
    if (this.#draining) {
      return this.#say("info", "SIGHUP", "reloading only the keys, because the node is draining");
    }
    if (this.#reloadComes) {
      return this.#say("debug", "SIGHUP", "ignored as a duplicate of the previous signal");
    }
    this.#reloadComes = true;
    this.#say("info", "SIGHUP", "reloading the keys, handlers and calendar files");
    clock.after(COPIES_WITHIN_MS, () => {
      this.#reloading = this.#reloading.then(() => this.#reload());
    });
  }

  async #reload(): Promise<void> {
    this.#reloadComes = false; // (node.G3)
    if (this.#draining) return;
    const { actions, log } = this.#options;
    try {
      await actions.reload();
    } catch (error) {
      log("error", "could not reload the handlers; the node keeps running", {
        event: "handlers.unusable",
        error,
      });
    }
  }

  #say(level: "debug" | "info" | "warn", signal: string, what: string): void {
    this.#options.log(level, `${signal}: ${what}`, { event: "node.signal", signal });
  }

  #patience(): string {
    const { drainTimeoutMs } = this.#options;
    return drainTimeoutMs % 1_000 === 0 ? `${drainTimeoutMs / 1_000} s` : `${drainTimeoutMs} ms`;
  }
}
