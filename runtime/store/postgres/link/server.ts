/**
 * Server: finds the host of a URL that takes writes, and connects to it.
 * @module
 */
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { certificateAdvice } from "../../../certificate_advice.ts";
import { encodingProblem } from "../../../certificate_encoding.ts";
import { PLAIN_PASSWORD, refusePlainPassword } from "../../../plain_password_driver.ts";
import { Fault, type FaultCode } from "../../../fault.ts";
import type { CredentialFiles } from "../../kind.ts";
import { Client, type PgClient } from "../deps.ts";
import { NEXT_HOST_MS, SERVER_VERSION_MIN } from "../limits.ts";
import SERVER from "../sql/server.sql" with { type: "text" };
import { type Address, type Host, hostName, parseAddress } from "./address.ts";
import { type Credentials, credentialsOf } from "./credentials.ts";
import { CA_SETTING, faultOf, stateOf } from "./faults.ts";

/** The errors of a handshake that the server has ended, or for which it has no protocol in common with us. */
const BROKEN_OFF = /alert|incompatible|disconnected|terminated|ECONNRESET|EPIPE/i;

/** The answer of sql/server.sql. */
export interface ServerFacts {
  readonly version: number;
  readonly versionName: string;
  readonly readOnly: boolean;
  readonly encoding: string;
  readonly isolation: string;
  /** Whether commits reach a disk. */
  readonly fsync: boolean;
  readonly synchronousCommit: string;
  readonly standbyNames: string;
  readonly role: string;
  readonly database: string;
  readonly pid: number;
}

/** An open connection to a suitable server. */
export interface Connection {
  readonly client: PgClient;
  readonly host: Host;
  readonly facts: ServerFacts;
  /** It leads to the server's process `facts.pid`, and not to a pooler. */
  readonly isDirect: boolean;
  /** Closes it with a reset. An orderly end would wait behind data that doesn't arrive, and so would the server. */
  reset(): void;
  /** The names of prepared statements, by their texts. Null behind a pooler, whose server connections lack them. */
  readonly prepared: Map<string, string> | null;
}

const UNBOUND = "store.url requires channel binding, but the server offers no SCRAM login over TLS";

const IN_PUBLIC =
  "store.url has schema=public, as Prisma's URLs do, so the store's tables are among the " +
  "application's, whose migrations may drop them; for a new store, remove that parameter";

const JSON_TYPE = 114;
/** Our own parsers, because inline handlers share the package's table of them. All but JSON stays text. */
const TYPES = { getTypeParser: (type: number) => type === JSON_TYPE ? JSON.parse : String };

/** The hosts of one URL. */
export class Server {
  readonly address: Address;
  readonly #credentials: Credentials;

  /** Throws a `mismatch` Fault if the URL or one of the files is invalid. */
  constructor(url: string, files: CredentialFiles, warn: (message: string) => void) {
    this.address = parseAddress(url, (name) => Deno.env.get(name) || undefined);
    this.#credentials = credentialsOf(this.address, files, warn);
    if (this.address.schema === "public") warn(IN_PUBLIC);
    for (const message of this.address.warnings) warn(message);
  }

  /** The schema's name as it is written in a statement. */
  get schema(): string {
    return `"${this.address.schema}"`;
  }

  /** Tries the hosts in their order, without waiting long for a silent one; rejects with a `Fault`. */
  async connect(signal: AbortSignal): Promise<Connection> {
    const decided = new AbortController();
    const ended = AbortSignal.any([signal, decided.signal]);
    const attempts: Promise<Connection>[] = [];
    let chosen: Connection | undefined;
    try {
      for (const host of this.address.hosts) {
        if (attempts.length > 0 && await oneSucceedsSoon(attempts)) break;
        attempts.push(this.#connectTo(host, ended));
      }
      return chosen = await Promise.any(attempts);
    } catch (error) {
      throw this.#faultOfAll((error as AggregateError).errors);
    } finally {
      decided.abort();
      for (const attempt of attempts) {
        attempt.then((other) => other === chosen || destroy(other.client), () => {});
      }
    }
  }

  async #connectTo(host: Host, signal: AbortSignal): Promise<Connection> {
    const ways = host.host.startsWith("/") ? [false as const] : this.#credentials.encryptions();
    let refusal: unknown;
    for (const ssl of ways) {
      try {
        return await this.#connectWith({ host, ssl, signal });
      } catch (error) {
        // What the server said about the login tells more than that it has no TLS.
        if (stateOf(refusal ?? {}) === undefined) refusal = error;
        if (!mayBeAboutTls(error)) throw error;
      }
    }
    throw refusal;
  }

