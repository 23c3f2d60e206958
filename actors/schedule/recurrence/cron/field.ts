/**
 * Field: parses one field of a cron text into numbers: lists, ranges, steps, names.
 *
 * `*` is all; `10-40` a range; `10-40/5` every fifth of it, and `10/5` every fifth from 10 on.
 * @module
 */

/** The problem of a field, as text to follow its name and value. */
export class FieldFault extends Error {
  override readonly name = "FieldFault";
}

/** The allowed values of a field. */
export interface FieldKind {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** A description for messages. */
  readonly holds: string;
  /** Names of its values, from `min` on. */
  readonly names?: readonly string[];
  /** True: `22-2` wraps around, as in Quartz. */
  readonly wraps?: boolean;
}

const ITEM = /^(?:\*|([0-9A-Z]+)(?:-([0-9A-Z]+))?)(?:\/([0-9]+))?$/;

/** The numbers that `text`, in capitals, names, in any order. Throws {@link FieldFault}. */
export function numbersOf(text: string, kind: FieldKind): readonly number[] {
  return text.split(",").flatMap((item) => itemNumbers(item, kind));
}

/** The same for a text without commas. */
export function itemNumbers(item: string, kind: FieldKind): readonly number[] {
  const match = ITEM.exec(item);
  if (match === null) throw unfit(kind);
  const [, first, last, step] = match;
  const from = first === undefined ? kind.min : numberOf(first, kind);
  const to = last !== undefined
    ? numberOf(last, kind, from)
    : first !== undefined && step === undefined
    ? from
    : kind.max;
  const span = kind.max - kind.min + 1;
  const by = Number(step ?? 1);
  if (by < 1 || by > span) {
    const what = by < 1 ? "has a step of 0" : `has a step larger than the field's ${span} values`;
    throw new FieldFault(`${what}: for intervals of any length, use every`);
  }
  if (to < from && kind.wraps !== true) throw backwards([first, last], kind);
  const numbers = [];
  for (let at = from; at <= (to < from ? to + span : to); at += by) {
    numbers.push(at > kind.max ? at - span : at);
  }
  return numbers;
}

/** The number of a digit text or a name; `after`: the beginning of its range. */
export function numberOf(text: string, kind: FieldKind, after = kind.min): number {
  const named = kind.names?.indexOf(text) ?? -1;
  const number = named >= 0 ? named + kind.min : /^[0-9]{1,4}$/.test(text) ? Number(text) : NaN;
  if (!(number >= kind.min && number <= kind.max)) throw unfit(kind);
  // Sunday is 0 and 7: a range that ends with its name ends with the week.
  return named === 0 && after > number && kind.max === number + 7 ? kind.max : number;
}

/** The problem of a field with an invalid value. */
export function unfit({ holds }: FieldKind): FieldFault {
  return new FieldFault(`is invalid: expected ${holds}, *, a list, a range, or a step such as */5`);
}

function backwards(
  [first, last]: readonly (string | undefined)[],
  { min, max, names }: FieldKind,
): FieldFault {
  const lastDay = max === 7 ? 6 : max;
  const named = names?.includes(first ?? "") === true;
  const [end, begin] = [lastDay, min].map((value) => named ? names[value - min] : `${value}`);
  const head = first === end ? first : `${first}-${end}`;
  const tail = last === begin ? last : `${begin}-${last}`;
  return new FieldFault(`runs backwards: write ${head},${tail}`);
}
