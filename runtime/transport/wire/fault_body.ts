/**
 * FaultBody: a Fault as the body of a message, and back.
 *
 * An unknown code, from a newer peer, becomes `timeout`: the only one that leaves the outcome open.
 * @module
 */
import { firstChars } from "../../cut.ts";
import { Fault, type FaultCode } from "../../fault.ts";

/** The body: `message` is the fault's, with its operation in front. */
export interface FaultBody {
  readonly op: string;
  readonly code: FaultCode;
  readonly message: string;
}

/** Every code; the compiler reports a missing one. */
const CODES: Readonly<Record<FaultCode, true>> = {
  "timeout": true,
  "unavailable": true,
  "full": true,
  "read-only": true,
  "overloaded": true,
  "corrupt": true,
  "mismatch": true,
};
/** Characters of a text that are kept, enough to read. */
const TEXT_CHARS_MAX = 2_000;

/** The body for `fault`. */
export function bodyOfFault({ op, code, message }: Fault): FaultBody {
  const prefix = `${op}: `;
  const text = message.startsWith(prefix) ? message.slice(prefix.length) : message;
  return { op: firstChars(op, TEXT_CHARS_MAX), code, message: firstChars(text, TEXT_CHARS_MAX) };
}

/** The fault in `body`; anything else becomes a `timeout`. */
export function faultOfBody(body: unknown): Fault {
  const { op, code, message } = (typeof body === "object" ? body ?? {} : {}) as Partial<FaultBody>;
  const known = typeof code === "string" && Object.hasOwn(CODES, code);
  return new Fault(typeof op === "string" ? op : "transport.ask", known ? code : "timeout", {
    message: typeof message === "string" ? message : "the peer reported an unknown error",
  });
}
