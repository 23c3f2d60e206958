/**
 * ErrorNumbers: BigInts, `NaN` and the infinities among an error's details.
 *
 * Intuition: nodes parse and write errors as plain JSON. So such a field is stored as text, and a further one lists
 * its name.
 * @module
 */
import { Object } from "./primordials.ts";

type Fields = Record<string, unknown>;

const NOT_FINITE = ["NaN", "Infinity", "-Infinity"];

/** The list comes first, so that it stays if the fields are cut. */
export function withNumbersAsText(fields: Fields): Fields {
  const names = Object.keys(fields).filter((name) => needsText(fields[name]));
  if (names.length === 0) return fields;
  const texts = Object.fromEntries(names.map((name) => [name, `${fields[name]}`]));
  return { numberFields: names.join(" "), ...fields, ...texts };
}

/** The reverse of {@link withNumbersAsText}. */
export function withNumbers({ numberFields, ...fields }: Fields = {}): Fields {
  if (typeof numberFields !== "string") return fields;
  for (const name of numberFields.split(" ")) {
    const text = fields[name];
    if (typeof text !== "string") continue;
    if (/^-?\d+$/.test(text)) fields[name] = BigInt(text);
    else if (NOT_FINITE.includes(text)) fields[name] = Number(text);
  }
  return fields;
}

function needsText(value: unknown): boolean {
  return typeof value === "bigint" || typeof value === "number" && !Number.isFinite(value);
}
