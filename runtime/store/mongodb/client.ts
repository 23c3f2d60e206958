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
/** Older drivers needed the first two, and we replace the read preference. The driver would refuse them, or some of their values. */
const IGNORED_OPTION =
  /^(useNewUrlParser|useUnifiedTopology|readPreference|readPreferenceTags|maxStalenessSeconds)=/i;
/** The driver skips them without TLS. */
const TLS_FILES = ["tlsCAFile", "tlsCertificateKeyFile"] as const;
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
    if (/^[^/]+\/\/[^/?]*\/[^?@]*=[^?@]*(\?|$)/.test(url)) {
      throw refuse(
        "store.url has an option in its database's name: begin the options with ?, or write = as " +
          "%3D to keep the jobs that nodes have stored with this URL",
      );
    }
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
    checkObeyed(client.options, url);
    adjust(client.options);
    return client;
  } catch (error) {
    if (error instanceof Fault) throw error;
    const { message } = error as Error;
    const unknown = unknownOptions(message, url);
    if (unknown) {
      throw refuse(`remove from store.url what MongoDB's driver doesn't know: ${unknown}`);
    }
    const reason = redactText(message.replaceAll(url, "store.url"));
    throw refuse(`store.url is not a valid MongoDB connection string: ${reason}`);
  }
}

function refuse(message: string): Fault {
  return new Fault("store.open", "mismatch", { message });
}

function optionsOf(url: string): [name: string, value: string][] {
  return [...new URLSearchParams(/\?(.*)$/.exec(url)?.[1])];
}

/** The names of the options that the driver's `message` has by their positions. */
function unknownOptions(message: string, url: string): string | undefined {
  const options = optionsOf(withoutIgnoredOptions(url));
  return /unsupported options, at position: (.*)/.exec(message)?.[1]?.split(", ").map(
    (position) => {
      const [name = "", value] = options[Number(position) - 1] ?? [];
      // Other text may be a part of a password.
      return value && /^[a-z_]{1,40}$/i.test(name)
        ? name
        : "an option without a plain name or a value";
    },
  ).join(", ");
}

/** Throws a `mismatch` Fault for an option that the driver takes, but that would have no effect. */
function checkObeyed(options: MongoClient["options"], url: string): void {
  const file = TLS_FILES.find((name) => options[name] !== undefined);
  if (file !== undefined && !options.tls) {
    throw refuse(`store.url has ${file}, but TLS is off: add tls=true, or remove ${file}`);
  }
  // Deno reads such a list, and then accepts the certificates on it.
  if (options.tlsCRLFile !== undefined || options.crl !== undefined) {
    throw refuse(
      "store.url names revoked certificates, which Orrery can't check: remove tlsCRLFile or crl",
    );
  }
  const database = databaseOf(url);
  if (optionsOf(url).some(([name, value]) => /^dbName$/i.test(name) && value !== database)) {
    throw refuse(
      `store.url has dbName, but its path names the store's database: remove dbName, and write ` +
        `/${database} to keep the jobs that nodes have stored with this URL`,
    );
  }
}

function unsupportedMechanismOf(url: string): string | undefined {
  return optionsOf(url).find((option) => UNSUPPORTED_MECHANISM.test(option.join("=")))?.[1];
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
