/**
 * Payload: parses the payloads of built-in handlers; an invalid one stays invalid, so it is not retried.
 * @module
 */
import { invalid } from "../../handler/attempt/payload_schema.ts";
import type { SecretRef } from "../../runtime/secrets/source.ts";

/** The payload of `handler` as an object; throws when it is none. */
export function record(handler: string, payload: unknown): Record<string, unknown> {
  if (typeof payload !== "object" || payload === null || Array.isArray(payload)) {
    throw invalid(`${handler}: the payload must be an object`);
  }
  return payload as Record<string, unknown>;
}

/** A record of text values; undefined is an empty one. */
function textRecord(value: unknown, what: string): Record<string, string> {
  if (value === undefined || value === null) return {};
  const fields = record(what, value);
  for (const [key, text] of Object.entries(fields)) {
    if (typeof text !== "string") throw invalid(`${what}: \`${key}\` must be a string`);
  }
  return fields as Record<string, string>;
}

/** A record of texts, and of secrets that stand for texts: `{"secret": "stripe", "prefix": "Bearer "}`. */
export function textsAndSecrets(value: unknown, what: string): {
  readonly texts: Record<string, string>;
  readonly secrets: Record<string, SecretRef>;
} {
  const entries = Object.entries(value === undefined || value === null ? {} : record(what, value));
  const isSecret = ([, one]: readonly [string, unknown]) => typeof one === "object" && one !== null;
  return {
    texts: textRecord(Object.fromEntries(entries.filter((entry) => !isSecret(entry))), what),
    secrets: Object.fromEntries(
      entries.filter(isSecret).map(([key, one]) => [key, secretRef(one, `${what}: \`${key}\``)]),
    ),
  };
}

/** An object that names a secret. */
export function secretRef(value: unknown, what: string): SecretRef {
  const { secret, prefix = "", user = null, ...rest } = value as Record<string, unknown>;
  const isKnown = typeof secret === "string" && typeof prefix === "string" &&
    (user === null || typeof user === "string" && prefix === "" && !user.includes(":"));
  if (isKnown && Object.keys(rest).length === 0) return { secret, prefix, user };
  throw invalid(
    `${what} must be a string, or name a secret: {"secret": "NAME"}, with a "prefix" such as ` +
      '"Bearer ", or with the "user" whose password it is',
  );
}
