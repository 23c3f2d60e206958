/**
 * ErrorText: a job's error for people: in a line, or with all that is known of it.
 * @module
 */
import type { ItemProblem } from "../sdk/typescript/client/bulk.ts";
import { errorText } from "../sdk/typescript/client/failures.ts";
import type { ErrorReport } from "../sdk/typescript/client/shapes.ts";

/** The first line of each message; empty where there is no error. */
export function errorLine(error: unknown): string {
  return isReport(error) ? errorText(brief(error)) : "";
}

/** The stack, or else the message, what is known beside it, and the same of what led to it. */
export function errorBlock(error: unknown): string {
  if (!isReport(error)) return "";
  const { name, message, stack, code, details, cause, errors = [] } = error;
  const said = `${name}: ${message}`;
  const facts = Object.entries({ ...(code !== undefined && { code }), ...details });
  return [
    stack === undefined || stack.includes(message) ? stack ?? said : `${said}\n${stack}`,
    ...facts.map(([fact, value]) => `    ${fact}: ${value}`),
    ...errors.map((one) => `One of them: ${errorBlock(one)}`),
    ...(cause === undefined ? [] : [`Caused by: ${errorBlock(cause)}`]),
  ].join("\n");
}

function brief({ name, message, cause }: ErrorReport): ErrorReport {
  const [first = ""] = message.split("\n", 1);
  return { name, message: first, ...(cause !== undefined && { cause: brief(cause) }) };
}

/** Who may write but not read is told less. */
function isReport(error: unknown): error is ErrorReport {
  return typeof error === "object" && error !== null && "message" in error;
}

/** Why one of many things was refused, in a line. */
export function problemText({ status, title, detail, errors }: ItemProblem): string {
  // The detail repeats the first field.
  const fields = (errors ?? []).map(({ path, message }) => `${path || "job"}: ${message}`);
  return `${status} ${title}: ${fields.length === 0 ? detail : fields.join("; ")}`;
}
