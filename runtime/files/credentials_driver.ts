/**
 * Credentials: certificates, keys and passwords in files that may be replaced while a node runs.
 *
 * Invariant: files.CR1. No message holds any of a file's content.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import { builtinModule } from "../builtin_module_driver.ts";
import { TextError, trimmed } from "./text.ts";
import { isNotFound, readTextFileSync } from "./text_file_driver.ts";
import { RSA_BITS_MAX } from "../certificate_signature_driver.ts";

/** Where a certificate, with its chain, and its private key are. */
export interface KeyPairFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/** Their content, as PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The platform's TLS takes no shorter keys. */
const RSA_BITS_MIN = 2_048;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/g;

/** A file's text without white space around it; throws an error that names the file. */
export function readCredential(path: string): string {
  let text: string;
  try {
    text = trimmed(readTextFileSync(path));
  } catch (error) {
    if (error instanceof TextError) throw new Error(`${path} is not text`);
    const why = isNotFound(error) ? "there is no such file" : String(error);
    throw new Error(`${path} can't be read: ${why}`);
  }
  if (text === "") throw new Error(`${path} is empty`);
  return text;
}

/** The certificates in a PEM file, in their order; throws unless there is one, and all are complete. */
export function readCertificates(path: string): [X509Certificate, ...X509Certificate[]] {
  const { X509Certificate } = builtinModule("node:crypto");
  const [first = "", ...rest] = readCredential(path).match(CERTIFICATE) ?? [];
  try {
    return [new X509Certificate(first), ...rest.map((text) => new X509Certificate(text))];
  } catch {
    throw new Error(`${path} must contain complete PEM certificates (BEGIN CERTIFICATE)`);
  }
}

/** Throws unless the key belongs to the first certificate. */
export function readKeyPair({ certFile, keyFile }: KeyPairFiles): KeyPair {
  const { createPrivateKey } = builtinModule("node:crypto");
  const [chain, key] = [readCertificates(certFile), readCredential(keyFile)];
  if ((chain[0].toLegacyObject().bits ?? 0) > RSA_BITS_MAX) {
    throw new Error(`the key of ${certFile} is too long: use ${RSA_BITS_MAX} bits or fewer`);
  }
  let fits: boolean;
  try {
    fits = chain[0].checkPrivateKey(createPrivateKey(key));
  } catch {
    throw new Error(`${keyFile} must contain a PEM private key without a passphrase`);
  }
  if (!fits) throw new Error(`${keyFile} is not the key of the first certificate in ${certFile}`);
  if ((chain[0].publicKey.asymmetricKeyDetails?.modulusLength ?? Infinity) < RSA_BITS_MIN) {
    throw new Error(`${keyFile} is too short: RSA keys need ${RSA_BITS_MIN} bits or more`);
  }
  return { cert: chain.join("\n"), key };
}

/**
 * Reads now, which may throw, and again at each call of the result. That returns the last good value while files are
 * missing or half replaced, and warns once of each problem.
 */
export function rereading<Value>(read: () => Value, warn: (message: string) => void): () => Value {
  let value = read();
  let problem: string | undefined;
  return () => {
    try {
      value = read();
      problem = undefined;
    } catch (error) {
      const { message } = error as Error;
      if (message !== problem) warn(`${message}; the previous version stays in use`);
      problem = message;
    }
    return value;
  };
}
