/**
 * DeclaredPermissions: the permissions that a handler's file declares, parsed from its text before any of it runs.
 *
 * Intuition: packages read the environment or the machine's name while they load, so a file's top level needs the
 * declared permissions; but the declaration can only be read once the top level has run. Nearly all are literals in the
 * file, and those are found here. An author could declare anything, so a misleading text gains nothing.
 *
 * Not here: computed declarations, which are found when the file runs; it is then run again (host/describer.ts).
 * @module
 */
import type { HandlerPermissions } from "../../handler/define.ts";
import { PERMISSION_KINDS } from "../../handler/description.ts";

/** Quoted text, which may look like a comment, and comments, which may look like anything. */
const QUOTED_OR_COMMENT =
  /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`|\/\/[^\n]*|\/\*[^]*?\*\//g;
const DECLARATION = /\bpermissions["']?\s*:\s*\{([^{}]*)\}/g;
const GRANT = /^\s*["']?(\w+)["']?\s*:\s*(true|false|\[([^\]]*)\])\s*$/;
const ENTRY = /^\s*(["'`])([^"'`\\$]+)\1\s*$/;

/** The permissions declared in `text`; none where they are not literals. */
export function declaredPermissions(text: string): HandlerPermissions {
  const code = text.replace(QUOTED_OR_COMMENT, (part) => part.startsWith("/") ? " " : part);
  for (const [, inside = ""] of code.matchAll(DECLARATION)) {
    const grants = split(inside).map(grantOf);
    if (grants.every((grant) => grant !== undefined)) return Object.fromEntries(grants);
  }
  return {};
}

/** One kind and its grant; undefined when it is computed or unknown. */
function grantOf(text: string): readonly [string, boolean | string[]] | undefined {
  const [, kind = "", grant, list] = GRANT.exec(text) ?? [];
  if (!PERMISSION_KINDS.some((known) => known === kind)) return undefined;
  if (list === undefined) return [kind, grant === "true"];
  const entries = split(list).map((entry) => ENTRY.exec(entry)?.[2]);
  return entries.every((entry) => entry !== undefined) ? [kind, entries] : undefined;
}

/** The parts between commas outside of brackets and quotes; the last may be empty. */
function split(text: string): string[] {
  const parts = text.match(/(?:\[[^\]]*\]|"[^"]*"|'[^']*'|`[^`]*`|[^,])+/g) ?? [];
  return parts.filter((part) => part.trim() !== "");
}
