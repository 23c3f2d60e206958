/**
 * KeyRequest: what users send about API keys, and a key as they see it.
 * @module
 */
import { z } from "../../deps.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { moment } from "../schemas/responses.ts";
import { duration, simpleName, userDefinedName, whole } from "../schemas/fields.ts";
import { parseInstant } from "../../runtime/instant.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import { SCOPES, unclearScopes } from "../../services/access/permissions.ts";
import type { KeyGrant, KeyRecord } from "../../services/keys/key_service.ts";

const NAME_RULE = "must be 1 to 100 of A-Z a-z 0-9 . _ -";
/** A key's name. */
const keyName = z.string().regex(/^[A-Za-z0-9._-]{1,100}$/, NAME_RULE)
  .meta({ id: "KeyName" });

/** URLs drop `.` and `..`. */
export const newKeyName = keyName.refine(
  (name) => !/^\.\.?$/.test(name),
  'must not be "." or ".."',
);

/** Versions up to 0.10.0 stored keys with those names, which a path names with a `~` before them. */
export const keyNameInPath = z.string().regex(/^([A-Za-z0-9._-]{1,100}|~\.\.?)$/, NAME_RULE)
  .transform((name) => name.replace("~", ""))
  .meta({ description: "The key's name. Write `~.` for `.`, and `~..` for `..`." });

const DAY_MS = 86_400_000;
const END_RULE = 'must be a duration like "90d", or a time like 2027-01-01T00:00:00Z';
const SCOPE_RULE = `must only contain ${SCOPES.join(", ")}`;

const shape = {
  scopes: z.array(z.enum(SCOPES, SCOPE_RULE)).min(1, SCOPE_RULE).max(SCOPES.length)
    .superRefine((scopes, context) => {
      const message = unclearScopes(scopes);
      if (message !== null) context.addIssue({ code: "custom", message });
    }),
  namespaces: z.array(simpleName).min(1).max(100).nullable()
    .meta({
      description:
        "Restricts the key to these namespaces: each queue NAME and all queues NAME.*. Null: all " +
        "queues.",
    }),
  expires: z.string(END_RULE).refine((text) => parseExpiry(text, 0) !== undefined, END_RULE)
    .nullable()
    .meta({ description: "When the key expires: a duration from now, or a time. Null: never." }),
  rate: z.strictObject({
    requests: whole(1, 1_000_000),
    per: duration({ minMs: 1, maxMs: DAY_MS }).optional().meta({ default: "1s" }),
    burst: whole(1, 1_000_000).optional(),
  }).nullable().meta({ description: "Request rate limit across all nodes. Null: no limit." }),
  auditReads: z.boolean().meta({ description: "Also record the key's reads in the audit log." }),
  handlers: z.array(userDefinedName).min(1).max(100).nullable()
    .meta({ description: "Restricts the key to submitting these job names. Null: any name." }),
  queue: userDefinedName.nullable().meta({
    description: "The default queue for jobs submitted with this key.",
  }),
  waitingMax: whole(1, 1_000_000_000).nullable()
    .meta({
      description: "Submissions are rejected once this many jobs are waiting in the key's queues.",
    }),
};

/** The body of `PUT /key/{name}`: what it names is changed. */
export const keyChangeSchema = z.strictObject(shape).partial().meta({ id: "KeyChange" });

/** The body of `POST /key`. */
export const keyRequestSchema = keyChangeSchema
  .extend({ name: newKeyName, scopes: shape.scopes }).meta({ id: "KeyRequest" });

type Change = z.output<typeof keyChangeSchema>;

/** What the key may do, as far as the request says, at `nowMs`. */
export function keyChangesOf(asked: Change, nowMs: number): Partial<KeyGrant> {
  const { scopes, namespaces, expires, rate, auditReads, handlers, queue, waitingMax } = asked;
  return {
    ...(scopes !== undefined && { scopes }),
    ...(namespaces !== undefined && { namespaces }),
    ...(expires !== undefined && {
      expiresMs: expires === null ? null : parseExpiry(expires, nowMs) ?? null,
    }),
    ...(rate !== undefined && {
      rate: rate && {
        requests: rate.requests,
        perMs: rate.per ?? 1_000,
        burst: rate.burst ?? rate.requests,
      },
    }),
    ...(auditReads !== undefined && { auditReads }),
    ...(handlers !== undefined && { handlers }),
    ...(queue !== undefined && { queue }),
    ...(waitingMax !== undefined && { waitingMax }),
  };
}

function parseExpiry(text: string, nowMs: number): number | undefined {
  const spanMs = parseDuration(text);
  if (spanMs !== undefined) return spanMs > 0 ? nowMs + spanMs : undefined;
  return parseInstant(text);
}

/** A key; its secret is in no answer but that to its creation. */
export const keyResponseSchema = z.strictObject({
  name: keyName,
  source: z.enum(["api", "file"])
    .meta({
      description:
        "`file`: the key is defined in the configuration file and can only be changed there.",
    }),
  scopes: z.array(z.enum(SCOPES)),
  namespaces: z.array(z.string()).nullable(),
  expires: moment.nullable(),
  rate: z.strictObject({ requests: z.int(), per: z.int(), burst: z.int() }).nullable(),
  auditReads: z.boolean(),
  handlers: z.array(z.string()).nullable(),
  queue: z.string().nullable(),
  waitingMax: z.int().nullable(),
  lastUsedAt: moment.nullable()
    .meta({
      description: "When the key was last used. Only uses since the list's `usesSince` are known.",
    }),
}).meta({ id: "Key" });

/** The answer to a creation. */
export const keyCreatedResponseSchema = keyResponseSchema.extend({
  key: z.string().meta({ description: "The secret key. It is only returned once." }),
}).meta({ id: "KeyCreated" });

/** All keys. */
export const keysResponseSchema = z.strictObject({
  keys: z.array(keyResponseSchema),
  usesSince: moment.meta({
    description: "Key usage has been tracked since this time, when a gateway started.",
  }),
}).meta({ id: "Keys" });

/** A key in the shape of {@link keyResponseSchema}. */
export function keyView({ entry, source, usedAtMs }: KeyRecord): z.input<typeof keyResponseSchema> {
  const { name, scopes, namespaces, expiresMs, rate, auditReads = false } = entry;
  return {
    name,
    source,
    scopes: [...scopes],
    auditReads,
    namespaces: namespaces && [...namespaces],
    expires: isoOrNull(expiresMs),
    rate: rate && { requests: rate.requests, per: rate.perMs, burst: rate.burst },
    handlers: entry.handlers ? [...entry.handlers] : null,
    queue: entry.queue ?? null,
    waitingMax: entry.waitingMax ?? null,
    lastUsedAt: isoOrNull(usedAtMs),
  };
}

/** All of them in the shape of {@link keysResponseSchema}. */
export function keysView(
  { keys, usesSinceMs }: { readonly keys: readonly KeyRecord[]; readonly usesSinceMs: number },
): z.input<typeof keysResponseSchema> {
  return { keys: keys.map(keyView), usesSince: iso(usesSinceMs) };
}
