/**
 * ApiTypes: the shapes of the API as TypeScript, for the client, which knows no schemas.
 * @module
 */
import type { z } from "../../deps.ts";
import { channelResponseSchema, channelSchema } from "../alerts/channel_request.ts";
import { ruleResponseSchema } from "../alerts/rule_view.ts";
import { ruleSchema } from "../alerts/settings_routes.ts";
import { failuresResponseSchema } from "../jobs/failure_routes.ts";
import { historyResponseSchema } from "../history/history_view.ts";
import { jobRequestSchema } from "../jobs/job_request.ts";
import { jobUpdateSchema } from "../jobs/job_update_request.ts";
import { countsResponseSchema, logResponseSchema } from "../jobs/job_responses.ts";
import { jobEventSchema, jobResponseSchema } from "../jobs/job_view.ts";
import { type JsonSchema, jsonSchemaOf, nameOf } from "./json_schema.ts";

const HEADER = `/**
 * ApiTypes: the shapes of the API. \`deno task docs\` writes them from its schemas.
 * @module
 */
`;

/** The text of `sdk/typescript/client/api_types.ts`. */
export function apiTypesText(): string {
  return typesText({
    output: [
      jobResponseSchema,
      jobEventSchema,
      countsResponseSchema,
      logResponseSchema,
      historyResponseSchema,
    ],
    input: [jobRequestSchema, jobUpdateSchema],
  });
}

/** The text of `sdk/typescript/client/inbox_types.ts`. */
export function inboxTypesText(): string {
  return typesText({
    output: [failuresResponseSchema, ruleResponseSchema, channelResponseSchema],
    input: [ruleSchema, channelSchema],
  });
}

function typesText(schemas: Readonly<Record<"input" | "output", readonly z.ZodType[]>>): string {
  const types = new Map<string, string>();
  for (const io of ["output", "input"] as const) {
    for (const schema of schemas[io]) {
      for (const [name, one] of Object.entries(jsonSchemaOf(schema, io).named)) {
        types.set(name, declared(name, one));
      }
    }
  }
  return HEADER + [...types.values()].join("");
}

function declared(name: string, schema: JsonSchema): string {
  const about = comment(schema.description ?? `\`${name}\` of the OpenAPI document.`);
  return schema.properties === undefined
    ? `\n${about}export type ${name} = ${typeText(schema)};\n`
    : `\n${about}export interface ${name} ${typeText(schema)}\n`;
}

function comment(text: string): string {
  return `/** ${text.replaceAll("*/", "* /")} */\n`;
}

function typeText(schema: JsonSchema): string {
  const { type, anyOf, items = {}, properties, additionalProperties, not } = schema;
  const name = nameOf(schema);
  if (name !== undefined) return name;
  if (anyOf !== undefined) return anyOf.map(typeText).join(" | ");
  const values = schema.enum ?? (schema.const === undefined ? undefined : [schema.const]);
  if (values !== undefined) return values.map((value) => JSON.stringify(value)).join(" | ");
  if (typeof type === "object") return type.map((one) => typeText({ type: one })).join(" | ");
  if (type === "integer") return "number";
  if (type === "array") {
    const item = typeText(items);
    return /^\w+$/.test(item) ? `readonly ${item}[]` : `readonly (${item})[]`;
  }
  if (type !== "object") return not === undefined ? type ?? "unknown" : "never";
  if (properties !== undefined) return `{\n${membersText(schema)}}`;
  const { propertyNames = { type: "string" } } = schema;
  const member = typeText(typeof additionalProperties === "object" ? additionalProperties : {});
  return `Readonly<Record<${typeText(propertyNames)}, ${member}>>`;
}

function membersText({ properties = {}, required = [] }: JsonSchema): string {
  const members = Object.entries(properties).map(([name, schema]) => {
    const about = schema.description === undefined ? "" : comment(schema.description);
    const sign = required.includes(name) ? "" : "?";
    return `${about}readonly ${name}${sign}: ${typeText(schema)};\n`;
  });
  return members.join("").replaceAll(/^(?=.)/gm, "  ");
}
