/**
 * MisplacedFields: `dryRun` and fields of a write's body that were given in its query, where they have no effect.
 *
 * Intuition: lists take their filters in the query, so people try the same with writes. Without such a field a request
 * would do something else than was meant, so it is refused. A parameter that only repeats the body is no mistake.
 * Messages name fields, but never values, which may be secrets.
 * @module
 */
import { z } from "../../deps.ts";
import { invalid, Problem } from "./problem.ts";

/** What the rule needs to know of a route. */
export interface QueryRules {
  readonly body: z.core.$ZodType | undefined;
  readonly query: z.core.$ZodType | undefined;
}

interface Parameter {
  readonly field: string;
  /** Inside the field, as in `retry.attempts` or `retry[attempts]`. */
  readonly path: readonly string[];
  readonly texts: string[];
}

const DRY_RUN = "dryRun";
const JOB_LISTS = ["jobs", "submissions"];
const NO = /^(false|0|no|off)$/i;
const NO_DRY_RUN = "is not supported: this route has no dry run";

/** Those of one request. */
export class MisplacedFields {
  readonly #fields: readonly string[];
  readonly #parameters = new Map<string, Parameter>();
  #hasBody = false;

  constructor(rules: QueryRules, url: string) {
    this.#fields = [...fieldsOf(rules.body), ...jobFieldsOf(rules.body)];
    const declared = fieldsOf(rules.query);
    const known = new Map([DRY_RUN, ...this.#fields].map((field) => [normalized(field), field]));
    // A filter is easily misspelt as `tags` or `id`.
    const isBulk = this.#fields.includes(DRY_RUN);
    for (const [name, text] of new URL(url).searchParams) {
      const [first = "", ...path] = name.split(/[.[\]]/).filter((part) => part !== "");
      const field = known.get(normalized(first)) ??
        (isBulk ? known.get(otherNumber(normalized(first))) : undefined);
      if (field === undefined || declared.includes(name)) continue;
      const parameter = this.#parameters.get(name) ?? { field, path, texts: [] };
      parameter.texts.push(text);
      this.#parameters.set(name, parameter);
    }
  }

  /** Takes the body as it was sent. Null: the request may go on. */
  refusal(body: unknown = {}): Problem | null {
    this.#hasBody = true;
    const errors = this.#missingIn(body)
      .map((path) => ({ path, message: `${this.#advice(path)}; nothing was changed` }));
    return errors.length === 0 ? null : invalid(errors);
  }

  /** `problem` with the advice, if it is about a body that couldn't be read, and whose fields may be in the query. */
  explain(problem: Problem): Problem {
    if (this.#hasBody || problem.status !== 400 && problem.status !== 415) return problem;
    const advice = this.#missingIn({}).map((field) => `${field} ${this.#advice(field)}`);
    return new Problem(problem.kind, [problem.detail, ...advice].join("; "), problem.more);
  }

  #advice(field: string): string {
    return this.#fields.includes(field) ? "belongs in the JSON body, not in the query" : NO_DRY_RUN;
  }

  #missingIn(body: unknown): string[] {
    const jobs = jobsIn(body);
    const missing = [...this.#parameters.values()].filter(({ field, path, texts }) => {
      const isIn = (holder: unknown) => {
        const value = [field, ...path].reduce(memberOf, holder);
        return repeats(texts, field === DRY_RUN ? value ?? false : value);
      };
      return !isIn(body) && !(jobs.length > 0 && jobs.every(isIn));
    });
    return [...new Set(missing.map(({ field }) => field))];
  }
}

/** The refusal of JSON or a form that asks for a dry run, on a route that takes no body; null for any other body. */
export function dryRunRefusal(text: string): Problem | null {
  const message = `${NO_DRY_RUN}; nothing was changed`;
  return asksForDryRun(text) ? invalid([{ path: DRY_RUN, message }]) : null;
}

/** Tells whether a body is JSON or a form that asks for a dry run, in any spelling. */
export function asksForDryRun(text: string): boolean {
  const body: unknown = compact(text) === undefined
    ? Object.fromEntries(new URLSearchParams(text))
    : JSON.parse(text);
  return typeof body === "object" && Object.entries(body ?? {})
    .some(([name, value]) =>
      normalized(name) === normalized(DRY_RUN) && value !== null && !NO.test(textOf(value))
    );
}

/** The same for `dryRun`, `dry_run` and `dry-run`. */
function normalized(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, "");
}

/** The plural of a singular, and the reverse. */
function otherNumber(name: string): string {
  return name.endsWith("s") ? name.slice(0, -1) : `${name}s`;
}

/** The jobs inside the body of a schedule, a flow or a batch. */
function jobsIn(body: unknown): unknown[] {
  const items = JOB_LISTS.flatMap((name) => memberOf(body, name) ?? []);
  return [body, ...items].flatMap((item) => memberOf(item, "job") ?? []);
}

function jobFieldsOf(schema: z.core.$ZodType | undefined): string[] {
  const shape = shapeOf(schema);
  return [shape, ...JOB_LISTS.map((name) => shapeOf(shape[name]))].flatMap(({ job }) =>
    fieldsOf(job)
  );
}

function memberOf(value: unknown, name: string): unknown {
  return (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];
}

/** Tells whether the `texts` of a parameter say the same as `value` in the body. */
function repeats(texts: readonly string[], value: unknown): boolean {
  if (value === undefined) return texts.every((text) => text === "");
  if (typeof value === "boolean") return texts.every((text) => NO.test(text) !== value);
  if (texts.every((text) => text === value || compact(text) === JSON.stringify(value))) return true;
  const items = (list: readonly unknown[]) => list.map(textOf).join().split(",").sort().join();
  return Array.isArray(value) && items(texts) === items(value);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Undefined if `text` is not JSON. */
function compact(text: string): string | undefined {
  try {
    return JSON.stringify(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function fieldsOf(schema: z.core.$ZodType | undefined): string[] {
  return Object.keys(shapeOf(schema));
}

/** The fields of an object, of each of its alternatives, or of the items of a list. */
function shapeOf(schema: z.core.$ZodType | undefined): z.core.$ZodShape {
  if (schema instanceof z.ZodObject) return schema.shape;
  if (schema instanceof z.ZodUnion) return Object.assign({}, ...schema.options.map(shapeOf));
  if (schema instanceof z.ZodArray || schema instanceof z.ZodOptional) {
    return shapeOf(schema.unwrap());
  }
  return schema instanceof z.ZodPipe ? { ...shapeOf(schema.in), ...shapeOf(schema.out) } : {};
}
