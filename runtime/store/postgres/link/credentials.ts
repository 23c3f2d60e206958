/**
 * Credentials: the password and the TLS options of a connection. Files are read again for each connection, so they can
 * be replaced while a node runs.
 * @module
 */
import { existsSync } from "node:fs";
import { checkServerIdentity, type ConnectionOptions } from "node:tls";
import { Fault } from "../../../fault.ts";
import {
  readCertificates,
  readCredential,
  readKeyPair,
  rereading,
} from "../../../files/credentials_driver.ts";
import { serverCheck } from "../../../server_check_driver.ts";
import type { CredentialFiles } from "../../kind.ts";
import { type Address, allowsPlainText } from "./address.ts";

export interface Credentials {
  password(): string | undefined;
  /** The ways to connect, in the order in which they are tried; false: without TLS. */
  encryptions(): readonly (ConnectionOptions | false)[];
}

type Warn = (message: string) => void;

/** Throws a `mismatch` Fault (`store.open`) when a file can't be used now; later problems go to `warn`. */
export function credentialsOf(address: Address, files: CredentialFiles, warn: Warn): Credentials {
  const { passwordFile } = files;
  try {
    // Only once: a file that is missing while it is replaced must not end the checks.
    const sslRootCert = address.sslRootCert ?? homeAuthorityOf(address, files);
    return {
      password: passwordFile
        ? rereading(() => readCredential(passwordFile), warn)
        : () => address.password,
      encryptions: rereading(() => encryptionsOf({ ...address, sslRootCert }, files), warn),
    };
  } catch (error) {
    throw new Fault("store.open", "mismatch", { message: (error as Error).message });
  }
}

/** Where plain text is allowed, libpq answers a certificate that this file doesn't vouch for with plain text. */
function homeAuthorityOf(
  { homeRootCert, sslMode = "prefer" }: Address,
  { tls }: CredentialFiles,
): string | undefined {
  if (tls || allowsPlainText(sslMode) || homeRootCert === undefined) return undefined;
  return existsSync(homeRootCert) ? homeRootCert : undefined;
}

/** As libpq reads `sslmode`, except that `verify-*` trusts the public authorities if it has no others. */
function encryptionsOf(address: Address, { tls }: CredentialFiles): (ConnectionOptions | false)[] {
  const authority = tls?.caFile ?? address.sslRootCert;
  const mode = address.sslMode ?? (tls || authority === "system" ? "verify-full" : "prefer");
  if ((tls || authority === "system") && allowsPlainText(mode)) {
    const demand = tls ? "store.tls" : "sslrootcert=system";
    throw new Error(
      `${demand} needs TLS, but PGSSLMODE or store.url says ${mode}: add sslmode=verify-full to store.url`,
    );
  }
  if (mode === "disable") return [false];
  const [certFile, keyFile] = [tls?.certFile ?? address.sslCert, tls?.keyFile ?? address.sslKey];
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw new Error("store.url needs both sslcert and sslkey, or neither");
  }
  const ca = authority && authority !== "system" && readCertificates(authority).map(String);
  const serverName = tls?.serverName;
  const options: ConnectionOptions = {
    rejectUnauthorized: mode.startsWith("verify") || authority !== undefined,
    ...(ca && { ca }),
    ...(certFile && keyFile && readKeyPair({ certFile, keyFile })),
    checkServerIdentity: serverCheck((host, certificate) => {
      if (mode === "verify-full") return checkServerIdentity(serverName ?? host, certificate);
      // Any owner of a domain has a certificate of the public authorities, so with them the name always counts.
      return ca ? undefined : checkServerIdentity(host, certificate);
    }),
  };
  if (mode === "allow") return [false, options];
  return mode === "prefer" ? [options, false] : [options];
}
