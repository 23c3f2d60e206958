/**
 * StoreFaults: decides the delays and faults of store calls, by a profile.
 * @module
 */
import type { FaultPlan } from "../../runtime/store/faulty_store.ts";
import type { StoreOp } from "../../runtime/store/wrapped_driver.ts";
import type { FaultProfile } from "../plans/planned_action.ts";
import type { Random } from "./random.ts";

/** How long a caller waits for a missing answer, ms. */
const PATIENCE_MS_MAX = 2_000;
/** How much later than its time-out a call may still take effect, ms. */
const LATE_MS_MAX = 3_000;

/** A link to the store on which commits get no answer, while renewals and reads pass. */
export function failingCommits(op: StoreOp): FaultPlan | undefined {
  return op === "apply" ? { replyDelayMs: PATIENCE_MS_MAX, fault: "timeout-before" } : undefined;
}

export class StoreFaults {
  profile: FaultProfile = "fair";
  /** Every answer comes so much later. */
  addedDelayMs = 0;

  constructor(private readonly random: Random, private readonly latencyMsMax: number) {}

  /** The delays and fault of the next call. */
  fate(op: StoreOp): FaultPlan {
    const { random } = this;
    const latency = {
      delayMs: random.int(0, this.latencyMsMax),
      // No answer comes at once: time must pass, or a busy loop would go unnoticed.
      replyDelayMs: random.int(1, this.latencyMsMax + 1) + this.addedDelayMs,
    };
    switch (this.profile) {
      case "fair":
        return latency;
      case "slow":
        return { delayMs: random.int(0, 800), replyDelayMs: random.int(0, 800) };
      case "outage":
        return { ...latency, fault: "unavailable" };
      case "full":
        if (op !== "apply") return latency;
        return { ...latency, fault: random.pick(["full", "read-only"] as const) };
      case "flaky":
        return random.chance(0.4) ? this.#timeout() : latency;
    }
  }

  #timeout(): FaultPlan {
    const { random } = this;
    return {
      delayMs: random.int(0, this.latencyMsMax),
      replyDelayMs: random.int(10, PATIENCE_MS_MAX),
      lateMs: random.int(1, LATE_MS_MAX),
      fault: random.pick(
        ["timeout-before", "timeout-after", "timeout-after", "timeout-late"] as const,
      ),
    };
  }
}
