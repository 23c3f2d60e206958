/**
 * BigIntJson: parses JSON for handlers, with numbers that JavaScript cannot represent.
 *
 * Intuition: code written for numbers breaks when it gets a BigInt, and a rounded id is another record's. So a handler
 * declares which it wants; without a declaration, the job's log reports lost digits.
 * @module
 */
import { firstMisread, parseWithBigInts } from "../../runtime/json/numbers.ts";
import { JSON } from "./primordials.ts";

/** A handler's `bigint` field: BigInts, rounded numbers, or undeclared. */
export type BigIntChoice = boolean | undefined;

/** JSON from elsewhere, called `what` in messages. */
export interface ForeignJson {
  readonly text: string;
  readonly what: string;
  readonly bigint: BigIntChoice;
  readonly log: (line: string) => void;
}

/** Parses JSON that the handler wrote itself. */
export function parseOwnJson(text: string, bigint: BigIntChoice): unknown {
  return bigint === true ? parseWithBigInts(text) : JSON.parse(text);
}

/** Parses JSON from elsewhere. */
export function parseForeignJson({ text, what, bigint, log }: ForeignJson): unknown {
  const misread = bigint === undefined ? firstMisread(text) : undefined;
  if (misread !== undefined) {
    const { key, written, read } = misread;
    log(
      `${key === "" ? what : `${key} in ${what}`} is ${written.slice(0, 100)}, but was ` +
        `rounded to ${read}: set \`bigint: true\` on the handler to receive large integers as ` +
        "BigInt",
    );
  }
  return parseOwnJson(text, bigint);
}
