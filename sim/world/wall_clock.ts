/**
 * WallClock: a wall clock that can be set, and remembers its earlier times.
 * @module
 */
import type { VirtualTime } from "./virtual_time.ts";

/** The time on every wall clock when a run begins, ms since 1970. */
export const RUN_BEGAN_MS = 1_800_000_000_000;

export class WallClock {
  /** Jumps so far: from virtual time `atMs` on, the clock is `offsetMs` off. */
  readonly #jumps: { readonly atMs: number; readonly offsetMs: number }[] = [];
  #offsetMs = 0;

  constructor(private readonly time: Pick<VirtualTime, "nowMs">) {}

  /** Its present time, ms since 1970. */
  nowMs(): number {
    return RUN_BEGAN_MS + this.time.nowMs + this.#offsetMs;
  }

  /** Sets it forward or back. */
  jump(byMs: number): void {
    this.#offsetMs += byMs;
    this.#jumps.push({ atMs: this.time.nowMs, offsetMs: this.#offsetMs });
  }

  /** The latest time that it showed from virtual time `sinceMs` until now. */
  latestSince(sinceMs: number): number {
    let latest = this.nowMs();
    let offsetMs = 0;
    for (const jump of this.#jumps) {
      // The highest time under an offset was shown just before the jump that ended it.
      if (jump.atMs >= sinceMs) latest = Math.max(latest, RUN_BEGAN_MS + jump.atMs + offsetMs);
      offsetMs = jump.offsetMs;
    }
    return latest;
  }
}

/** Several machines' wall clocks as one: it shows the time of the fastest. */
export function fastestOf(
  walls: readonly Pick<WallClock, "nowMs" | "latestSince">[],
): Pick<WallClock, "nowMs" | "latestSince"> {
  return {
    nowMs: () => Math.max(...walls.map((wall) => wall.nowMs())),
    latestSince: (sinceMs) => Math.max(...walls.map((wall) => wall.latestSince(sinceMs))),
  };
}
