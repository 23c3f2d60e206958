/**
 * FieldVersions: the first version of the nodes that know a field, to explain why an older node refuses it.
 * @module
 */
import type * as api from "./api_types.ts";
import { RefusedError } from "./failures.ts";

/** The fields of a schedule's job, apart from those that are only refused. */
type TemplateField = keyof {
  [
    Name in keyof api.JobTemplateRequest as api.JobTemplateRequest[Name] extends undefined ? never
      : Name
  ]: unknown;
};

/** The options that a handler or its schedule declares. Every node knows `queue`. */
type DeclaredOption = Exclude<TemplateField, "name" | "payload" | "queue" | "traceContext">;

/** The compiler asks for each new option of jobs here. */
const WORKER_FIELDS = {
  fallback: "0.6.0",
  priority: "0.6.0",
  retry: "0.6.0",
  timeout: "0.6.0",
  expires: "0.6.0",
  sla: "0.6.0",
  delivery: "0.6.0",
  tags: "0.6.0",
  retention: "0.6.0",
  concurrencyKey: "0.6.0",
  metadata: "0.6.0",
  maxPostponements: "0.8.0",
  collect: "0.9.0",
  "collect.requireKey": "0.10.0",
  "sla.cancelAfter": "0.10.0",
} satisfies Record<
  DeclaredOption | "collect.requireKey" | "sla.cancelAfter" | "fallback",
  string
>;
/** Apart from those, so that a page which only has the client doesn't download them. */
const CALL_FIELDS = { ids: "0.9.0", asOf: "0.9.0", signal: "0.10.0" };

/** The places of these fields: in a count's query or a submission, or in a worker, one of its handlers or that handler's schedule. */
const FIELD_PATH = /^(?:worker\.(?:handlers\[\d+\]\.(?:schedule(?:\[\d+\])?\.)?)?)?([\w.]+)$/;
/** For nodes that give no code. They refuse a repeated parameter before they look at the name. */
const UNKNOWN = /^(unknown field|must be given once)/;

/** The refusal of a worker's declaration, which names the version that is needed if the node is too old. */
export function withUpgradeAdvice(error: RefusedError): RefusedError {
  return advised(error, WORKER_FIELDS);
}

/** The same for a count, or the submission of a signal. */
export function callWithUpgradeAdvice(error: RefusedError): RefusedError {
  return advised(error, CALL_FIELDS);
}

function advised(error: RefusedError, versions: Readonly<Record<string, string>>): RefusedError {
  const fields = (error.problem.errors ?? []).filter(({ code, message }) =>
    code ? code === "unknown-field" : UNKNOWN.test(message)
  )
    .map(({ path }) => FIELD_PATH.exec(path)?.[1] ?? "")
    .filter((field) => Object.hasOwn(versions, field));
  const version = fields.map((field) => versions[field]!)
    .sort((one, other) => one.localeCompare(other, "en", { numeric: true })).at(-1);
  if (version === undefined) return error;
  const names = [...new Set(fields)].join(", ");
  const detail = `this node doesn't know ${names}: upgrade all nodes to ${version} or later`;
  return new RefusedError({ ...error.problem, detail });
}
