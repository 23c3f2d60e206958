/**
 * LimitsRoute: `GET /limits`, for a client that must know of a refusal before it submits, as inside a transaction.
 * @module
 */
import { z } from "../../deps.ts";
import { type Route, route } from "../http/route.ts";

const limitsSchema = z.strictObject({
  valueBytesMax: z.int().meta({
    description: "Of a payload or a result, as JSON: `limits.valueKiB`.",
  }),
}).meta({ id: "Limits" });

export function limitsRoute(valueBytesMax: number): Route {
  return route({
    method: "GET",
    path: "/limits",
    access: "known",
    id: "getLimits",
    tag: "operations",
    summary: "Get the size that a payload or a result can have",
    responses: { 200: { description: "The limit", schema: limitsSchema } },
    handle: () => ({ valueBytesMax }),
  });
}
