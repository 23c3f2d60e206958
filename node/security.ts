/**
 * The node's authentication, authorization and audit log, as configured.
 * @module
 */
import { CONFIG_FILE_DEFAULT, describeProblems, type loadKeys } from "../config/load.ts";
import type { Config } from "../config/schema.ts";
import { Audit, type AuditSink } from "../gateway/audit/audit.ts";
import { AuditFile } from "../gateway/audit/audit_file_driver.ts";
import type { Security } from "../gateway/auth/guard.ts";
import { signInOf, type SignInOptions } from "./sign_in.ts";
import type { KeyEntry } from "../services/keys/key_ring.ts";
import { type KeyCache, NO_VALID_KEY } from "../services/keys/key_cache.ts";
import { keyReader } from "../gateway/auth/jwt/key_reader_driver.ts";
import { KeySource } from "../gateway/auth/jwt/key_source_driver.ts";
import { JwtVerifier } from "../gateway/auth/jwt/verifier_driver.ts";
import { RateLimiter } from "../services/rates/rate_limiter_driver.ts";
import type { Clock } from "../runtime/clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";

type AuditLine = Parameters<AuditSink>[0];

export interface NodeSecurity {
  readonly security: Security;
  /** Undefined: there is no audit log. */
  readonly audit: Audit | undefined;
  /** Continues in a new audit file of the same name: for rotation. */
  readonly reopen: () => void;
  /** Reads the configuration's keys again; if they can't be read, they stay as they are. */
  readonly readKeys: () => void;
  /** Writes pending audit lines. */
  readonly close: () => Promise<void>;
}

export interface NodeSecurityOptions extends SignInOptions {
  /** The accepted keys. */
  readonly keys: KeyCache;
  /** Reads the configuration's keys again, or returns what is wrong with them; absent: they never change. */
  readonly loadKeys?: (() => ReturnType<typeof loadKeys>) | undefined;
}

/** Throws when the audit file cannot be opened. */
export function openSecurity(options: NodeSecurityOptions): NodeSecurity {
  const { config: { security }, clock, log, gateways, keys } = options;
  const { jwt } = security;
  keys.setFileKeys(entriesOf(security.keys));
  return {
    security: {
      keys,
      jwt: jwt === null ? undefined : verifierOf(jwt, { clock, log }),
      signIn: signInOf(options),
      limiter: new RateLimiter({ clock, gateways }),
    },
    readKeys: () => readKeys(keys, options),
    ...openAudit(options, keys),
  };
}

/** For a node that asks for keys. It runs its jobs even if nobody can call it. */
export function warnIfLockedOut(
  { keys, config: { security }, log }: Pick<NodeSecurityOptions, "keys" | "config" | "log">,
): void {
  if (keys.hasValidKey || security.jwt !== null || security.oidc !== null) return;
  log("error", NO_VALID_KEY, { event: "keys.none" });
}

function entriesOf(keys: Config["security"]["keys"]): readonly KeyEntry[] {
  return keys.map(({ expires, ...key }) => ({ ...key, expiresMs: expires }));
}

function readKeys(cache: KeyCache, { log, loadKeys }: NodeSecurityOptions): void {
  const read = loadKeys?.();
  if (read === undefined) return;
  if ("problems" in read) {
    const error = describeProblems(read.problems);
    return log(
      "error",
      "could not reload the keys from the configuration; keeping the previous keys",
      {
        event: "keys.unreadable",
        error,
      },
    );
  }
  const { added, changed, removed } = cache.setFileKeys(entriesOf(read.keys));
  if (read.lacksFile && removed.length > 0) {
    log(
      "warn",
      `${CONFIG_FILE_DEFAULT} is missing, so its keys are revoked: ${
        removed.join(", ")
      }. Restore ` +
        "the file and send SIGHUP again. A node that is started with --config FILE keeps its " +
        "keys while that file is missing",
      { event: "config.warning" },
    );
  }
  const count = read.keys.length;
  log("info", `reloaded ${count} ${count === 1 ? "key" : "keys"} from the configuration`, {
    event: "keys.read",
    added,
    changed,
    removed,
  });
}

/** Without a setting, there is an audit log as soon as keys are required. */
function openAudit(
  { config: { security }, clock, log }: NodeSecurityOptions,
  keys: KeyCache,
): Pick<NodeSecurity, "audit" | "reopen" | "close"> {
  const where = security.audit ?? "log";
  const close = () => Promise.resolve();
  if (where === "none") return { audit: undefined, reopen: () => {}, close };
  if (where === "log") {
    const sink: AuditSink = (line) => log("info", "audited request", ecsOf(line));
    const wanted = () => security.audit !== null || keys.asked;
    return { audit: new Audit({ clock, sink, wanted }), reopen: () => {}, close };
  }
  const tell = (level: "info" | "error", message: string) =>
    log(level, message, { event: "audit.file" });
  const file = new AuditFile({ path: where.slice("file:".length), clock, tell });
  return {
    audit: new Audit({ clock, sink: (line) => file.write(line) }),
    reopen: () => file.reopen(),
    close: () => file.close(),
  };
}

const OUTCOMES: Readonly<Record<string, string>> = { done: "success", unknown: "unknown" };

/** An audit line with the field names of the log's schema. */
function ecsOf({ who, subject, from, target, status, outcome, ...rest }: AuditLine): AuditLine {
  return {
    "user.name": who,
    ...(subject !== undefined && { "user.id": subject }),
    "source.address": from,
    "url.path": target,
    "http.response.status_code": status,
    "event.outcome": OUTCOMES[String(outcome)] ?? "failure",
    outcome,
    ...rest,
  };
}

/** Reads the key set now, so that the first token need not wait. */
function verifierOf(
  { jwks, ...rules }: NonNullable<Config["security"]["jwt"]>,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): JwtVerifier {
  const failed = (why: string, cause?: unknown) =>
    log("warn", `cannot load the token issuer's key set: ${why}`, {
      event: "jwks.failed",
      jwks,
      why,
      ...(cause !== undefined && { error: cause }),
    });
  const keys = new KeySource({ clock, read: keyReader(jwks), failed });
  void keys.refreshIfStale();
  return new JwtVerifier(rules, { keys, clock });
}
