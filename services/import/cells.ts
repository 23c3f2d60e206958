/**
 * Cells: what the texts of a table's column are: numbers, true and false, or texts.
 *
 * Intuition: a spreadsheet saves what its cells show, in the manner of its country. One cell does not tell what it
 * means (`1.234`, `01067`, `n/a`), but its column and the rest of the table do. Where they do not either, the table is refused
 * with the cell and what settles it: a wrong guess would be a wrong number in every job.
 *
 * Invariants: cli.N1. A number has the digits that the cell shows. cli.N2. A column has one type.
 * @module
 */
import { FileError } from "./file_error.ts";
import { parseExact, type WrittenNumber } from "../../runtime/json/numbers.ts";
import { isDeeper } from "../../runtime/json/text.ts";
import { JSON_DEPTH_MAX } from "../limits.ts";

/** A cell that says something, and its line in the file. */
export interface Cell {
  readonly line: number;
  readonly text: string;
  /** A workbook stores it as a number, so its decimal mark is a point. */
  readonly isNumber?: boolean;
}

/** What separates the whole from its part. */
export type DecimalMark = "." | ",";

/** What a column is taken for. */
export type ColumnType = "text" | "number" | "true or false" | "json";

/** A formula that failed, in English and German. */
const FAILED = /^#(N\/A|NV|REF!|BEZUG!|VALUE!|WERT!|DIV\/0!|NAME\?|NUM!|ZAHL!|NULL!)$/;
/** As JSON has them, and as spreadsheets of other languages write them. */
const TRUE = /^([Tt][Rr][Uu][Ee]|WAHR|VRAI|VERDADERO|VERDADEIRO|VERO|WAAR)$/;
const FALSE = /^([Ff][Aa][Ll][Ss][Ee]|FALSCH|FAUX|FALSO|ONWAAR)$/;
/** Numbers of either manner; `0` and `+` in front are of ids, postal codes and telephones. */
const NUMBER =
  /^-?(?:(?:0|[1-9]\d*)(?:[.,]\d+)?|[1-9]\d{0,2}([., '’])\d{3}(?:\1\d{3})*(?:(?!\1)[.,]\d+)?)$/;
const WHOLE = /^-?(?:\d+(?:E[+-]?\d{1,3})?|\d{1,3}([., '’])\d{3}(?:\1\d{3})*)$/i;
const FRACTION = /^\d+(?:E[+-]?\d{1,3})?$/i;
/** As spreadsheets shorten them: one digit before the mark. */
const POWER = /^-?\d(?:[.,](\d+))?E([+-]?\d{1,3})$/i;
const DIGITS = /^[+]?\d[\d ]*$/;
const MONEY = /^(?:[$€£¥]\s*-?[\d.,' ]*\d|-?\d[\d.,' ]*\s*[$€£¥%])$/;
/** Longer texts are no numbers; it also keeps the patterns from meeting long input. */
const NUMBER_CHARS_MAX = 64;
/** From so many digits on, spreadsheets show a whole number as a power and lose the rest of it. */
const SHORTENED_DIGITS = 11;

/** A cell's text as people see it: without space around it, full-width digits as plain ones. */
function plain(text: string): string {
  return text.normalize("NFKC").trim();
}

/** What the column is. Among numbers there may be cells that are none: {@link checkCell} refuses them. */
export function typeOf(all: readonly Cell[]): ColumnType {
  const cells = all.filter(({ text }) => !FAILED.test(text));
  if (cells.length === 0) return "text";
  if (cells.every(({ text }) => isTruth(text))) return "true or false";
  if (cells.every(({ text }) => isStructure(text))) return "json";
  const others = cells.filter(({ text }) => !isNumber(text));
  const words = others.filter(({ text }) =>
    text.length > NUMBER_CHARS_MAX || !MONEY.test(plain(text))
  );
  const isText = words.length * 2 > cells.length ||
    (words.length === others.length && words.some(({ text }) => DIGITS.test(plain(text))));
  return isText ? "text" : "number";
}

/** Throws {@link FileError} for a cell that doesn't fit the type that {@link typeOf} has found. */
export function checkCell(title: string, text: string, type: string): void {
  if (FAILED.test(text)) {
    throw new FileError(`${title} is ${text}: its formula failed; correct or clear the cell`);
  }
  if (type !== "number" || isNumber(text)) return;
  throw new FileError(
    `${title} is ${JSON.stringify(text)}, which is not a plain number like the rest of the ` +
      `column: correct it, or import the column as text with --text ${JSON.stringify(title)}`,
  );
}

/**
 * What a cell may mean, whatever its neighbours are; nothing if it is only a text. Of `1.234`, the decimal number comes
 * first.
 */
export function readingsOf(text: string): readonly unknown[] {
  if (isTruth(text)) return [isTrue(text)];
  if (isStructure(text)) {
    return isDeeper(JSON.parse(text), JSON_DEPTH_MAX) ? [] : [parseExact(text)];
  }
  if (!isNumber(text)) return [];
  const mark = markOf(plain(text));
  const marks = mark !== "either"
    ? [mark]
    : plain(text).includes(".")
    ? [".", ","] as const
    : [",", "."] as const;
  try {
    return marks.map((one) => numberOf("", text, one));
  } catch {
    return []; // It has lost digits.
  }
}

function isTruth(text: string): boolean {
  return TRUE.test(text) || FALSE.test(text);
}

/** Tells whether a cell of a column of {@link ColumnType} `true or false` is true. */
export function isTrue(text: string): boolean {
  return TRUE.test(text);
}

/** A list or an object, as JSON. */
function isStructure(text: string): boolean {
  try {
    return /^[{[]/.test(text) && JSON.parse(text) !== null;
  } catch {
    return false;
  }
}

function isNumber(text: string): boolean {
  if (text.length > NUMBER_CHARS_MAX) return false;
  const shown = plain(text);
  return NUMBER.test(shown) || POWER.test(shown);
}

/** The decimal mark of a table. */
export interface TableMark {
  /** Undefined: no number has any. */
  readonly mark?: DecimalMark;
  /** A number that may mean another one, where only the separator of columns speaks for the mark. */
  readonly guessed?: Cell;
}

/** Finds the decimal mark of a table's numbers. Throws {@link FileError} where they contradict one another, or could be either. */
export function decimalMarkOf(cells: readonly Cell[], separator?: string): TableMark {
  const proof: Partial<Record<DecimalMark, Cell>> = {};
  let unclear: Cell | undefined;
  for (const cell of cells) {
    const mark = isNumber(cell.text) ? markOf(plain(cell.text)) : undefined;
    if (mark === "either") unclear ??= cell;
    else if (mark !== undefined) proof[mark] ??= cell;
  }
  const { ".": point, ",": comma } = proof;
  const settle = "use --decimal point or --decimal comma";
  if (point !== undefined && comma !== undefined) {
    throw new FileError(
      `${point.text} (line ${point.line}) has a decimal point and ${comma.text} (line ${comma.line}) a ` +
        `decimal comma: ${settle}`,
    );
  }
  if (point !== undefined) return { mark: "." };
  if (comma !== undefined) return { mark: "," };
  if (unclear === undefined) return {};
  // Where a comma is decimal, columns are hardly separated by it.
  if (separator === "," && unclear.text.includes(".")) return { mark: ".", guessed: unclear };
  throw new FileError(
    `line ${unclear.line}: ${unclear.text} could have a thousands separator or a decimal ` +
      `separator: ${settle}`,
  );
}

/** What a number says of its table's decimal mark. */
function markOf(shown: string): DecimalMark | "either" | undefined {
  const marks = shown.replace(/[^.,]/g, "");
  const last = marks.at(-1) as DecimalMark | undefined;
  if (last === undefined) return undefined;
  const other = last === "." ? "," : ".";
  if (POWER.test(shown)) return last;
  if (marks.length > 1) return marks[0] === last ? other : last;
  // One mark, three digits behind it, one to three before it, and no zero alone: `1.234`.
  return /^-?[1-9]\d{0,2}[.,]\d{3}$/.test(shown) ? "either" : last;
}

/** The number that `text` shows (cli.N1); `title` is for the message. Throws {@link FileError}. */
export function numberOf(
  title: string,
  text: string,
  mark: DecimalMark | undefined,
): number | WrittenNumber {
  const shown = plain(text);
  const [, decimals = "", power] = POWER.exec(shown) ?? [];
  if (Number(power) >= SHORTENED_DIGITS && decimals.length < Number(power)) {
    throw new FileError(
      `${title} is ${text}, which has lost its last digits: give the column a number format without ` +
        "decimals, and save the table again",
    );
  }
  const [whole = "", ...fraction] = mark === undefined ? [shown] : shown.split(mark);
  if (!WHOLE.test(whole) || fraction.length > 1 || !fraction.every((part) => FRACTION.test(part))) {
    const name = mark === "," ? "comma" : "point";
    const how = /[.,]/.test(shown) ? ` with a decimal ${name}` : "";
    throw new FileError(`${title} is ${JSON.stringify(text)}, which is not a number${how}`);
  }
  const digits = whole.replace(/[., '’]/g, "").replace(/^(-?)0+(?=\d)/, "$1");
  const written = [digits, ...fraction].join(".");
  return parseExact(written) as number | WrittenNumber;
}
