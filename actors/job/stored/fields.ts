/**
 * Fields: reads a stored JSON object field by field, and refuses unknown fields.
 *
 * Intuition: the stored data was written by this program. A field of the wrong type, or an unknown one, means another
 * version or a damaged store: a clear fault that names the field is better than a job that silently lost some of its
 * options.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";

/** The fault of a stored text that cannot be read; `what` names the part, `why` the field. */
export function corrupt(what: string, why: string): Fault {
  return new Fault("job.decode", "corrupt", { message: `${what}: ${why}` });
}

const NONE: readonly never[] = [];

/** One stored JSON object. Every reader throws a `corrupt` fault that names the field. */
export class Fields {
  readonly #what: string;
  readonly #record: Readonly<Record<string, unknown>>;
  /** A Bloom filter of its keys: most fields are absent, and V8 is slow to find that out. */
  #present = 0;

  /** `known`: every field that the object may have; absent: any. */
  constructor(value: unknown, { what, known }: { what: string; known?: ReadonlySet<string> }) {
    this.#what = what;
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw corrupt(what, "is not an object");
    }
    this.#record = value as Readonly<Record<string, unknown>>;
    for (const key in this.#record) {
      if (known?.has(key) === false) throw corrupt(what, `unknown field ${JSON.stringify(key)}`);
      this.#present |= bitOf(key);
    }
  }

  /** The field's value, unread. */
  raw(key: string): unknown {
    return (this.#present & bitOf(key)) === 0 ? undefined : this.#record[key];
  }

  /** A finite number, or `absent` when it is missing. */
  number<Absent>(key: string, absent: Absent): number | Absent {
    const value = this.raw(key);
    if (value === undefined) return absent;
    if (typeof value !== "number") throw this.wrong(key, "number");
    return value;
  }

  /** A text, or `absent` when it is missing. */
  text<Absent>(key: string, absent: Absent): string | Absent {
    const value = this.raw(key);
    if (value === undefined) return absent;
    if (typeof value !== "string") throw this.wrong(key, "text");
    return value;
  }

  /** A list, empty when it is missing; the caller checks its items. */
  list(key: string): readonly unknown[] {
    const value = this.raw(key);
    if (value === undefined) return NONE;
    if (!Array.isArray(value)) throw this.wrong(key, "list");
    return value;
  }

  /** A list of texts, empty when it is missing. */
  texts(key: string): readonly string[] {
    const list = this.list(key);
    if (!list.every(isText)) throw this.wrong(key, "list of texts");
    return list;
  }

  /** The fault for a field that is not `expected`. */
  wrong(key: string, expected: string): Fault {
    return corrupt(this.#what, `field ${JSON.stringify(key)} is not a ${expected}`);
  }
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function bitOf(key: string): number {
  return 1 << key.charCodeAt(0) % 30;
}

/** Parses JSON text; a text that is none is a `corrupt` fault of `what`. */
export function parseJson(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw corrupt(what, "is not JSON");
  }
}
