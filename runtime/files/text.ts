/**
 * Text: decodes files that users provide: UTF-8, or UTF-16 with a byte order mark, as Windows saves it.
 *
 * Invariant: runtime.E1. No character is ever replaced: the result is the saved text without its mark, or an error.
 * @module
 */
import { getBOMEncoding } from "./deps.ts";

/** Raised for bytes that are no text. The message is written to follow the file's name. */
export class TextError extends Error {
  override readonly name = "TextError";
}

const NOT_TEXT = "is not UTF-8 text: save it as plain text with the encoding UTF-8";
/** White space and invisible characters, except those within emojis. */
const UNSEEN = /[\s\p{Cc}\xad\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/u;
/** Line ends of Unix, Windows and old Macs. */
export const LINE_END = /\r\n|\r|\n/;

const ZIP = [0x50, 0x4b, 3, 4];
/** The container of old Office files, and of those with a password. */
const COMPOUND_FILE = [0xd0, 0xcf, 0x11, 0xe0];

/** Decodes a text that comes in pieces. */
export class TextReader {
  #decoder: TextDecoder | undefined;

  /** The text of the next bytes, up to the last whole character. Throws {@link TextError}. */
  push(bytes: Uint8Array): string {
    return this.#decode(bytes, true);
  }

  /** The rest, when there are no more bytes. Throws {@link TextError}. */
  end(bytes: Uint8Array = new Uint8Array(0)): string {
    return this.#decode(bytes, false);
  }

  #decode(bytes: Uint8Array, stream: boolean): string {
    this.#decoder ??= new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", { fatal: true });
    let text: string;
    try {
      text = this.#decoder.decode(bytes, { stream });
    } catch {
      throw new TextError(NOT_TEXT);
    }
    // No text has this character, but UTF-16 without a mark is valid UTF-8 that is full of it.
    if (text.includes("\0")) throw new TextError(NOT_TEXT);
    return text;
  }
}

/**
 * `text` without white space and invisible characters around it, such as come with text copied from a page. For
 * secrets, names and numbers.
 */
export function trimmed(text: string): string {
  let [from, to] = [0, text.length];
  while (from < to && UNSEEN.test(text.charAt(from))) from++;
  while (to > from && UNSEEN.test(text.charAt(to - 1))) to--;
  return text.slice(from, to);
}

/** Tells whether a file that begins with the bytes `head` may be a workbook; it is no text then. */
export function isWorkbook(head: Uint8Array): boolean {
  return [ZIP, COMPOUND_FILE].some((start) => start.every((byte, at) => head[at] === byte));
}

/** Decodes a whole file (runtime.E1). Throws {@link TextError}. */
export function textOf(bytes: Uint8Array): string {
  return new TextReader().end(bytes);
}
