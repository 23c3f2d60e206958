/** A program's imports from BullMQ must resolve in `orrery/bullmq`, except for the names that are listed here. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { ts } from "../../../tools/rules/deps.ts";
import { bullmq5, bullmq6 } from "./deps.ts";

/** By the reason. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  "its stores": `
    ConnectionClosedError CONNECTION_CLOSED_ERROR_MSG KeysMap QueueKeys RawCommand
    raw2NextJobData JobData Scripts IConnection JobJsonRaw BaseOptions StreamName EntryId
    EntryRaw StreamReadRaw ScriptQueueContext DatabaseType FinishedPropValAttribute
    CompressableJobOptions createScripts createValkeyGlideClient removeAllQueueData
    KeyPrefixOptions runMigrations BULLMQ_MAJOR_VERSION MIGRATION_ADVISORY_LOCK_KEY
    QUEUE_EVENT_SUFFIX`,
  "the inside of its sandboxes": `
    Child ChildPool ChildProcessor ChildCommand ParentCommand ChildMessage ParentMessage
    Receiver asyncSend childSend`,
  "the inside of its classes": `
    AsyncFifoQueue BuiltInStrategies AddNodeOpts AddChildrenOpts JobScheduler
    defaultRepeatStrategy LockManagerOptions LockManager Repeat getNextMillis
    LockManagerWorkerContext MoveToDelayedOpts RetryJobOpts Parent ParentKeyOpts
    RepeatBaseOptions RepeatableOptions RepeatStrategy FlowJobEntry JobQueue
    JobSchedulerRepeatOptions`,
  "for authors of telemetry packages": `
    TelemetryAttributes MetricNames Meter MetricOptions Counter Histogram Gauge ContextManager
    Tracer SpanOptions Span Attributes AttributeValue Exception ExceptionType Time trace
    withDetachedContext JobsAddedMetricAttributes`,
  "its own utilities": `
    tryCatch lengthInUtf8Bytes isEmpty array2obj objectToFlatArray forwardConnectionError
    increaseMaxListeners invertObject decreaseMaxListeners isNotConnectionError isReservedJobId
    removeUndefinedFields randomUUID errorObject optsDecodeMap optsEncodeMap
    clientCommandMessageReg DELAY_TIME_5 DELAY_TIME_1 parseObjectValues errorToJSON toString`,
};
/** More about its stores, and the relay of version 6. Programs use only some names for connections. */
const FAMILIES =
  /^(?!Redis(Options|Client|Connection)$|isRedis(Instance|Cluster)$).*(redis|postgres|pg[a-z]|schema|backend|legacy|relay)/i;

/** Values and types. */
function exportsOf(url: URL): string[] {
  const path = fileURLToPath(url);
  const options = { noLib: true, types: [], moduleResolution: ts.ModuleResolutionKind.Bundler };
  const program = ts.createProgram([path], options);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(path)!)!;
  return checker.getExportsOfModule(module).map(({ name }) => name);
}

Deno.test("orrery/bullmq exports the values and types of BullMQ", () => {
  const ours = new Set(exportsOf(new URL("../../../sdk/typescript/bullmq.ts", import.meta.url)));
  const theirs = ["bullmq-5", "bullmq"].flatMap((name) =>
    exportsOf(new URL("../esm/index.d.ts", import.meta.resolve(name)))
  );
  const missing = [...new Set(theirs)].filter((name) => !ours.has(name) && !FAMILIES.test(name));
  assert.deepEqual(missing.sort(), Object.values(LEFT_OUT).join(" ").trim().split(/\s+/).sort());

  for (const [name, value] of [bullmq5, bullmq6].flatMap((real) => Object.entries(real))) {
    if (!ours.has(name)) continue;
    const own = Reflect.get(layer, name);
    if (typeof value === "function") assert.equal(typeof own, "function", name);
    else assert.deepEqual({ [name]: own }, { [name]: value });
  }
});

Deno.test("Backoffs calculates as BullMQ's does", () => {
  for (const type of ["fixed", "exponential", "own"]) {
    const args = [
      { type, delay: 30 },
      3,
      new Error(),
      {} as never,
      (made: number) => made,
    ] as const;
    assert.equal(layer.Backoffs.calculate(...args), bullmq5.Backoffs.calculate(...args));
  }
});
