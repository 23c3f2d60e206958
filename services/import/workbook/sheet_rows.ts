/**
 * SheetRows: the filled rows of a sheet, with each cell as text.
 *
 * A cell's format only decides what its value alone doesn't tell: leading zeros, and whether it is a date or a time of
 * day. Numbers are not rounded as they are shown, and dates are written as `2027-02-01 09:00` in every country.
 * @module
 */
import { trimmed } from "../../../runtime/files/text.ts";
import type { Sheet, WorkbookReader } from "../deps.ts";
import type { Row } from "../table.ts";

/** What the cells of a sheet need to know of their workbook. */
export interface WorkbookTerms {
  readonly formatValue: WorkbookReader["formatValue"];
  /** The day from which the workbook counts its dates. */
  readonly epochMs: number;
  /** Its formulas are to be calculated when it is opened. */
  readonly isUncalculated: boolean;
}

/** Spreadsheets keep so many digits of a number. */
const DIGITS_MAX = 15;
/** Formats that pad a whole number, as for postal codes: `00000`, `000\-00\-0000`, `"A-"0000`. */
const PADDED = /^[^#?.,%;]*0[^#?.,%;]*0[^#?.,%;]*$/;
const LOST_DIGITS =
  `has more than ${DIGITS_MAX} digits, so the workbook has rounded it: format the column as ` +
  "text, and enter the numbers again";
const NO_RESULT =
  "is a formula that was never calculated: open the workbook in a spreadsheet program, and save it";

/** The rows of `sheet` that hold anything. */
export function rowsOf(sheet: Sheet, terms: WorkbookTerms): readonly Row[] {
  // Some programs write 0 as the result of every formula.
  const hasResults = !terms.isUncalculated ||
    sheet.cells?.values().some(({ formula, value }) => formula !== undefined && Boolean(value));
  return sheet.rows.flatMap((values, index) => {
    const numbers: number[] = [];
    const faults: { at: number; why: string }[] = [];
    const cells = values.slice(0, values.findLastIndex((value) => value !== null) + 1).map(() =>
      ""
    );
    for (const [at, value] of values.entries()) {
      const { formula, type, style } = sheet.cells?.get(`${index},${at}`) ?? {};
      if (formula !== undefined && (value === null || (value === 0 && !hasResults))) {
        faults.push({ at, why: NO_RESULT });
        cells[at] = `=${formula}`;
      } else if (typeof value === "number") {
        if (hasLostDigits(value)) faults.push({ at, why: LOST_DIGITS });
        numbers.push(at);
        cells[at] = numberText(value, style?.numFmt ?? "", terms);
      } else if (value instanceof Date) {
        cells[at] = dateText(value, style?.numFmt ?? "", terms);
      } else if (value !== null) {
        if (type === "error") {
          faults.push({ at, why: `is ${value}: its formula failed; correct or clear the cell` });
        }
        cells[at] = trimmed(String(value)).replace(/\r\n?/g, "\n");
      }
    }
    if (!cells.some(Boolean)) return [];
    return [{ line: index + 1, cells: Array.from(cells, (cell = "") => cell), numbers, faults }];
  });
}

/** A spreadsheet program turns the digits from the 16th on into zeros; other programs keep what a double can. */
function hasLostDigits(value: number): boolean {
  return Math.abs(value) >= 10 ** DIGITS_MAX && (!Number.isSafeInteger(value) || value % 10 === 0);
}

function numberText(value: number, format: string, { formatValue }: WorkbookTerms): string {
  // 0.1 + 0.2 is 0.3 in a spreadsheet.
  if (!Number.isInteger(value)) return String(Number(value.toPrecision(DIGITS_MAX)));
  const isPadded = value >= 0 && PADDED.test(codesOf(format));
  return isPadded ? formatValue(value, format).trim() : String(value);
}

function dateText(date: Date, format: string, { epochMs }: WorkbookTerms): string {
  const codes = codesOf(format);
  // Times are fractions of a day, which are not exact.
  const ms = /s\.0/i.test(codes) ? date.getTime() : Math.round(date.getTime() / 1_000) * 1_000;
  const [, day = "", hours = "", minutes = "", seconds = ""] =
    /^(.+)T(\d\d):(\d\d)(.+?)(?:\.000)?Z$/.exec(new Date(ms).toJSON() ?? "") ?? [];
  if (day === "") return "#NUM!";
  const rest = `:${minutes}${seconds !== ":00" || /s/i.test(codes) ? seconds : ""}`;
  const hasClock = /[hs]/i.test(codes);
  const spanHours = Math.floor((ms - epochMs) / 3_600_000);
  if (hasClock && !/[dy]/i.test(codes) && (spanHours < 24 || codes.includes("["))) {
    return `${String(spanHours).padStart(2, "0")}${rest}`;
  }
  return hasClock || hours + rest !== "00:00" ? `${day} ${hours}${rest}` : day;
}

/** A format without its literal texts, colours and currencies. */
function codesOf(format: string): string {
  return format.replace(/"[^"]*"|\\.|\[(?![hms]+\])[^\]]*\]/gi, "");
}
