/**
 * Values: the types of values in the configuration, each with its error message.
 *
 * @module
 */
import { STORE_FORMS, STORE_URL } from "../runtime/store/kinds.ts";
import { z } from "../deps.ts";
import { DURATION_FORMS, NAMED_SPANS, parseDuration } from "../runtime/duration.ts";
import { parseInstant } from "../runtime/instant.ts";
import { type Endpoint, parseEndpoint } from "./endpoint.ts";

/** A field's documentation besides its type and default. */
export interface FieldNotes {
  readonly description: string;
  /** E.g. `MiB`; leave it out for text and names. */
  readonly unit?: string;
  /** How it depends on other fields. */
  readonly relation?: string;
  /** Accepted for the sake of existing files, and left out of the manual. */
  readonly deprecated?: true;
}

/** `schema` with its notes: they end up in `docs/reference/configuration.md` and in the JSON Schema. */
export function field<Schema extends z.ZodType>(schema: Schema, notes: FieldNotes): Schema {
  return schema.meta({ ...notes });
}

/** A duration, converted to ms. `minMs` and `maxMs` are inclusive. */
export function duration(bounds: { readonly minMs: number; readonly maxMs: number }) {
  return z.union([z.number(), z.string()], { error: 'expected a duration: 500, "30s", "2h"' })
    .transform((value, context) => {
      const ms = parseDuration(value);
      if (ms === undefined) {
        return refuse(context, `not a duration: write ${DURATION_FORMS}`);
      }
      if (ms >= bounds.minMs && ms <= bounds.maxMs) return ms;
      return refuse(context, `must be from ${bounds.minMs} to ${bounds.maxMs} ms, is ${ms} ms`);
    });
}

/** A number in a span of time, or null; the span is converted to ms. */
export function rate() {
  const span = z.union([
    z.enum(Object.keys(NAMED_SPANS) as (keyof typeof NAMED_SPANS)[]).transform((name) =>
      NAMED_SPANS[name]
    ),
    duration({ minMs: NAMED_SPANS.second, maxMs: NAMED_SPANS.day }),
  ], { error: "must be second, minute, hour, day, or a duration of 1 s to 1 day" });
  const burstRule = "must be a whole number from 1 to the rate's limit";
  const burst = field(z.int(burstRule).min(1, burstRule).optional(), {
    description: "How many jobs may start at once after idle time, from 1 to `limit`.",
  });
  return z.strictObject({ limit: z.int().min(1).max(1_000_000), per: span, burst })
    .refine(({ limit, burst = limit }) => burst <= limit, { path: ["burst"], error: burstRule })
    .transform(({ limit, per, burst }) => ({
      limit,
      perMs: per,
      ...(burst !== undefined && { burst }),
    })).nullable().prefault(null);
}

/** `host:port`, converted to its parts. */
export function endpoint() {
  return z.string().transform(endpointOf);
}

/** An endpoint or `auto`; `none` is how flags and variables write null. */
export function peer() {
  return z.string().transform((text, context) =>
    text === "auto" ? text : text === "none" ? null : endpointOf(text, context)
  );
}

function endpointOf(text: string, context: z.core.$RefinementCtx): Endpoint {
  return parseEndpoint(text) ??
    refuse(context, "not HOST:PORT; IPv6 addresses need brackets: [::1]:8080");
}

/** Of any year, because many write `9999-12-31T23:59:59Z` for never. */
const ANY_YEAR = z.iso.datetime();

/** A time with its zone, as `2027-01-01T00:00:00Z`; converted to ms since 1970. */
export function instant() {
  return z.string().meta({ format: "date-time" }).transform((text, context) => {
    const ms = ANY_YEAR.safeParse(text).success ? Date.parse(text) : parseInstant(text);
    return ms ?? refuse(context, "not a timestamp with a time zone: write 2027-01-01T00:00:00Z");
  });
}

/** A store's URL, as the store itself reads it. */
export function storeUrl() {
  return z.string().regex(STORE_URL, {
    error: ({ input }) =>
      `must be ${STORE_FORMS}` +
      (FILE_PATH.test(`${input}`) ? `; for a SQLite file, write sqlite:${input}` : ""),
  });
}

/** Without the characters of addresses, which may have a password. */
const FILE_PATH = /^([A-Za-z]:\\)?[^:@=]+$/;

const TRACE_PLACE = "{traceId}";

/** The address of a trace for users: an http(s) URL with `{traceId}` in it. */
export function traceUrl() {
  const message = `must be an http(s) URL with ${TRACE_PLACE} in it`;
  return z.string().refine((text) => {
    const url = URL.parse(text.replaceAll(TRACE_PLACE, "0"));
    return text.includes(TRACE_PLACE) && url !== null && /^https?:$/.test(url.protocol);
  }, message);
}

/** A name that becomes part of ids and labels. */
export function name() {
  return z.string().regex(
    /^[A-Za-z0-9._-]{1,100}$/,
    "must be 1 to 100 characters from A-Z a-z 0-9 . _ -",
  );
}

/** The name of an environment variable that holds a secret. */
export function secretVariable() {
  return z.string().regex(
    /^ORRERY_[A-Z0-9_]{1,100}$/,
    "must be a variable that begins with ORRERY_",
  );
}

/** The place of a secret. */
export type Secret =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "env"; readonly name: string };

/** The place, given a file and a variable; null: neither is given. */
export function secretOf(
  path: string | null | undefined,
  variable: string | null | undefined,
): Secret | null {
  if (typeof path === "string") return { kind: "file", path };
  return typeof variable === "string" ? { kind: "env", name: variable } : null;
}

/** Reports a problem within a transform. */
export function refuse(context: z.RefinementCtx<unknown>, message: string): never {
  context.addIssue({ code: "custom", message });
  return z.NEVER;
}
