/**
 * Annotations: stored fields that a job can run without, such as who submitted it.
 *
 * Intuition: a node refuses a job with a field that it doesn't know (fields.ts), which is right for an expiry, but must
 * not happen to every job during a rolling upgrade. So annotations are an object of their own, which other versions
 * skip. Version 0.1.0 accepts no further key, but JSON keeps only the last value of a repeated one: the object comes
 * first, under the key that follows it, as in `{"s":{"d":"ann"},"s":6}`.
 *
 * Invariant: job.C3. `JSON.parse` gives the same for a text with annotations and without.
 * @module
 */
import { Fields, parseJson } from "./fields.ts";

/** The length of `{"s":`. */
const OPENING_CHARS = 5;
const NONE = new Fields({}, { what: "annotations" });

/**
 * Adds the defined ones of `annotations` to the JSON text of an object (job.C3). Its first key has one letter, and a
 * value that is no object.
 */
export function annotate(text: string, annotations: Readonly<Record<string, unknown>>): string {
  for (const key in annotations) {
    if (annotations[key] === undefined) continue;
    return `${text.slice(0, OPENING_CHARS)}${JSON.stringify(annotations)},${text.slice(1)}`;
  }
  return text;
}

/** Reads a stored object and its annotations; `known` must have `_`. Throws a `corrupt` fault. */
export function parseAnnotated(
  text: string,
  form: { readonly what: string; readonly known: ReadonlySet<string> },
): { readonly fields: Fields; readonly annotations: Fields } {
  const { what } = form;
  if (text[OPENING_CHARS] !== "{") {
    return { fields: new Fields(parseJson(text, what), form), annotations: NONE };
  }
  const fields = new Fields(parseJson(`{"_":${text.slice(OPENING_CHARS)}`, what), form);
  return { fields, annotations: new Fields(fields.raw("_"), { what: `${what} annotations` }) };
}
