/**
 * LargeVariables: coerces a large variable with pauses, because the executor would do it in one go.
 *
 * The executor then gets it as the scalar `JSON`, which it takes as it is. Of an invalid one, the first problem is told.
 * @module
 */
import { shorten } from "../../runtime/cut.ts";
import type { Pacer } from "../../runtime/pacer.ts";
import { ECHO_CHARS_MAX } from "../limits.ts";
import {
  coerceInputValue,
  getNullableType,
  getOperationAST,
  GraphQLError,
  type GraphQLInputType,
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
  type Plugin,
  typeFromAST,
  validateInputValue,
  visit,
} from "./deps.ts";

/** A value of so many values is coerced at once, in about a millisecond. */
const SMALL_VALUES_MAX = 500;
const AS_JSON = { kind: Kind.NAMED_TYPE, name: { kind: Kind.NAME, value: "JSON" } } as const;

interface Place {
  /** Such as `$jobs[7].tags`. */
  readonly path: string;
  readonly type: GraphQLInputType;
  readonly pacer: Pacer;
}

export const LARGE_VARIABLES: Plugin<{ readonly pacer: Pacer }> = {
  async onExecute({ args, executeFn, setExecuteFn }) {
    const { schema, operationName, contextValue: { pacer } } = args;
    const variableValues = { ...args.variableValues };
    const definitions = getOperationAST(args.document, operationName)?.variableDefinitions ?? [];
    const large = definitions.filter(({ variable }) =>
      isLarge(variableValues[variable.name.value])
    );
    if (large.length === 0) return;
    for (const { variable: { name: { value: name } }, type } of large) {
      const place = {
        path: `$${name}`,
        type: typeFromAST(schema, type) as GraphQLInputType,
        pacer,
      };
      variableValues[name] = await coerced(variableValues[name], place);
    }
    const document = visit(args.document, {
      VariableDefinition: (one) => large.includes(one) ? { ...one, type: AS_JSON } : undefined,
    });
    setExecuteFn((given) => executeFn({ ...given, document, variableValues }));
  },
};

/** As `coerceInputValue`, for a large value; rejects if it is invalid. */
async function coerced(value: unknown, place: Place): Promise<unknown> {
  const { path, pacer } = place;
  const type = getNullableType(place.type);
  await pacer.pause();
  if (isListType(type)) {
    const inner = { type: type.ofType, pacer };
    const items: unknown[] = [];
    for (const item of Array.isArray(value) ? value : [value]) {
      items.push(await coercedAny(item, { ...inner, path: `${path}[${items.length}]` }));
      await pacer.pause();
    }
    return items;
  }
  if (!isInputObjectType(type) || type.isOneOf || Array.isArray(value)) return atOnce(value, place);
  const given = value as Readonly<Record<string, unknown>>;
  const fields = type.getFields();
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(fields, name));
  if (unknown !== undefined) {
    throw refusal(path, `${type.name} has no field "${shorten(unknown, ECHO_CHARS_MAX)}".`);
  }
  const object: Record<string, unknown> = Object.create(null);
  for (const { name, type, default: preset } of Object.values(fields)) {
    if (given[name] === undefined && preset !== undefined) return atOnce(value, place);
    if (given[name] === undefined && !isNonNullType(type)) continue;
    object[name] = await coercedAny(given[name], { path: `${path}.${name}`, type, pacer });
  }
  return object;
}

function coercedAny(value: unknown, place: Place): unknown {
  return isLarge(value) ? coerced(value, place) : atOnce(value, place);
}

function atOnce(value: unknown, { path, type }: Place): unknown {
  const made = coerceInputValue(value, type);
  if (made !== undefined) return made;
  validateInputValue(value, type, ({ message }, within) => {
    const steps = within.map((step) => typeof step === "number" ? `[${step}]` : `.${step}`);
    throw refusal(path + steps.join(""), message);
  });
  throw refusal(path, `Expected a value of type "${type}".`);
}

function refusal(path: string, why: string): GraphQLError {
  const extensions = { http: { status: 400 } };
  return new GraphQLError(`Variable "${path}" has an invalid value: ${why}`, { extensions });
}

function isLarge(value: unknown): boolean {
  let left = SMALL_VALUES_MAX;
  const exceeds = (part: unknown): boolean => {
    if (--left < 0) return true;
    if (typeof part !== "object" || part === null) return false;
    if (Array.isArray(part)) return part.some(exceeds);
    return Object.keys(part).some((key) => exceeds((part as Record<string, unknown>)[key]));
  };
  return exceeds(value);
}
