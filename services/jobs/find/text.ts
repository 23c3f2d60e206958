/**
 * Text: finds jobs by a part of their id, payload, error, name or tags.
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

/** What Orrery adds to the id of a schedule or a parent: a time, or an item's number. */
const ADDED_TO_ID = /(@\d{4}-|@trigger-|\/~).*/;
/** A field with a number, as in `"customer":17`. */
const ENDS_WITH_NUMBER = /"\s*:\s*-?\d+(\.\d+)?$/;

/** A test of whether a job has the text, in any case. A payload is compared as JSON, and without its escapes. */
export function textTest(search: string): (id: string, job: JobState) => boolean {
  const wanted = search.toLowerCase();
  const end = ENDS_WITH_NUMBER.test(search) ? String.raw`(?!\d|\.0*[1-9]|[.0]*e[+-]?\d)` : "";
  // It may be copied from a payload that is shown with indentation.
  const inText = new RegExp(wanted.split(/" ?: ?/).map(RegExp.escape).join('" ?: ?') + end);
  // Only whole words of an id: generated ones contain any short text by chance.
  const inId = new RegExp(`(?<![a-z0-9])${RegExp.escape(wanted)}(?![a-z0-9])`);
  const meansWholeId = /[@~]/.test(search);
  const has = (text: string) => inText.test(text.toLowerCase());
  return (id, { spec, error }) =>
    inId.test((meansWholeId ? id : id.replace(ADDED_TO_ID, "")).toLowerCase()) ||
    [spec.payload, spec.name, ...spec.tags, ...textsOf(error)].some(has) ||
    has(unescaped(spec.payload));
}

function unescaped(json: string): string {
  return json.replace(/\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g, (escape) => JSON.parse(`"${escape}"`));
}

function textsOf(error: ErrorReport | null | undefined): string[] {
  if (!error) return [];
  const { name, message, code = "", cause, errors = [] } = error;
  return [`${name}: ${message}`, String(code), ...[cause, ...errors].flatMap(textsOf)];
}
