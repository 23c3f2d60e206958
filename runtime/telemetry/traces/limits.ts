/**
 * Limits: reads OpenTelemetry's standard variables for the sizes of batches and spans, which its SDK doesn't read itself.
 * @module
 */
import { type BatchSpanProcessorOptions, getNumberFromEnv, type SpanLimits } from "./deps.ts";

/** The SDK's own default of 2,048 would not hold the spans of a few large batches of jobs. */
const QUEUE_SPANS = 8_192;
const DELAY_MS = 1_000;

export function batchLimits(): Omit<BatchSpanProcessorOptions, "exporter"> {
  return {
    maxQueueSize: QUEUE_SPANS,
    scheduledDelayMillis: DELAY_MS,
    ...numbersOf({
      maxQueueSize: "OTEL_BSP_MAX_QUEUE_SIZE",
      scheduledDelayMillis: "OTEL_BSP_SCHEDULE_DELAY",
      maxExportBatchSize: "OTEL_BSP_MAX_EXPORT_BATCH_SIZE",
      exportTimeoutMillis: "OTEL_BSP_EXPORT_TIMEOUT",
    }),
  };
}

/** A variable for spans goes before the one for all signals. */
export function spanLimits(): SpanLimits {
  return {
    ...numbersOf({
      attributeCountLimit: "OTEL_ATTRIBUTE_COUNT_LIMIT",
      attributeValueLengthLimit: "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT",
    }),
    ...numbersOf({
      attributeCountLimit: "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT",
      attributeValueLengthLimit: "OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT",
      linkCountLimit: "OTEL_SPAN_LINK_COUNT_LIMIT",
      eventCountLimit: "OTEL_SPAN_EVENT_COUNT_LIMIT",
      attributePerEventCountLimit: "OTEL_SPAN_ATTRIBUTE_PER_EVENT_COUNT_LIMIT",
      attributePerLinkCountLimit: "OTEL_SPAN_ATTRIBUTE_PER_LINK_COUNT_LIMIT",
    }),
  };
}

/** The options whose variables are set. The SDK warns of a value that is no number. */
function numbersOf<Option extends string>(
  variables: Readonly<Record<Option, string>>,
): Partial<Record<Option, number>> {
  const numbers: Partial<Record<Option, number>> = {};
  for (const option in variables) {
    const number = getNumberFromEnv(variables[option]);
    if (number !== undefined) numbers[option] = number;
  }
  return numbers;
}
