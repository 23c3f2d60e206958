import assert from "node:assert/strict";
import { batchLimits, spanLimits } from "./limits.ts";

function withVariables<Result>(variables: Record<string, string>, read: () => Result): Result {
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
  try {
    return read();
  } finally {
    for (const name in variables) Deno.env.delete(name);
  }
}

Deno.test("the standard variables for batches replace Orrery's defaults, unless they are no numbers", () => {
  assert.deepEqual(batchLimits(), { maxQueueSize: 8_192, scheduledDelayMillis: 1_000 });
  const variables = {
    OTEL_BSP_MAX_QUEUE_SIZE: "100",
    OTEL_BSP_SCHEDULE_DELAY: "soon",
    OTEL_BSP_MAX_EXPORT_BATCH_SIZE: "10",
    OTEL_BSP_EXPORT_TIMEOUT: "2000",
  };
  assert.deepEqual(withVariables(variables, batchLimits), {
    maxQueueSize: 100,
    scheduledDelayMillis: 1_000,
    maxExportBatchSize: 10,
    exportTimeoutMillis: 2_000,
  });
});

Deno.test("a limit for spans goes before the one for all signals", () => {
  const variables = {
    OTEL_ATTRIBUTE_COUNT_LIMIT: "5",
    OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT: "50",
    OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT: "7",
    OTEL_SPAN_EVENT_COUNT_LIMIT: "0",
  };
  assert.deepEqual(withVariables(variables, spanLimits), {
    attributeCountLimit: 7,
    attributeValueLengthLimit: 50,
    eventCountLimit: 0,
  });
});
