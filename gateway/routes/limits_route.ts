/**
 * LimitsRoute: `GET /limits`, for a client that must know of a refusal before it submits, as inside a transaction.
 * @module
 */
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { z } from "../../deps.ts";
import { type Route, route } from "../http/route.ts";

const limitsSchema = z.strictObject({
  valueBytesMax: z.int().meta({
    description:
      "Of a payload or a result, as JSON: `limits.valueKiB`, or 256 KiB while a node is older than 0.6.0.",
  }),
}).meta({ id: "Limits" });

/** `takesLarge`: false while a node is too old for large values. */
export function limitsRoute(valueBytesMax: number, takesLarge: () => boolean): Route {
  return route({
    method: "GET",
    path: "/limits",
    access: "known",
    id: "getLimits",
    tag: "operations",
    summary: "Get the size that a payload or a result can have now",
    responses: { 200: { description: "The limit", schema: limitsSchema } },
    handle: () => ({ valueBytesMax: takesLarge() ? valueBytesMax : SMALL_VALUE_BYTES_MAX }),
  });
}
