/**
 * Credentials: checks API keys, certificates and secrets. No finding holds any of a secret.
 * @module
 */
import type { SecretSource } from "../../runtime/secrets/source.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import {
  type KeyPairFiles,
  readCertificates,
  readCredential,
  readKeyPair,
} from "../../runtime/files/credentials_driver.ts";
import { about } from "./about.ts";
import { error, type Finding, type Findings, ok, warning } from "../../runtime/finding.ts";

/** Less than tools that renew certificates leave, ms. */
const EXPIRES_SOON_MS = 14 * 86_400_000;

/** Everything of this kind that the configuration names. */
export async function* checkCredentials(config: Config, env: ConfigSources["env"]): Findings {
  const { node, store, security } = config;
  for (const { name, expires } of security.keys) {
    if (expires !== null) yield expiry("security.keys", `the key ${name}`, expires);
  }
  for (const [field, tls] of Object.entries({ "node.tls": node.tls, "store.tls": store.tls })) {
    const { certFile, keyFile } = tls ?? {};
    if (certFile && keyFile) yield* about(field, checkKeyPair(field, { certFile, keyFile }));
  }
  for (const [field, source] of secretsIn(config, [])) {
    if (source.kind === "file") yield* about(field, checkSecretFile(field, source.path));
    else if (!env[source.name]?.trim()) {
      yield error(field, `the variable ${source.name} is not set`);
    }
  }
}

/** Every secret below `value`, with its field, so that those of new sections are found too. */
function* secretsIn(value: unknown, path: readonly string[]): Generator<[string, SecretSource]> {
  const field = path.join(".").replace(/\.source$/, "");
  if (typeof value === "string" && /(password|secretKey)File$/i.test(field)) {
    yield [field, { kind: "file", path: value }];
  }
  if (typeof value !== "object" || value === null) return;
  if ("kind" in value && (value.kind === "file" || value.kind === "env")) {
    yield [field, value as SecretSource];
  }
  for (const [name, inner] of Object.entries(value)) yield* secretsIn(inner, [...path, name]);
}

function* checkKeyPair(field: string, files: KeyPairFiles): Generator<Finding> {
  readKeyPair(files);
  const [{ validFrom, validTo }] = readCertificates(files.certFile);
  yield Date.parse(validFrom) > Date.now()
    ? error(field, `${files.certFile} is not valid before ${validFrom}: is the clock right?`)
    : expiry(field, files.certFile, Date.parse(validTo));
  yield* checkSecretFile(field, files.keyFile);
}

function* checkSecretFile(field: string, path: string): Generator<Finding> {
  readCredential(path);
  if (((Deno.statSync(path).mode ?? 0) & 0o004) !== 0) {
    yield warning(field, `every user of this machine can read ${path}: run chmod o-r on it`);
  }
}

function expiry(field: string, what: string, atMs: number): Finding {
  const [day, leftMs] = [new Date(atMs).toISOString().slice(0, 10), atMs - Date.now()];
  if (leftMs <= 0) return error(field, `${what} expired on ${day}: replace it`);
  if (leftMs < EXPIRES_SOON_MS) return warning(field, `${what} expires on ${day}: replace it`);
  return ok(field, `${what} is valid until ${day}`);
}
