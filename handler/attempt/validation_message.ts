/**
 * ValidationMessage: lists the issues of a validation in one line, and makes the message of a zod error readable.
 *
 * zod's message is its list of issues as indented JSON. Its first line, by which failures are grouped, is the same for
 * every such error.
 * @module
 */
import type { SchemaIssue as Issue } from "../standard_schema.ts";
import { JSON } from "./primordials.ts";

const ISSUES_START = "[\n  {\n";
/** Longer messages are left as they are: reading one must be cheap (executor.E4). */
const MESSAGE_CHARS_MAX = 1024 * 1024;
const ISSUES_SHOWN_MAX = 10;

/** `email: Invalid email address; items[0].count: Too small`, also behind other words. Any other message stays. */
export function readableMessage(message: string): string {
  const start = message.length > MESSAGE_CHARS_MAX ? -1 : message.indexOf(ISSUES_START);
  const issues = start < 0 ? undefined : issuesOf(message.slice(start));
  return issues === undefined ? message : message.slice(0, start) + issuesText(issues);
}

/** The first issues, each with the path of its field. */
export function issuesText(issues: readonly Issue[]): string {
  const texts = issues.slice(0, ISSUES_SHOWN_MAX).map(issueText);
  if (issues.length > texts.length) texts.push(`and ${issues.length - texts.length} more`);
  return texts.join("; ");
}

function issuesOf(json: string): readonly Issue[] | undefined {
  try {
    const issues: Issue[] = JSON.parse(json);
    const isIssue = ({ path, message }: Issue) =>
      Array.isArray(path) && typeof message === "string";
    return issues.every(isIssue) ? issues : undefined;
  } catch {
    return undefined;
  }
}

function issueText({ path = [], message }: Issue): string {
  const steps = path
    .map((step) => typeof step === "object" && step !== null ? step.key : step)
    .map((key) => typeof key === "string" ? `.${key}` : `[${String(key)}]`);
  return steps.length === 0 ? message : `${steps.join("").replace(/^\./, "")}: ${message}`;
}
