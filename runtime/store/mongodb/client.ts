/**
 * Client: the driver's client for a connection string and the files with passwords and certificates.
 * @module
 */
import { builtinModule } from "../../builtin_module_driver.ts";
import { Fault } from "../../fault.ts";
import { readCertificates, readCredential, readKeyPair } from "../../files/credentials_driver.ts";
import { serverCheck } from "../../server_check_driver.ts";
import { redactText } from "../../telemetry/redact.ts";
import type { CredentialFiles } from "../kind.ts";
import { MongoClient, type MongoClientOptions } from "./deps.ts";
import { CALL_MS, CONNECT_MS } from "./limits.ts";

/** For a URL that names none. */
const DEFAULT_DATABASE = "orrery";
/** Anywhere but in the value of a parameter. */
const SECOND_AT_SIGN = /^[^@?]*@[^?]*(\?[^=]*)?@/;
/** Older drivers needed the first two, and we replace the third. The driver would refuse them, or some of their values. */
const IGNORED_OPTION = /^(useNewUrlParser|useUnifiedTopology|readPreference)=/i;
/** These need packages that we lack. */
const UNSUPPORTED_MECHANISM = /^authMechanism=(MONGODB-AWS|GSSAPI)$/i;

/** What the files hold at one moment. */
export interface Secrets {
  readonly password?: string;
  readonly tls?: { ca?: string[]; cert?: string; key?: string; servername?: string };
}

/** Throws an error that names a file which can't be used. */
export function readSecrets({ passwordFile, tls }: CredentialFiles): Secrets {
  const { caFile, certFile, keyFile, serverName } = tls ?? {};
  return {
    ...(passwordFile && { password: readCredential(passwordFile) }),
    ...(tls && {
      tls: {
        ...(caFile && { ca: readCertificates(caFile).map(String) }),
        ...(certFile && keyFile && readKeyPair({ certFile, keyFile })),
        ...(serverName && { servername: serverName }),
      },
    }),
  };
}

/** The database that `url` names. */
export function databaseOf(url: string): string {
  const name = /^[^/]+\/\/[^/?]*\/([^?]+)/.exec(url)?.[1];
  return name === undefined ? DEFAULT_DATABASE : decodeURIComponent(name);
}

/** By this name the server tells the transactions of a store's nodes from all others. */
export function applicationName(database: string): string {
  return `orrery/${database}`;
}

/** Connects with its first command. Throws a `mismatch` Fault if the URL is not valid. */
export function clientFor(url: string, { password, tls }: Secrets, callMs = CALL_MS): MongoClient {
  try {
    // The driver would take the rest of the password for the host, look it up, and name it in its errors.
    if (SECOND_AT_SIGN.test(url)) throw new Error("write @ in the user name or password as %40");
    const mechanism = unsupportedMechanismOf(url);
    if (mechanism !== undefined) {
      throw refuse(
        `store.url has authMechanism=${mechanism}, which Orrery doesn't support: ` +
          "use a password, or a client certificate with authMechanism=MONGODB-X509",
      );
    }
    // These replace what the URL says.
    const options: MongoClientOptions = {
      appName: applicationName(databaseOf(url)),
      readPreference: "primary",
      serverSelectionTimeoutMS: CONNECT_MS,
      connectTimeoutMS: CONNECT_MS,
      socketTimeoutMS: callMs,
      waitQueueTimeoutMS: callMs,
      // What the store reads, it has written itself.
      enableUtf8Validation: false,
      ...(tls && tlsOptions(tls)),
    };
    const client = new MongoClient(withPassword(withoutIgnoredOptions(url), password), options);
    client.db(databaseOf(url));
    adjust(client.options);
    return client;
  } catch (error) {
    if (error instanceof Fault) throw error;
    const reason = redactText((error as Error).message.replaceAll(url, "store.url"));
    throw refuse(`store.url is not a valid MongoDB connection string: ${reason}`);
  }
}

function refuse(message: string): Fault {
  return new Fault("store.open", "mismatch", { message });
}

function unsupportedMechanismOf(url: string): string | undefined {
  const options = [...new URLSearchParams(/\?(.*)$/.exec(url)?.[1])];
  return options.find((option) => UNSUPPORTED_MECHANISM.test(option.join("=")))?.[1];
}

function withoutIgnoredOptions(url: string): string {
  return url.replace(/\?(.*)$/, (_, query: string) => {
    const kept = query.split("&").filter((option) => !IGNORED_OPTION.test(option));
    return kept.length === 0 ? "" : `?${kept.join("&")}`;
  });
}

/** Changes what the driver has made of the URL. Throws a `mismatch` Fault for what needs a package that we lack. */
function adjust(options: MongoClient["options"]): void {
  const { proxyHost, compressors, checkServerIdentity, autoSelectFamily = true } = options;
  if (proxyHost) {
    throw refuse("store.url has proxyHost, but Orrery can't use a SOCKS proxy: connect directly");
  }
  Object.assign(options, {
    // The list is an offer to the server, and zstd and snappy need native packages.
    compressors: compressors.filter((name) => name === "zlib" || name === "none"),
    checkServerIdentity: serverCheck(checkServerIdentity),
    // A name may have addresses of IPv6 and IPv4, of which only one kind works.
    autoSelectFamily,
  });
}

function tlsOptions({ servername, ...pem }: NonNullable<Secrets["tls"]>): MongoClientOptions {
  const secureContext = builtinModule("node:tls").createSecureContext(pem);
  return { tls: true, secureContext, ...(servername !== undefined && { servername }) };
}

function withPassword(url: string, password: string | undefined): string {
  if (password === undefined) return url;
  return url.replace(/:?@/, () => `:${encodeURIComponent(password)}@`);
}
