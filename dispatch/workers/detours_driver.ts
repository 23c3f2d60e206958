/**
 * Detours: a slow node sends away the workers that have another node, and serves those that have none.
 *
 * Intuition: the node can't see a worker's addresses, or what is behind them. So it refuses one request, after which a
 * worker tries its next address or a new connection. One that comes back is served, and is asked again later.
 *
 * Invariants: worker.DT1. Two requests in a row are refused only while another node sees the worker.
 * worker.DT2. A slow node refuses no heartbeat.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

/** How long a worker that comes back is served, ms. It doubles: a load balancer needs a while to leave the node out. */
const SERVED_MS = { first: 250, max: 16_000 } as const;

export interface DetoursOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly participation: Pick<Participation, "isSlow" | "whyExcluded">;
  readonly registry: Pick<WorkerRegistry, "get" | "onChange" | "usesOtherNode">;
}

interface Stay {
  readonly forMs: number;
  /** Monotonic, ms. Absent: the worker hasn't come back yet. */
  sinceMs?: number;
}

/** One per node. */
export class Detours {
  readonly #options: DetoursOptions;
  /** By the id of a worker that was sent away. */
  readonly #stays = new Map<string, Stay>();

  constructor(options: DetoursOptions) {
    this.#options = options;
    options.registry.onChange(({ worker, state }) => {
      if (state === "stopped") this.#stays.delete(worker.id);
    });
  }

  /** A request of the worker has come. Returns why it should try another node; undefined: the request is served. */
  whyElsewhere(workerId: string): string | undefined {
    const { clock, participation, registry } = this.#options;
    if (!participation.isSlow) {
      if (this.#stays.size > 0) this.#stays.clear();
      return undefined;
    }
    // A new worker gets into the registry first, which bounds their number and says when they are gone.
    if (registry.get(workerId)?.state !== "working") return undefined;
    if (registry.usesOtherNode(workerId)) return participation.whyExcluded;
    const [stay, nowMs] = [this.#stays.get(workerId), clock.monotonicMs()];
    if (stay && nowMs < (stay.sinceMs ??= nowMs) + stay.forMs) return undefined; // (worker.DT1)
    this.#stays.set(workerId, {
      forMs: stay ? Math.min(SERVED_MS.max, 2 * stay.forMs) : SERVED_MS.first,
    });
    return participation.whyExcluded;
  }
}
