/**
 * ProcessSupervisor: keeps the processes of `node.processes` running, and ends when they have.
 *
 * Invariants:
 *   node.PS1. A process that ends is started again, unless all are stopping.
 *   node.PS2. If a process refuses its first start, all stop, with its exit code: repeating would hide the cause.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** Pause before a process is started again, ms. */
const RESTART_DELAY_MS = 1_000;

/** A node's process. */
export interface SupervisedProcess {
  readonly ended: Promise<{ readonly code: number; readonly signal: string | null }>;
  /** True once the node has started. */
  hasStarted(): boolean;
  drain(): void;
  signal(name: "SIGHUP" | "SIGKILL"): void;
}

/** The supervisor's surroundings. */
export interface SupervisorOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly spawn: (id: string) => SupervisedProcess;
  readonly exit: (code: number) => void;
}

/** See the module's header. */
export class ProcessSupervisor {
  readonly #running = new Set<SupervisedProcess>();
  #stopping = false;
  #exitCode = 0;

  constructor(private readonly options: SupervisorOptions) {}

  /** Starts the process of a node. */
  start(id: string): void {
    void this.#run(id, { first: true });
  }

  /** Drains all processes, and exits after the last. */
  drain(): void {
    this.#stopping = true;
    for (const process of this.#running) process.drain();
    if (this.#running.size === 0) this.options.exit(this.#exitCode);
  }

  /** Passes a signal on to all processes. SIGHUP would end one that has yet to read its files. */
  signal(name: "SIGHUP" | "SIGKILL"): void {
    for (const process of this.#running) {
      if (name === "SIGKILL" || process.hasStarted()) process.signal(name);
    }
  }

  async #run(id: string, { first }: { readonly first: boolean }): Promise<void> {
    if (this.#stopping) return;
    const { clock, log, spawn } = this.options;
    const process = spawn(id);
    this.#running.add(process);
    const { code, signal } = await process.ended;
    this.#running.delete(process);
    const refused = first && !process.hasStarted() && signal === null; // (node.PS2)
    if (this.#stopping || refused) {
      this.#exitCode ||= signal === null ? code : Number(process.hasStarted());
      return this.drain();
    }
    log("warn", `node ${id} ended with ${signal ?? `exit code ${code}`}, and is being restarted`, {
      event: "node.restarting",
    });
    clock.after(RESTART_DELAY_MS, () => void this.#run(id, { first: false })); // (node.PS1)
  }
}
