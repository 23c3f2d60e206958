/**
 * JobFields: the fields of a job's request as the command line needs them: its options, and the columns of tables.
 * @module
 */
import { jobRequestSchema } from "../jobs/job_request.ts";
import { type JsonSchema, jsonSchemaOf, nameOf, resolved, typesOf } from "./json_schema.ts";

const HEADER = `/**
 * JobFields: what a job may be asked for. \`deno task docs\` writes it from the API's schema.
 * @module
 */
`;
/** Fields whose options have other names. */
const OPTION_NAMES: Readonly<Record<string, string>> = {
  tags: "tag",
  "retry.attempts": "attempts",
  "retry.backoff": "backoff",
  "retry.base": "retry-base",
  "retry.factor": "retry-factor",
  "retry.max": "retry-max",
  "retry.jitter": "retry-jitter",
  "retry.on": "retry-on",
  "retry.notOn": "retry-not-on",
  "retry.exhausted": "retry-exhausted",
  "retention.completed": "keep-completed",
  "retention.failed": "keep-failed",
  "collect.key": "collect-key",
  "collect.wait": "collect-wait",
  "collect.size": "collect-size",
};
/** Operands, not options. */
const OPERANDS: readonly string[] = ["name", "payload"];
/** Columns with these names are about the payload. */
const NO_COLUMNS: readonly string[] = [
  "payload",
  "metadata",
  "traceContext",
  "collect",
  "keepPlace",
  "keyInherited",
  "parentKey",
];
/** A table gives it within `retry`, and the command line has a flag for it. */
const INHERIT = "retry.inherit";

interface Field {
  readonly path: string;
  readonly form: "text" | "number" | "time" | "list" | "json";
  readonly schema: JsonSchema;
}

/** The text of `services/import/job_fields.ts`. */
export function jobFieldsText(): string {
  const { root, named } = jsonSchemaOf(jobRequestSchema, "input");
  const fieldsOf = ({ properties = {} }: JsonSchema, prefix: string): readonly Field[] =>
    Object.entries(properties).flatMap(([name, one]) => {
      const schema = resolved(one, named);
      const path = `${prefix}${name}`;
      const [type, ...others] = typesOf(schema);
      const isTime = nameOf(one) === "Instant" || name === "expires";
      const form = isTime
        ? "time"
        : others.length > 0 || type === "string"
        ? "text"
        : type === "integer" || type === "number"
        ? "number"
        : type === "array"
        ? "list"
        : "json";
      const isLeaf = form !== "json" || prefix !== "" || name === "schedule";
      const field = { path, form, schema: { ...schema, ...one } } as const;
      const object = schema.anyOf?.find(({ type }) => type === "object") ?? schema;
      return [field, ...isLeaf ? [] : fieldsOf(object, `${path}.`)];
    });
  const fields = fieldsOf(root, "").filter(({ path }) =>
    !NO_COLUMNS.includes(path) && path !== INHERIT
  );
  const columns = fields.map(({ path, form }) => `  "${path}": "${form}",\n`);
  const options = fields.filter(isOption).map(optionText);
  return `${HEADER}
/** Every field, those within fields too, and how it is written in a table. */
export const JOB_FIELDS = {
${columns.join("")}} as const;

/** The options that are fields. */
export const JOB_FIELD_OPTIONS = {
${options.join("")}} as const;
`;
}

function isOption({ path, form }: Field): boolean {
  const [outer, inner] = path.split(".");
  if (OPTION_NAMES[path] !== undefined) return true;
  return form !== "json" && !OPERANDS.includes(path) && (inner === undefined || outer === "sla");
}

function optionText({ path, form, schema }: Field): string {
  const name = OPTION_NAMES[path] ??
    path.split(".").at(-1)!.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  const { description = name, minimum, maximum } = schema;
  const [first = "", ...others] = description.split(/\.( |$)/)[0]!;
  const takes = schema.enum?.join("|") ??
    (form === "number"
      ? `${minimum}-${maximum}`
      : form === "time"
      ? "TIME"
      : typesOf(schema).length > 1
      ? "10m"
      : name.split("-").at(-1)!.replace(/^on$/, "error").toUpperCase());
  const members = {
    type: "string",
    ...(form === "list" && { multiple: true }),
    takes,
    what: first.toLowerCase() + others.join("") + (form === "list" ? "; may be repeated" : ""),
    field: path,
    form,
  };
  const text = Object.entries(members)
    .map(([key, value]) => `    ${key}: ${JSON.stringify(value)},\n`);
  return `  "${name}": {\n${text.join("")}  },\n`;
}
