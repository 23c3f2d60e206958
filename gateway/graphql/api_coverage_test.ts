/**
 * A GraphQL field takes all that its route declares, and sends nothing else. Each field makes its request with all of its
 * arguments, and that is compared with OpenAPI.
 * @module
 */
import assert from "node:assert/strict";
import { declared, type OpenApi, sent } from "../testing/api_fields.ts";
import { setup } from "../testing/setup.ts";
import { type InputValueDefinitionNode, Kind, parse, type TypeNode } from "./deps.ts";
import {
  type Args,
  MUTATIONS,
  NESTED,
  QUERIES,
  type RestFields,
  streamPath,
} from "./rest_fields.ts";
import { TYPE_DEFS } from "./type_defs.ts";

/** What a field doesn't send although its route declares it, by the reason. */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  "createSchedule does that": ["Mutation.submitJob: POST /job schedule"],
  "the resolver applies these to the stream": ["queue", "name", "state"]
    .map((name) => `Subscription.jobEvents: GET /events ${name}`),
};

/** The job of a schedule has the type of any job, and the routes refuse the fields that don't suit it. */
const OF_SCHEDULED_JOB = /^Mutation\.(create|put)Schedule: \S+ \S+ job /;

/** The one field of a value of the type `JSON`, which may have any. */
const ANY = "*";
const PARENT = { id: "a", scheduleId: "a", flowId: "a" };
const { definitions } = parse(TYPE_DEFS);

const FIELDS: Readonly<Record<string, RestFields>> = {
  Query: QUERIES,
  Mutation: MUTATIONS,
  Subscription: Object.fromEntries((["jobEvents", "job"] as const).map((name) => [
    name,
    { request: (args: Args) => ({ method: "GET" as const, path: streamPath(name, args) }) },
  ])),
  ...NESTED,
};

function valuesOf(inputs: readonly InputValueDefinitionNode[] = []): Args {
  return Object.fromEntries(inputs.map(({ name, type }) => [name.value, valueOf(type)]));
}

function valueOf(type: TypeNode): unknown {
  if (type.kind !== Kind.NAMED_TYPE) return valueOf(type.type);
  if (type.name.value === "JSON") return { [ANY]: true };
  const input = definitions.filter((one) => one.kind === Kind.INPUT_OBJECT_TYPE_DEFINITION)
    .find(({ name }) => name.value === type.name.value);
  return input === undefined ? "a" : valuesOf(input.fields);
}

/** The operation of each field that asks, and the parts of its request with all arguments. */
function* requests(api: OpenApi) {
  for (const type of definitions.filter((one) => one.kind === Kind.OBJECT_TYPE_DEFINITION)) {
    for (const field of type.fields ?? []) {
      const request = FIELDS[type.name.value]?.[field.name.value]
        ?.request(valuesOf(field.arguments), PARENT);
      // A list of jobs is declared as one job is, and has its type.
      if (!request || field.name.value === "submitJobs") continue;
      const [operation = "", ...parts] = sent(
        { ...request, body: JSON.stringify(request.body) },
        api,
      );
      yield { name: `${type.name.value}.${field.name.value}`, operation, parts };
    }
  }
}

function isWithin(part: string, whole: string): boolean {
  return `${part} `.startsWith(`${whole} `);
}

Deno.test("GraphQL's fields have every parameter and field of their routes, and no others", async () => {
  const api = (await setup().ask("GET /openapi.json?exact=true")).json as unknown as OpenApi;
  const all = new Set(declared(api));
  const lacking: string[] = [];
  const unknown: string[] = [];
  for (const { name, operation, parts } of requests(api)) {
    assert.ok(all.has(operation), `${name}: ${operation}`);
    const open = parts.filter((part) => part.endsWith(ANY)).map((part) => part.slice(0, -2));
    for (const part of all) {
      if (!part.startsWith(`${operation} `) || parts.includes(part)) continue;
      if (!open.some((whole) => isWithin(part, whole))) lacking.push(`${name}: ${part}`);
    }
    const others = parts.filter((part) => !part.endsWith(ANY) && !all.has(part));
    unknown.push(...others.map((part) => `${name}: ${part}`));
  }
  const exempt = Object.values(LEFT_OUT).flat();
  assert.deepEqual({
    missing: lacking.filter((part) => !exempt.some((one) => isWithin(part, one))),
    unknown: unknown.filter((part) => !OF_SCHEDULED_JOB.test(part)),
    needless: exempt.filter((one) => !lacking.includes(one)),
  }, { missing: [], unknown: [], needless: [] });
});
