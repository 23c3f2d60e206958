/**
 * WorkerDeclarers: the connected workers as declarers. Those that declare the same count as one, so a deploy costs the
 * same for each worker, however many there are.
 * @module
 */
import type { Declarer } from "../../actors/declaration/live.ts";
import type { ConnectedWorker } from "../../dispatch/workers/registry_driver.ts";

interface Group {
  readonly text: string;
  readonly declared: Omit<Declarer, "sinceMs">;
  /** By id. The registry keeps their times up to date. */
  readonly workers: Map<string, ConnectedWorker>;
}

export class WorkerDeclarers {
  readonly #byText = new Map<string, Group>();
  readonly #byWorker = new Map<string, Group>();

  /** A worker has connected, changed or gone. */
  update(connected: ConnectedWorker): void {
    const { id, handlers, key, queues } = connected.worker;
    const before = this.#byWorker.get(id);
    before?.workers.delete(id);
    if (connected.state === "stopped") this.#byWorker.delete(id);
    else {
      const declared = { handlers, key, queues };
      const text = JSON.stringify(declared);
      const group = this.#byText.get(text) ?? { text, declared, workers: new Map() };
      group.workers.set(id, connected);
      this.#byText.set(text, group);
      this.#byWorker.set(id, group);
    }
    if (before?.workers.size === 0) this.#byText.delete(before.text);
  }

  /** Each with the time of its oldest worker. */
  all(): Declarer[] {
    return Array.from(this.#byText.values(), ({ declared, workers }) => {
      let sinceMs = Infinity;
      for (const { connectedAtMs } of workers.values()) sinceMs = Math.min(sinceMs, connectedAtMs);
      return { ...declared, sinceMs };
    });
  }
}
