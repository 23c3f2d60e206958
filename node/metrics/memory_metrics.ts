/**
 * The metrics of the node's memory budget.
 * @module
 */
import { CLAIM_KINDS, type MemoryBudget } from "../../runtime/memory/budget.ts";
import type { Metric } from "../../runtime/telemetry/meters.ts";

export function memoryMetrics(memory: MemoryBudget): Metric[] {
  return [
    {
      kind: "gauge",
      name: "orrery_memory_budget_bytes",
      help: "The node's budget for request bodies, answers and histories.",
      read: () => [{ labels: {}, value: memory.bytes }],
    },
    {
      kind: "gauge",
      name: "orrery_memory_held_bytes",
      help: "What the node holds of its memory budget.",
      read: () => CLAIM_KINDS.map((kind) => ({ labels: { kind }, value: memory.heldFor(kind) })),
    },
    {
      kind: "gauge",
      name: "orrery_memory_cached_bytes",
      help:
        "The stored steps and signals that the node keeps in the free part of its memory budget.",
      read: () => [{ labels: {}, value: memory.cachedBytes }],
    },
    {
      kind: "gauge",
      name: "orrery_memory_waiting_requests",
      help: "Requests that wait for room in the memory budget.",
      read: () => [{ labels: {}, value: memory.waiting }],
    },
  ];
}
