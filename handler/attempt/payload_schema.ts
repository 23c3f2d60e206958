/**
 * PayloadSchema: validates a job's payload with its handler's Standard Schema, before `run` is called.
 *
 * Sandboxed and inline handlers, the test node and `orrery/worker` all call handlers through {@link checkedRun}.
 * @module
 */
import { declaredRule } from "./declared.ts";
import type { SchemaResult, StandardSchema } from "../standard_schema.ts";
import { issuesText } from "./validation_message.ts";

/** Stands for a schema in the JSON copy of a definition. */
export const SCHEMA_MARK = "[schema]";

const OF_LIST = ". This handler collects, so its schema must describe the list, as z.array(item) " +
  "does. Change it, and retry the job";

/** Tells whether `value` is a Standard Schema. Those of some libraries are functions. */
export function isSchema(value: unknown): value is StandardSchema {
  const standard = (value as Partial<StandardSchema> | null | undefined)?.["~standard"];
  return standard?.version === 1 && typeof standard.validate === "function";
}

/**
 * The definition's `run`, which gets its schema's output if it has one. It stays synchronous unless the schema is not.
 * An error that the schema itself throws, such as a failed look-up, is the attempt's error and may be retried.
 */
export function checkedRun<Context, Rest extends readonly unknown[]>(
  definition: {
    readonly schema?: StandardSchema | undefined;
    run(ctx: Context, payload: never, ...rest: Rest): unknown;
  },
): (ctx: Context, payload: unknown, ...rest: Rest) => unknown {
  const { schema: given } = definition;
  // Some libraries' schemas are functions, so a method is told from them by the standard's property.
  const schema = typeof given === "function" && !("~standard" in given) ? undefined : given;
  return (ctx, payload, ...rest) => {
    if (schema === undefined) return definition.run(ctx, payload as never, ...rest);
    return andThen(validate(schema, payload), (result) => {
      if (!result.issues) return definition.run(ctx, result.value as never, ...rest);
      const isOfList = declaredRule(definition) && result.issues.some(({ path }) => !path?.length);
      throw invalid(`invalid payload: ${issuesText(result.issues)}${isOfList ? OF_LIST : ""}`);
    });
  };
}

/** A job without a payload has `null`, where a schema with a default or an optional one expects `undefined`. */
function validate(schema: StandardSchema, payload: unknown): Eventually<SchemaResult> {
  return andThen(schema["~standard"].validate(payload), (result) => {
    if (!result.issues || payload !== null) return result;
    return andThen(
      schema["~standard"].validate(undefined),
      (other) => other.issues ? result : other,
    );
  });
}

type Eventually<Value> = Value | PromiseLike<Value>;

function andThen<Next>(
  result: Eventually<SchemaResult>,
  next: (result: SchemaResult) => Eventually<Next>,
): Eventually<Next> {
  return "then" in result ? result.then(next) : next(result);
}

/** Fails the job without another attempt. */
class InvalidPayloadError extends Error {
  override readonly name = "InvalidPayloadError";
  readonly retryable = false;
}

/** An {@link InvalidPayloadError}. */
export function invalid(message: string): InvalidPayloadError {
  return new InvalidPayloadError(message);
}
