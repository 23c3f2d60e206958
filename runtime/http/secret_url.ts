/**
 * Marks requests whose address is a secret, such as that of a Slack channel.
 * @module
 */
import { context } from "../../deps.ts";

const MARK = Symbol("has a secret URL");

/** The spans of the requests that `send` makes have no path and no query. */
export function withSecretUrl<Result>(send: () => Result): Result {
  return context.with(context.active().setValue(MARK, true), send);
}

export function isUrlSecret(): boolean {
  return context.active().getValue(MARK) === true;
}
