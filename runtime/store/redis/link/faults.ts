/**
 * Faults: translates errors of Redis and of its client to the store's faults.
 *
 * The texts of every version are in testing/answers.ts.
 * @module
 */
import { certificateAdvice } from "../../../certificate_advice.ts";
import { Fault, type FaultCode } from "../../../fault.ts";

/** The meaning of refusals with a code: nothing was applied in all of these cases. */
const CODES: Readonly<Record<string, FaultCode>> = {
  OOM: "full",
  READONLY: "read-only",
  MISCONF: "read-only",
  LOADING: "unavailable",
  MASTERDOWN: "unavailable",
  CLUSTERDOWN: "unavailable",
  TRYAGAIN: "unavailable",
  MOVED: "unavailable",
  ASK: "unavailable",
  BUSY: "unavailable",
  NOREPLICAS: "unavailable",
  NOAUTH: "mismatch",
  WRONGPASS: "mismatch",
  NOPERM: "mismatch",
  DENIED: "mismatch",
};

/** Where a refusal's code is: at the beginning, or where a script of Redis 6.2 or the client quotes it. */
const CODE = [
  /^ERR Error running script [^]*: -([A-Z]+) /,
  / Last error: (?:ReplyError: )?([A-Z]+) /,
  /^([A-Z]+) /,
];

/** Refusals without a code; nothing was applied either. */
const TEXTS: readonly (readonly [RegExp, FaultCode])[] = [
  [/max number of clients|cluster is down|stale replica|non local key/, "unavailable"],
  [/killed by user/, "unavailable"],
  [/can't run this command|ACL failure|AUTH|unknown command|DB index/i, "mismatch"],
  // Upstash. A request or a record that is too large is the fault of one write, and stays `corrupt`.
  [/DB capacity quota exceeded/, "full"],
  [/max (daily )?requests? limit exceeded|max concurrent connections|rate-limited/, "unavailable"],
  // Dragonfly.
  [/undeclared key/, "mismatch"],
];

/**
 * The client's errors for commands that were never sent. "Connection is closed" and "max retries" are not among them:
 * those commands may have been sent, and applied.
 */
const UNSENT = /isn't writeable|isn't ready|^connect E|^getaddrinfo /;

/** What to do about some errors. Those of TLS are tried again: a server may be about to get its new certificate. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /fatal alert: (\w*Certificate|UnknownCA|DecryptError)/,
    "Redis needs a different client certificate: check store.tls.certFile",
  ],
  [/altnames/, "set store.tls.serverName to the name in its certificate"],
  [/DB capacity quota exceeded/, "raise the database's size limit in the Upstash console"],
  [
    /requests? limit exceeded|rate-limited/,
    "raise the database's plan or budget in the Upstash console",
  ],
  [/undeclared key/, "start Dragonfly with --default_lua_flags=allow-undeclared-keys"],
];

function withRemedy(message: string): string {
  const remedy = REMEDIES.find(([text]) => text.test(message))?.[1] ??
    certificateAdvice(message, "store.tls.caFile");
  return remedy === undefined ? message : `${message}; ${remedy}`;
}

/** The code of the refusal in `message`, such as `READONLY`; undefined when there is none. */
export function refusalCode(message: string): string | undefined {
  for (const place of CODE) {
    const code = place.exec(message)?.[1];
    if (code !== undefined) return code;
  }
  return undefined;
}

/**
 * Translates `error` for an operation. `writes`: without an answer it may have been applied; `refusal`: why there is no
 * connection, if the server or the network gave a reason.
 */
export function faultOf(
  op: string,
  error: unknown,
  { writes, refusal: why }: { readonly writes: boolean; readonly refusal?: Error | undefined },
): Fault {
  if (error instanceof Fault) return error;
  const message = withRemedy(error instanceof Error ? error.message : String(error));
  if (UNSENT.test(message)) {
    return new Fault(op, "unavailable", {
      message: `Redis is unreachable: ${why ? withRemedy(why.message) : message}`,
    });
  }
  const refusal = refusalCode(message);
  const code = CODES[refusal ?? ""] ??
    (refusal === "ERR" ? TEXTS.find(([text]) => text.test(message))?.[1] : undefined);
  if (code !== undefined) return new Fault(op, code, { message: `Redis: ${message}` });
  if (["ERR", "WRONGTYPE", "NOSCRIPT"].includes(refusal ?? "")) {
    return new Fault(op, "corrupt", { message: `Redis: ${message}`, cause: error });
  }
  return new Fault(op, writes ? "timeout" : "unavailable", { message: `Redis: ${message}` });
}
