/**
 * Grants: the permissions of a caller, an API key or a user: scopes, namespaces, a rate.
 *
 * @module
 */
import { unclearScopes } from "../../actors/api_key/scopes.ts";
import { z } from "../../deps.ts";
import { duration, field } from "../values.ts";

const DAY_MS = 86_400_000;

/** The scopes of a key or a group. */
export const scopes = () =>
  z.array(z.enum(["read", "write", "admin", "metrics", "alerts", "work", "observe"])).min(1)
    .superRefine((given, context) => {
      const message = unclearScopes(given);
      if (message !== null) context.addIssue({ code: "custom", message });
    });

const rate = z.strictObject({
  requests: field(z.int().min(1).max(1_000_000), {
    description: "Requests in each period `per`.",
    unit: "requests",
  }),
  per: field(duration({ minMs: 1, maxMs: DAY_MS }).prefault("1s"), {
    description: "The period.",
    unit: "duration",
  }),
  burst: field(z.int().min(1).max(1_000_000).nullable().default(null), {
    description: "The maximum burst of requests; null: the same as `requests`.",
    unit: "requests",
  }),
}).transform(({ requests, per, burst }) => ({ requests, perMs: per, burst: burst ?? requests }));

/** The rate limit of a caller. */
export const rateLimit = (whose: string) =>
  field(rate.nullable().prefault(null), {
    description:
      `Request rate limit for ${whose} across all nodes; null: no limit. Each job in \`POST ` +
      "/jobs` counts.",
  });
