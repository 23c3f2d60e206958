/**
 * MisplacedFields: `dryRun` and fields of a write's body that were given in its query, where they have no effect.
 *
 * Intuition: lists take their filters in the query, so people try the same with writes. Without such a field a request
 * may do more than was meant, so it is refused. If it can't, or is a submission, it gets a warning instead. A parameter
 * that only repeats the body is no mistake. Messages name fields, but never values, which may be secrets.
 * @module
 */
import { z } from "../../deps.ts";
import { invalid, Problem } from "./problem.ts";
import { jsonText, withWarnings } from "./reply.ts";

/** What a route gives a warning for, instead of a refusal: the fields of its body, or those and `dryRun`. */
export type WarnsOf = "fields" | "everything";

/** What the rule needs to know of a route. */
export interface QueryRules {
  readonly body: z.core.$ZodType | undefined;
  readonly query: z.core.$ZodType | undefined;
  readonly responses: Readonly<Record<number, { readonly schema?: z.core.$ZodType }>>;
  readonly warnsOf: WarnsOf | undefined;
}

interface Parameter {
  readonly field: string;
  /** Inside the field, as in `retry.attempts` or `retry[attempts]`. */
  readonly path: readonly string[];
  readonly texts: string[];
}

const DRY_RUN = "dryRun";
/** These are only read by people. */
const REMARKS: readonly string[] = ["note", "description"];
const JOB_LISTS = ["jobs", "submissions"];
const NO = /^(false|0|no|off)$/i;
const NO_DRY_RUN = "is not supported: this route has no dry run";

/** Those of one request. */
export class MisplacedFields {
  readonly #fields: readonly string[];
  readonly #parameters = new Map<string, Parameter>();
  /** Undefined until a body has been compared. */
  #differing: Set<string> | undefined;

  constructor(private readonly rules: QueryRules, url: string) {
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

  /** Takes the body as it was sent, or each item of a list. */
  compare(body: unknown): void {
    this.#differing ??= new Set();
    for (const field of this.#missingIn(body)) this.#differing.add(field);
  }

  /** Null: the request may go on. */
  refusal(): Problem | null {
    const { warnsOf } = this.rules;
    if (warnsOf === "everything") return null;
    const errors = this.#misplaced()
      .filter((field) => warnsOf === "fields" ? field === DRY_RUN : !REMARKS.includes(field))
      .map((path) => ({ path, message: `${this.#advice(path)}; nothing was changed` }));
    if (errors.length === 0) return null;
    this.#differing = new Set();
    return invalid(errors);
  }

  /** `problem` with the advice, if a misplaced field may be its cause. */
  explain(problem: Problem): Problem {
    if (problem.status !== 400 && problem.status !== 415) return problem;
    const detail = [problem.detail, ...this.#warnings()].join("; ");
    return new Problem(problem.kind, detail, problem.more);
  }

  /** `response` with further `warnings`, if its schema has them. */
  async warnInBody(response: Response): Promise<Response> {
    const [warnings, { status, headers }] = [this.#warnings(), response];
    const takesThem = headers.get("content-type") === "application/json" &&
      fieldsOf(this.rules.responses[status]?.schema).includes("warnings");
    if (warnings.length === 0 || !takesThem) return response;
    // The text is edited, because parsing it would round the numbers of payloads.
    const text = await response.text();
    const { warnings: earlier = [] } = JSON.parse(text) as { warnings?: string[] };
    const end = withWarnings("}", earlier);
    const rest = text.endsWith(end) ? `${text.slice(0, -end.length)}}` : text;
    const all = withWarnings(rest, [...earlier, ...warnings]);
    return jsonText(all, { status, headers: Object.fromEntries(headers) });
  }

  /** Adds a `Warning` header for each field, which any response can have. */
  warnInHeaders(response: Response): Response {
    for (const text of this.#warnings()) response.headers.append("warning", `299 - "${text}"`);
    return response;
  }

  #warnings(): string[] {
    return this.#misplaced().map((field) => `${field} ${this.#advice(field)}, so it was ignored`);
  }

  #advice(field: string): string {
    return this.#fields.includes(field) ? "belongs in the JSON body, not in the query" : NO_DRY_RUN;
  }

  #misplaced(): string[] {
    return [...this.#differing ?? new Set(this.#missingIn({}))];
  }

  #missingIn(body: unknown): string[] {
    const jobs = jobsIn(body);
    return [...this.#parameters.values()].filter(({ field, path, texts }) => {
      const isIn = (holder: unknown) => {
        const value = [field, ...path].reduce(memberOf, holder);
        return repeats(texts, field === DRY_RUN ? value ?? false : value);
      };
      return !isIn(body) && !(jobs.length > 0 && jobs.every(isIn));
    }).map(({ field }) => field);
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
