/**
 * Credentials: the client's options for passwords and certificates in files.
 *
 * Intuition: the client connects again by itself, and copies its options for every Sentinel and every server of a
 * cluster. So the options are objects that read their files when a connection uses them: a password when it is turned
 * into text, certificates when the TLS options are copied.
 * @module
 */
import type { ConnectionOptions } from "node:tls";
import { builtinModule } from "../../../builtin_module_driver.ts";
import { Fault } from "../../../fault.ts";
import {
  readCertificates,
  readCredential,
  readKeyPair,
  rereading,
} from "../../../files/credentials_driver.ts";
import { serverCheck } from "../../../server_check_driver.ts";
import type { CredentialFiles, TlsFiles } from "../../kind.ts";

/** They take the place of what the address says. */
export interface CredentialOptions {
  readonly password?: string;
  readonly sentinelPassword?: string;
  readonly tls?: ConnectionOptions;
}

type Warn = (message: string) => void;

/** Throws a `mismatch` Fault (`store.open`) when a file can't be used now; later problems go to `warn`. */
export function credentialOptions(
  { passwordFile, sentinelPasswordFile, tls }: CredentialFiles,
  warn: Warn,
): CredentialOptions {
  try {
    return {
      ...(passwordFile && { password: passwordIn(passwordFile, warn) }),
      ...(sentinelPasswordFile && { sentinelPassword: passwordIn(sentinelPasswordFile, warn) }),
      ...(tls && { tls: tlsOptions(tls, warn) }),
    };
  } catch (error) {
    throw new Fault("store.open", "mismatch", { message: (error as Error).message });
  }
}

function passwordIn(path: string, warn: Warn): string {
  return { toString: rereading(() => readCredential(path), warn) } as string;
}

function tlsOptions(
  { caFile, certFile, keyFile, serverName }: TlsFiles,
  warn: Warn,
): ConnectionOptions {
  const context = rereading(() =>
    builtinModule("node:tls").createSecureContext({
      ...(caFile !== null && { ca: readCertificates(caFile).map(String) }),
      ...(certFile !== null && keyFile !== null && readKeyPair({ certFile, keyFile })),
    }), warn);
  return {
    ...(serverName !== null && { servername: serverName }),
    checkServerIdentity: serverCheck(),
    get secureContext() {
      return context();
    },
  };
}
