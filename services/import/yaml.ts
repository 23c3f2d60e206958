/**
 * Yaml: YAML as JSON's values.
 *
 * Intuition: readers of YAML disagree on some plain words: `NO` is false for one and Norway for another, `01067` is 567,
 * 1067 or a postal code. Such a word is refused with its line: quotes say what it is.
 *
 * Source: YAML 1.2.2, 10.3 (core schema); YAML 1.1, "Boolean Language-Independent Type".
 * @module
 */
import { LINE_END, trimmed } from "../../runtime/files/text.ts";
import { writtenNumber } from "../../runtime/json/numbers.ts";
import { yamlParser } from "./deps.ts";
import { FileError, orFileError } from "./file_error.ts";

/** Booleans of YAML 1.1, texts since. */
const ONCE_BOOLEAN = /^(yes|no|on|off)$/i;
const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** The documents of `text`, without empty ones. Rejects with a {@link FileError}. */
export async function readYaml(text: string): Promise<readonly unknown[]> {
  const { LineCounter, parseAllDocuments, visit } = await yamlParser();
  const lineCounter = new LineCounter();
  const documents = parseAllDocuments(text.replace(/\r\n?/g, "\n"), {
    lineCounter,
    merge: true,
    resolveKnownTags: false,
  });
  if (!Array.isArray(documents)) return [];
  return documents.map((document) => {
    const [problem] = [...document.errors, ...document.warnings];
    if (problem !== undefined) {
      throw new FileError(`is not YAML: ${problem.message}${spaceHint(text)}`);
    }
    visit(document, {
      Scalar: (key, node) => {
        const { source = "", type, value, range } = node;
        if (type !== "PLAIN") return;
        const { line } = lineCounter.linePos(range?.[0] ?? 0);
        if (trimmed(source) !== source) {
          throw new FileError(
            `line ${line}: there are invisible characters around ${trimmed(source)}: retype ` +
              "the line",
          );
        }
        const unclear = (typeof value === "string" && key !== "key" && ONCE_BOOLEAN.test(source)) ||
          (typeof value === "number" && !JSON_NUMBER.test(source));
        if (unclear) {
          throw new FileError(
            `line ${line}: ${source} is ambiguous in YAML: put text in quotes, and write ` +
              "true, false and numbers as in JSON",
          );
        }
        if (typeof value === "number" && String(value) !== source) {
          node.value = writtenNumber(source);
        }
      },
    });
    // Aliases can be too many.
    return orFileError("is not YAML", (): unknown => document.toJS());
  }).filter((value) => value !== null);
}

/** Spaces that come with text from web pages, and are none to YAML. */
function spaceHint(text: string): string {
  const line = text.split(LINE_END).findIndex((line) => /^\s*\u00a0|:\u00a0/.test(line));
  return line < 0 ? "" : `\nLine ${line + 1} has a no-break space: replace it with a normal space.`;
}
