/**
 * RailsYaml: YAML as Rails applications write it: with Ruby code (ERB) in it, and Ruby's symbols as keys.
 * @module
 */
import type { Document } from "../../../sdk/typescript/client.ts";
import { FileError } from "../../../services/import/file_error.ts";
import { readYaml } from "../../../services/import/yaml.ts";
import { Unsupported } from "../entry.ts";

const ERB = "contains Ruby code: import the output of `erb FILE`";

/** The documents of `text`. Rejects with a {@link FileError}, also if Ruby code writes whole lines. */
export async function readRailsYaml(text: string): Promise<readonly unknown[]> {
  if (/^[ \t]*<%/m.test(text)) throw new FileError(ERB);
  // What Ruby would print is unknown, and its code need not be YAML.
  return await readYaml(text.replace(/<%.{0,1000}?%>/g, "<%%>"));
}

/** Throws {@link Unsupported} if Ruby code writes a part of `value`. */
export function refuseRubyCode(value: unknown): void {
  if (JSON.stringify(value).includes("<%%>")) throw new Unsupported(ERB);
}

/** A mapping, whose keys may be written as Ruby's symbols; anything else is empty. */
export function settingsOf(value: unknown): Document {
  const pairs = typeof value === "object" && value !== null ? Object.entries(value) : [];
  return Object.fromEntries(pairs.map(([key, value]) => [key.replace(/^:/, ""), value]));
}
