/**
 * ValidationMessage: makes the message of a zod error readable.
 *
 * zod's message is its list of issues as indented JSON. Its first line, by which failures are grouped, is the same for
 * every such error.
 * @module
 */
import { JSON } from "./primordials.ts";

interface Issue {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

const ISSUES_START = "[\n  {\n";
/** Longer messages are left as they are: reading one must be cheap (executor.E4). */
const MESSAGE_CHARS_MAX = 1024 * 1024;
const ISSUES_SHOWN_MAX = 10;

/** `email: Invalid email address; items[0].count: Too small`, also behind other words. Any other message stays. */
export function readableMessage(message: string): string {
  const start = message.length > MESSAGE_CHARS_MAX ? -1 : message.indexOf(ISSUES_START);
  const issues = start < 0 ? undefined : issuesOf(message.slice(start));
  if (issues === undefined) return message;
  const texts = issues.slice(0, ISSUES_SHOWN_MAX).map(issueText);
  if (issues.length > texts.length) texts.push(`and ${issues.length - texts.length} more`);
  return message.slice(0, start) + texts.join("; ");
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

function issueText({ path, message }: Issue): string {
  const steps = path.map((step) => typeof step === "string" ? `.${step}` : `[${Number(step)}]`);
  return steps.length === 0 ? message : `${steps.join("").replace(/^\./, "")}: ${message}`;
}
