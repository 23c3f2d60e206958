/**
 * Orders: attempts for tests of executors.
 * @module
 */
import type { AttemptOrder } from "../../actors/job/attempt/attempt.ts";

/** The first attempt of a job without payload, due at once. */
export function orderOf(overrides: Partial<AttemptOrder> = {}): AttemptOrder {
  return {
    key: { jobId: "j", attempt: 1, token: "t" },
    name: "h",
    payload: "null",
    timeoutMs: null,
    notBeforeMs: 0,
    scheduledForMs: 0,
    fence: 1,
    checkpoint: "null",
    steps: new Map(),
    exclusive: false,
    ...overrides,
  };
}