  async #connectWith(
    { host, ssl, signal }: { host: Host; ssl: ConnectionOptions | false; signal: AbortSignal },
  ): Promise<Connection> {
    signal.throwIfAborted();
    const { user, database, options, applicationName, channelBinding, connectMs } = this.address;
    const password = this.#credentials.password();
    // The client binds the channel if it can, and otherwise goes on without.
    let isBound = false;
    const checkBinding = () => {
      if (!channelBinding) return;
      if (!isBound) throw new Fault("store.open", "mismatch", { message: UNBOUND });
      // The login is bound to the certificate, which proves nothing unless the server has its key (tls.SC1).
      const socket = client.connection.stream as TLSSocket;
      const problem = encodingProblem(socket.getPeerCertificate().raw);
      if (problem !== undefined) throw new Error(problem);
    };
    const client = new Client({
      ...host,
      user,
      database,
      options,
      ssl,
      password: !channelBinding ? password : () => {
        checkBinding();
        return password ?? Deno.env.get("PGPASSWORD");
      },
      application_name: applicationName,
      enableChannelBinding: channelBinding,
      keepAlive: this.address.keepAliveMs !== null,
      keepAliveInitialDelayMillis: this.address.keepAliveMs ?? 0,
      types: TYPES,
      pipeline: true, // The link decides how many statements are under way (postgres.PL4).
    });
    client.connection.on("authenticationSASL", ({ mechanisms }) => {
      isBound = ssl !== false && mechanisms.includes("SCRAM-SHA-256-PLUS");
    });
    const { stream: socket } = client.connection;
    const reset = () => {
      if (!host.host.startsWith("/")) socket.resetAndDestroy();
      destroy(client);
    };
    const givenUp = Promise.withResolvers<never>();
    const giveUp = () => {
      givenUp.reject(silence(connectMs));
      reset();
    };
    if (ssl === false && this.address.sslMode === undefined) {
      refusePlainPassword(client.connection, host.host, () => {
        givenUp.reject(new Fault("store.open", "mismatch", { message: PLAIN_PASSWORD }));
      });
    }
    const timer = setTimeout(giveUp, connectMs);
    signal.addEventListener("abort", giveUp);
    client.on("error", givenUp.reject);
    try {
      const facts = await Promise.race([factsOf(client), givenUp.promise]);
      checkBinding();
      checkServer(facts);
      // A pooler announces a process id of its own making.
      const isDirect = client.processID === facts.pid;
      return { client, host, facts, isDirect, reset, prepared: isDirect ? new Map() : null };
    } catch (error) {
      const isRefused = ssl && ssl.rejectUnauthorized && hasRefusedServer(client, error);
      destroy(client);
      // A `Fault` ends the attempts at this host: it must not get the password without TLS instead.
      throw isRefused ? faultOf("open", error) : error;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", giveUp);
    }
  }

  #faultOfAll(errors: readonly unknown[]): Fault {
    const faults = errors.map((error) => faultOf("open", error));
    const reasons = faults.map(({ message }, at) => {
      const reason = message.replace(/^store\.open: (PostgreSQL: )?/, "");
      return `PostgreSQL at ${hostName(this.address.hosts[at] as Host)}: ${reason}`;
    });
    // While one host may still come back, the node goes on trying.
    const code = (["unavailable", "read-only"] satisfies FaultCode[])
      .find((one) => faults.some((fault) => fault.code === one)) ?? "mismatch";
    return new Fault("store.open", code, { message: reasons.join(". ") });
  }
}

/** Closes a connection without waiting for the server. */
export function destroy(client: PgClient): void {
  client.connection.stream.destroy();
}

/** Throws a `Fault` unless the store can work on this server. */
export function checkServer(facts: ServerFacts): void {
  const refuse = (code: FaultCode, message: string) => {
    throw new Fault("store.open", code, { message });
  };
  if (facts.version < SERVER_VERSION_MIN) {
    refuse("mismatch", `the server has version ${facts.versionName}, and Orrery needs 14 or later`);
  }
  if (facts.readOnly) {
    refuse("read-only", "the server is a standby or read-only; store.url must lead to the primary");
  }
  if (facts.encoding !== "UTF8") {
    refuse("mismatch", `the database has the encoding ${facts.encoding}, and Orrery needs UTF8`);
  }
  if (facts.isolation !== "read committed") {
    refuse(
      "mismatch",
      `transactions are ${facts.isolation} by default; run: ALTER ROLE "${facts.role}" ` +
        "SET default_transaction_isolation = 'read committed'",
    );
  }
}

async function factsOf(client: PgClient): Promise<ServerFacts> {
  await client.connect();
  const { rows } = await client.query({ text: SERVER, values: [], rowMode: "array" });
  return rows?.[0]?.[0] as ServerFacts;
}

/** False when the last attempt has failed or is slow, and no other has succeeded. */
async function oneSucceedsSoon(attempts: readonly Promise<unknown>[]): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = setTimeout(resolve, NEXT_HOST_MS, false);
  for (const attempt of attempts) {
    attempt.then(() => resolve(true), () => attempt === attempts.at(-1) && resolve(false));
  }
  return await promise.finally(() => clearTimeout(timer));
}

/** Deno's words for a refused certificate change, so every failed handshake counts that the server hasn't broken off. */
function hasRefusedServer(client: PgClient, error: unknown): boolean {
  const socket = client.connection.stream as Partial<TLSSocket>;
  // The message of such a refusal may quote the certificate, so its words must not decide.
  if (socket.authorizationError) return true;
  return socket.encrypted === true && !socket.authorized && !BROKEN_OFF.test(String(error));
}

/** Tells whether the other way to connect, with or without TLS, could succeed. */
function mayBeAboutTls(error: unknown): boolean {
  // Even without a CA file, a certificate can be refused, as for channel binding.
  if (error instanceof Fault || certificateAdvice(error, CA_SETTING)) return false;
  const state = stateOf(error);
  if (state !== undefined) return state === "28000" || /SSL/.test((error as Error).message);
  return !["connect", "getaddrinfo"].includes((error as { syscall?: string }).syscall ?? "");
}

function silence(ms: number): Fault {
  return new Fault("store.open", "unavailable", { message: `no answer within ${ms / 1_000} s` });
}
