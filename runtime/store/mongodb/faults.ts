/**
 * Faults: translates errors of MongoDB and its driver to the store's faults.
 *
 * Nothing is applied before a commit is sent, so only a commit can end as `timeout` (connection.ts). No fault has a
 * cause, because the driver's errors hold the documents that were sent.
 * @module
 */
import { certificateAdvice } from "../../certificate_advice.ts";
import { Fault, type FaultCode } from "../../fault.ts";
import { redactText } from "../../telemetry/redact.ts";
import { SERVER_VERSION_MIN } from "./limits.ts";

/** The parts of the driver's errors that matter here. */
interface DriverError extends Error {
  readonly code?: number | string;
  readonly errorLabels?: readonly string[];
  /** Of a failed choice of a server: what is known of each. */
  readonly reason?: { readonly servers?: ReadonlyMap<string, { readonly type: string }> };
}

/** The server's error codes. */
const CODE = {
  unauthorized: 13,
  authenticationFailed: 18,
  writeConflict: 112,
  userWritesBlocked: 371,
  atlas: 8000,
  documentTooLarge: 10334,
  duplicateKey: 11000,
  interrupted: 11601,
  outOfDiskSpace: 14031,
  updateTooLarge: 17419,
} as const;

/** The message for a server that was started with `--replSet`, and knows of no set. */
export const NOT_INITIATED =
  "MongoDB's replica set is not initiated: run `rs.initiate()` in mongosh";

const SERVER_ERRORS = /^Mongo(Server|BulkWrite|WriteConcern)Error$/;

/** What to do about some errors of connections. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/altnames|NotValidForName/, "set store.tls.serverName to the name in its certificate"],
  [
    /alert.*(certificate|unknown.?ca)/i,
    "MongoDB needs a different client certificate: check store.tls.certFile",
  ],
  [
    /connection \S+ to \S+ closed/,
    "if it requires TLS, add tls=true to store.url; if it requires a client certificate, check " +
    "store.tls.certFile",
  ],
  [
    /getaddrinfo/,
    "the names by which the replica set knows its members must resolve here; for a single member, " +
    "add directConnection=true to store.url",
  ],
  [/querySrv/, "check the host name in store.url"],
];

/** Tells whether another transaction was in the way. */
export function isConflict(error: unknown): boolean {
  const { code } = error as DriverError;
  return code === CODE.writeConflict || code === CODE.duplicateKey;
}

/** Tells whether the transaction is known to be aborted, and may succeed when it is repeated. */
export function isTransient(error: unknown): boolean {
  const { errorLabels = [] } = error as DriverError;
  return errorLabels.includes("TransientTransactionError");
}

/** Tells whether another node has taken the transaction for abandoned. */
export function wasKilled(error: unknown): boolean {
  return (error as DriverError).code === CODE.interrupted;
}

/** The fault of a call that has applied nothing. Errors that aren't MongoDB's are bugs, and are thrown. */
export function faultOf(op: string, error: unknown, database: string): Fault {
  if (error instanceof Fault) return error;
  if (error instanceof TypeError || !(error instanceof Error)) throw error;
  const [code, message] = meaningOf(error, database);
  return new Fault(op, code, { message: redactText(message) });
}

function meaningOf(error: DriverError, database: string): [FaultCode, string] {
  const { code, message } = error;
  if (code === CODE.authenticationFailed || /^bad auth/.test(message)) {
    return [
      "mismatch",
      "MongoDB refused the user name or password: check them, and add authSource=admin to " +
      "store.url if the user was created in the database admin",
    ];
  }
  if (code === CODE.unauthorized && /requires authentication/.test(message)) {
    return ["mismatch", "MongoDB requires a user name and password: add them to store.url"];
  }
  // The server's message would quote the command, with the jobs in it.
  if (code === CODE.unauthorized || /^user is not allowed/.test(message)) {
    return ["mismatch", missingRight(database)];
  }
  if (code === CODE.documentTooLarge || code === CODE.updateTooLarge) {
    return ["corrupt", "a record is larger than the 16 MiB that a MongoDB document may have"];
  }
  if (code === CODE.outOfDiskSpace || (code === CODE.atlas && /space quota/.test(message))) {
    return ["full", `MongoDB has no space left: ${message}`];
  }
  if (code === CODE.userWritesBlocked) return ["read-only", `MongoDB blocks writes: ${message}`];
  if (/hint provided does not correspond/.test(message)) {
    return ["mismatch", "an index of orrery_actors is missing: restart the node to create it"];
  }
  if (/reports maximum wire version/.test(message)) return ["mismatch", tooOld("the server")];
  if (isConflict(error)) return ["unavailable", "another transaction in MongoDB was in the way"];
  if (SERVER_ERRORS.test(error.name)) return ["unavailable", `MongoDB: ${message}`];
  return ["unavailable", unreachable(error)];
}

function unreachable({ message, reason }: DriverError): string {
  const types = Array.from(reason?.servers?.values() ?? [], ({ type }) => type);
  if (types.some((type) => /^RS(Secondary|Arbiter|Other)$/.test(type))) {
    return "MongoDB has no primary: check that a majority of the replica set's members is running";
  }
  if (types.includes("RSGhost")) return NOT_INITIATED;
  if (reason?.servers?.size === 0) {
    return "no server in store.url is a member of the replica set that it names: check " +
      "replicaSet=, or leave it out";
  }
  const remedy = REMEDIES.find(([text]) => text.test(message))?.[1] ??
    certificateAdvice(message, "store.tls.caFile");
  return `MongoDB is unreachable: ${message}${remedy === undefined ? "" : `; ${remedy}`}`;
}

/** The message for a user who lacks a right. */
export function missingRight(database: string): string {
  return `the MongoDB user needs the role readWrite on the database ${database}`;
}

/** The message for a server that is too old. */
export function tooOld(server: string): string {
  return `${server} is too old: upgrade to MongoDB ${SERVER_VERSION_MIN}.0 or later`;
}
