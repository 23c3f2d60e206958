/**
 * Text: finds jobs by a part of their payload, error, name or tags.
 *
 * Intuition: the store compares stored texts, in which some characters are escaped. It is given a part of the search
 * that never is, and what it returns is compared exactly here.
 * @module
 */
import type { ErrorReport } from "../../../actors/job/attempt/error.ts";
import type { JobState } from "../../../actors/job/state.ts";

/** `FindQuery.text` for a search: its longest part that is stored as it reads; undefined: there is none. */
export function storedPartOf(search: string): string | undefined {
  const parts = search.match(/[\w.@-]+(?: [\w.@-]+)*/g) ?? [];
  return parts.toSorted((one, other) => other.length - one.length)[0]?.toLowerCase();
}

/** Tells whether `job` has the text, in any case. A payload is compared as JSON, and without its escapes. */
export function hasText({ spec, error }: JobState, search: string): boolean {
  const wanted = search.toLowerCase();
  const has = (text: string) => text.toLowerCase().includes(wanted);
  return [spec.payload, spec.name, ...spec.tags, ...textsOf(error)].some(has) ||
    has(
      spec.payload.replace(
        /\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g,
        (escape) => JSON.parse(`"${escape}"`),
      ),
    ) ||
    // As copied from a payload that is shown with indentation.
    spec.payload.toLowerCase().includes(wanted.replaceAll('": ', '":'));
}

function textsOf(error: ErrorReport | null | undefined): string[] {
  if (!error) return [];
  const { name, message, code = "", cause, errors = [] } = error;
  return [`${name}: ${message}`, String(code), ...[cause, ...errors].flatMap(textsOf)];
}
