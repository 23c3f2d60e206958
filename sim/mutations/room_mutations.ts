/**
 * Mutations of time, slots and queues.
 * @module
 */
import { STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import type { Mutation } from "./mutation.ts";

/** Capacity and time are misjudged. */
export const ROOM_MUTATIONS: readonly Mutation[] = [
  {
    name: "clock-runs-ahead",
    breaks: "the node believes it to be 300 ms later than it is",
    clock: (clock) => ({
      wallMs: () => clock.wallMs() + 300,
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, fire) => clock.after(delayMs, fire),
    }),
  },
  {
    name: "retries-without-pause",
    breaks: "what failed is tried again at once",
    clock: (clock) => ({
      wallMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, fire) => clock.after(delayMs === STORE_RETRY_MIN_MS ? 0 : delayMs, fire),
    }),
  },
  {
    name: "slot-leak",
    breaks: "the room of every fifth wake-up that came to nothing is not given back",
    admission: (gate) => {
      let settled = 0;
      return {
        reserve: (run) => gate.reserve(run),
        wakeEnded: (entry) => ++settled % 5 === 0 ? undefined : gate.wakeEnded(entry),
      };
    },
  },
  {
    name: "pause-ignored",
    breaks: "a paused queue goes on",
    limits: (limits) => ({ ...limits, paused: false }),
  },
  {
    name: "concurrency-ignored",
    breaks: "a queue's limit is not kept",
    limits: (limits) => ({ ...limits, concurrency: null }),
  },
  {
    name: "slots-ignored",
    breaks: "room is given when there is none",
    admission: (gate) => ({
      reserve: (run) => {
        const room = gate.reserve(run);
        return run[0].rank > 4 && typeof room === "string" ? 1 : room;
      },
      wakeEnded: (entry) => gate.wakeEnded(entry),
    }),
  },
];
