/**
 * RowIdentity: what makes a row of a file the same row in a later import.
 *
 * Intuition: there is no record of imports. A row's content becomes its job's id, or its item's idempotency key, so the
 * store's own rule finds the repetition, for as long as it keeps that job or receipt.
 *
 * Invariants: cli.R1. A row's id depends only on its handler, its queue, its content, and how many equal rows are above it.
 * cli.R2. These ids are stored, so they stay the same in every release.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { decimalOf, isWrittenNumber, parseExact } from "../../runtime/json/numbers.ts";
import { canonicalJson, type Spelling } from "../../runtime/json/text.ts";
import { readingsOf } from "./cells.ts";
import type { FileJob } from "./job_file.ts";
import { timeKeyOf } from "./times.ts";

const BY_VALUE: Spelling = {
  parse: parseExact,
  number: (number) => decimalOf(String(number)),
  written: ({ rawJSON }) => decimalOf(rawJSON),
};
/** In hex: 96 bits. */
const DIGEST_CHARS = 24;
const DEFAULT_QUEUE = "default";

type Job = Readonly<Record<string, unknown>>;

/** The keys of one file's rows. */
export class RowKeys {
  /** How often each row has been seen, by 56 bits of it. One map would hold only 2^24 rows. */
  readonly #seen = Array.from({ length: 16 }, () => new Map<number, number>());

  /** The key of the next row (cli.R1). Rows with the same `id` have the same key only if they are equal. */
  next(job: Job, content: FileJob["content"]): string {
    const { queue = DEFAULT_QUEUE, ...others } = (content?.() ?? job) as Job;
    const digest = digestOf(others);
    const inQueue = queue === DEFAULT_QUEUE ? digest : digestOf([queue, digest]);
    if (job["id"] != null || sharesKey(job)) return inQueue;
    const seen = this.#seen[parseInt(inQueue.charAt(0), 16)]!;
    const mark = parseInt(inQueue.slice(1, 14), 16);
    const before = seen.get(mark) ?? 0;
    seen.set(mark, before + 1);
    return before === 0 ? digest : `${digest}-${before}`;
  }
}

/** The id of the job of a row that has none of its own (cli.R1). Naming the default queue changes nothing. */
export function rowIdOf(rowKey: string, queue: unknown = DEFAULT_QUEUE): string {
  return `row-${digestOf([queue, rowKey])}`;
}

/** Such a job follows the rules of its option, and gets no id from its row. */
export function sharesKey({ unique, debounce, throttle }: Job): boolean {
  return (unique ?? debounce ?? throttle) != null;
}

/** Tells whether one row can have given both payloads, with other neighbours, or saved by another program. */
export function isSameValue(one: unknown, other: unknown): boolean {
  if (typeof one === "string" && typeof other === "string") {
    if (one.normalize() === other.normalize()) return true;
    const time = timeKeyOf(one);
    return time !== undefined && time === timeKeyOf(other);
  }
  if (typeof other === "string") return isSameValue(other, one);
  if (typeof one === "string") {
    return readingsOf(one).some((read) => textOf(read) === textOf(other));
  }
  if (!isRecord(one) || !isRecord(other)) return textOf(one) === textOf(other);
  const names = Object.keys(one);
  return names.length === Object.keys(other).length &&
    names.every((name) => Object.hasOwn(other, name) && isSameValue(one[name], other[name]));
}

function isRecord(value: unknown): value is Job {
  return typeof value === "object" && value !== null && !Array.isArray(value) &&
    !isWrittenNumber(value);
}

function textOf(value: unknown): string {
  return canonicalJson(value, BY_VALUE);
}

function digestOf(value: unknown): string {
  return sha256(textOf(value).normalize()).slice(0, DIGEST_CHARS);
}
