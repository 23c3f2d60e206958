/**
 * Text: decodes files that users provide: UTF-8 with or without a byte order mark, and UTF-16, as Windows saves it.
 *
 * Intuition: bytes of another encoding can be read as UTF-8 only by replacing characters, so they are refused, and the
 * encoding is named where it can be recognised. UTF-16 is recognised by its mark, or by the zero byte in each of its
 * first characters, which are ASCII in files for programs.
 *
 * Invariants: runtime.E1. No character is ever replaced: the result is the saved text without its mark, or an error.
 * The only exception is {@link plainly}, for files in which ASCII characters alone matter. runtime.E2. One terminator
 * that programs append is no part of the text: a zero byte, or the Ctrl-Z of DOS.
 * @module
 */

/** Raised for bytes that are no text; the message says what they are, and is written to follow the file's name. */
export class TextError extends Error {
  override readonly name = "TextError";

  /**
   * `replaced`: the whole text, with a replacement character for each one that cannot be read; undefined: there is
   * none.
   */
  constructor(message: string, readonly replaced?: string) {
    super(message);
  }
}

class NotUtf8Error extends TextError {}

/** How many bytes are enough to recognise the encoding. */
const HEAD_BYTES = 8;
const NEWLINE = 0x0a;
/** Byte order marks; several stand in front of a text that was joined from files. */
const MARKS = /^[\uFEFF\u200B]+/;
/** White space and invisible characters, except those within emojis. */
const UNSEEN = /[\s\p{Cc}\xad\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/u;
/** Line ends of Unix, Windows and old Macs. */
export const LINE_END = /\r\n|\r|\n/;

const UTF_32 = "is UTF-32: save it as UTF-8";
const ZIP = [0x50, 0x4b, 3, 4];
/** The container of old Office files, and of those with a password. */
const COMPOUND_FILE = [0xd0, 0xcf, 0x11, 0xe0];
/** How files of other formats begin, and the advice for each. */
const OTHERS: readonly (readonly [head: readonly number[], what: string])[] = [
  [[0xff, 0xfe, 0, 0], UTF_32],
  [[0, 0, 0xfe, 0xff], UTF_32],
  [[0x1f, 0x8b], "is compressed with gzip: unpack it first"],
  [[0x28, 0xb5, 0x2f, 0xfd], "is compressed with zstd: unpack it first"],
  [
    ZIP,
    "is a ZIP archive or an Excel workbook: unpack it, or save the sheet as CSV",
  ],
  [COMPOUND_FILE, "is an old Excel workbook: save the sheet as CSV"],
  [[0x25, 0x50, 0x44, 0x46, 0x2d], "is a PDF, not text"],
];

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

/** Decodes a text that comes in pieces. */
export class TextReader {
  #decoder: TextDecoder | undefined;
  #head: Uint8Array = new Uint8Array(0);
  /** Lines decoded so far. */
  #lines = 0;
  /** A possible terminator, no part of the text if nothing follows (runtime.E2). */
  #last = "";

  /** The text of the next bytes, up to the last whole character. Throws {@link TextError}. */
  push(bytes: Uint8Array): string {
    if (this.#decoder !== undefined) return this.#decode(this.#decoder, bytes);
    this.#head = joined(this.#head, bytes);
    return this.#head.length < HEAD_BYTES ? "" : this.#begin();
  }

  /** The rest, when there are no more bytes. Throws {@link TextError}. */
  end(): string {
    const text = this.#decoder === undefined ? this.#begin() : "";
    return text + this.#decode(this.#decoder!, new Uint8Array(0), true);
  }

  #begin(): string {
    const other = OTHERS.find(([head]) => head.every((byte, at) => this.#head[at] === byte));
    if (other !== undefined) throw new TextError(other[1]);
    // UTF-32: four bytes a character, three of them zeros.
    const [one, two, three, four] = this.#head;
    if (four !== undefined && !two && !three && !one !== !four) throw new TextError(UTF_32);
    this.#decoder = new TextDecoder(encodingOf(this.#head), { fatal: true });
    return this.#decode(this.#decoder, this.#head).replace(MARKS, "");
  }

  #withoutLast(text: string): string {
    if (text === "") return "";
    const all = this.#last + text;
    this.#last = all.endsWith("\0") || all.endsWith("\x1a") ? all.slice(-1) : "";
    return this.#last === "" ? all : all.slice(0, -1);
  }

  #decode(decoder: TextDecoder, bytes: Uint8Array, last = false): string {
    try {
      const text = decoder.decode(bytes, { stream: !last });
      for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) this.#lines++;
      return this.#withoutLast(text);
    } catch {
      if (decoder.encoding !== "utf-8") throw new TextError("is truncated UTF-16");
      throw new NotUtf8Error(notUtf8(bytes, this.#lines));
    }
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
  const reader = new TextReader();
  try {
    return reader.push(bytes) + reader.end();
  } catch (error) {
    if (!(error instanceof NotUtf8Error)) throw error;
    throw new TextError(error.message, new TextDecoder().decode(bytes));
  }
}

/**
 * Reads a file in which only ASCII characters matter, such as dates and keys: others, in names and comments, may be
 * replaced.
 */
export function plainly<Text>(read: () => Text): Text | string {
  try {
    return read();
  } catch (error) {
    if (error instanceof TextError && error.replaced !== undefined) return error.replaced;
    throw error;
  }
}

function encodingOf(head: Uint8Array): Encoding {
  const [one, two, three, four] = head;
  if (one === 0xff && two === 0xfe) return "utf-16le";
  if (one === 0xfe && two === 0xff) return "utf-16be";
  if (one && two === 0 && three && four === 0) return "utf-16le";
  if (one === 0 && two && three === 0 && four) return "utf-16be";
  return "utf-8";
}

/** `linesBefore`: the whole lines before these bytes. */
function notUtf8(bytes: Uint8Array, linesBefore: number): string {
  let line = linesBefore + 1;
  for (let from = 0; from < bytes.length; line++) {
    const end = bytes.indexOf(NEWLINE, from);
    const part = bytes.subarray(from, end === -1 ? bytes.length : end);
    if (!isUtf8(part)) break;
    if (end === -1) break;
    from = end + 1;
  }
  return `is not UTF-8 (line ${line}): save it again as UTF-8`;
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

function joined(one: Uint8Array, other: Uint8Array): Uint8Array {
  if (one.length === 0) return other;
  const both = new Uint8Array(one.length + other.length);
  both.set(one);
  both.set(other, one.length);
  return both;
}
