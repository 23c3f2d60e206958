/**
 * The gateway's log.
 * @module
 */

/** Tells the operator something; `fields` are JSON. */
export type GatewayLog = (
  level: "info" | "warn" | "error",
  message: string,
  fields: Readonly<Record<string, unknown>>,
) => void;
