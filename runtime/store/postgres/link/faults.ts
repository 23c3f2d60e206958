/**
 * Faults: translates errors of PostgreSQL, of a pooler and of the client to the store's faults.
 *
 * Invariant: postgres.PF1. A write counts as not applied only if the server refused it with an error that ends the
 * transaction. Whatever else happens to a statement that was sent is a `timeout`.
 * postgres.PF2. No fault holds an error's detail or context, which can quote stored data.
 * @module
 */
import { certificateAdvice } from "../../../certificate_advice.ts";
import { Fault, type FaultCode, LockFault } from "../../../fault.ts";
import type { ServerMessage } from "../deps.ts";

/** The SQLSTATE of a statement that has waited for a lock in vain. */
export const LOCK_TIMEOUT = "55P03";
const LOCK_ADVICE = "another transaction holds a lock in the store's tables: look in " +
  "pg_stat_activity for one that stays open, and end it";

/** By SQLSTATE or its class: the code, and what to do. */
const STATES: Readonly<Record<string, readonly [FaultCode, string?]>> = {
  "25006": ["read-only", "store.url must lead to the primary"],
  "28P01": ["mismatch", "check the password in store.url or store.passwordFile"],
  "28": ["mismatch", "check the user and sslmode in store.url, and the server's pg_hba.conf"],
  "3D000": ["mismatch", "create the database, or correct its name in store.url"],
  "3F000": ["mismatch", "if the store's schema was dropped, restart the node"],
  "42501": ["mismatch", "the role in store.url needs this right, see docs/reference/stores.md"],
  "42P07": ["mismatch", "give the store a schema of its own, with ?schema=NAME in store.url"],
  "42723": ["mismatch", "give the store a schema of its own, with ?schema=NAME in store.url"],
  "42": ["mismatch"],
  "53100": ["full"],
  "53300": ["unavailable", "a node needs 3 connections: raise the limit, or use a pooler"],
  "22": ["corrupt"],
  "23": ["corrupt"],
  "54": ["corrupt"],
  "XX001": ["corrupt"],
  "XX002": ["corrupt"],
};

/** For errors without a telling SQLSTATE: those of PgBouncer, of TLS and of the client. */
const TEXTS: readonly (readonly [RegExp, FaultCode, string])[] = [
  [
    /authentication failed|password must be a string|no such user/i,
    "mismatch",
    "check the user and the password in store.url or store.passwordFile",
  ],
  [/no such database/, "mismatch", "correct the database's name in store.url"],
  [/does not support SSL/, "mismatch", "turn on ssl in the server, or change sslmode in store.url"],
  // A server may be about to get its new certificate, so this is tried again, like every refused certificate.
  [/altnames/, "unavailable", "set store.tls.serverName to the name in its certificate"],
];

/** Where the authorities to trust are named. */
export const CA_SETTING = "sslrootcert in store.url, or store.tls.caFile,";

/** The SQLSTATE of `error`, if a server sent it. */
export function stateOf(error: unknown): string | undefined {
  const { severity, code } = error as ServerMessage;
  return severity === undefined ? undefined : code;
}

/** Tells whether the server refused the statement and rolled it back, and the connection is still of use. */
export function isRefusal(error: unknown): boolean {
  const state = stateOf(error);
  // Severities are translated, so the classes decide: a lost connection, a shutdown, a failing system.
  return state !== undefined && !/^(08|57P|58|XX000)/.test(state) &&
    !["FATAL", "PANIC"].includes((error as ServerMessage).severity ?? "");
}

/** Translates `error` of the operation `op`. `mayHaveWritten`: a statement that writes was sent. */
export function faultOf(op: string, error: unknown, mayHaveWritten = false): Fault {
  const name = `store.${op}`;
  if (error instanceof Fault) {
    return new Fault(name, error.code, { message: error.message.slice(error.op.length + 2) });
  }
  const text = messageOf(error);
  if (mayHaveWritten && !isRefusal(error)) { // (postgres.PF1)
    return new Fault(name, "timeout", { message: `PostgreSQL: ${text}` });
  }
  const state = stateOf(error) ?? "";
  if (state === LOCK_TIMEOUT) return new LockFault(name, `PostgreSQL: ${text}; ${LOCK_ADVICE}`);
  const known = STATES[state] ?? STATES[state.slice(0, 2)];
  const [code = "unavailable", advice = certificateAdvice(text, CA_SETTING)] = known ??
    TEXTS.find(([pattern]) => pattern.test(text))?.slice(1) as [FaultCode, string] | undefined ??
    [];
  return new Fault(name, code, { message: `PostgreSQL: ${text}${advice ? `; ${advice}` : ""}` });
}

function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return messageOf(error.errors[0]);
  const text = error instanceof Error ? error.message : String(error);
  return text.includes("password must be a")
    ? "authentication failed: no password was given"
    : text;
}
