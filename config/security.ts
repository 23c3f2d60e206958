/**
 * Security: the section `security`: access to the API, rate limits, and the audit log.
 *
 * @module
 */
import { z } from "../deps.ts";
import { isSecureTransport } from "./endpoint.ts";
import { rateLimit, scopes } from "./security/grants.ts";
import { oidc } from "./security/oidc.ts";
import { namespace } from "./teams/namespace.ts";
import { duration, field, instant, name, secretVariable } from "./values.ts";

const key = z.strictObject({
  name: field(name(), {
    description: "The key's name, as shown in the audit log.",
    relation: "Unique among the keys.",
  }),
  sha256: field(z.string().regex(/^[0-9a-f]{64}$/, "must be 64 lowercase hex digits"), {
    description: "SHA-256 of the key in hex.",
  }),
  scopes: field(scopes(), {
    description: "The key's permissions; see docs/reference/security.md.",
  }),
  namespaces: field(z.array(namespace).min(1).max(100).nullable().default(null), {
    description: "Namespaces that the key can use: `billing` covers the queues `billing` and " +
      "`billing.…`; null: all.",
  }),
  expires: field(instant().nullable().prefault(null), {
    description: "When the key expires, such as `2027-01-01T00:00:00Z`; null: never.",
  }),
  rate: rateLimit("the key"),
  auditReads: field(z.boolean().default(false), {
    description: "Also log reads in the audit log.",
  }),
  handlers: field(z.array(z.string().min(1).max(100)).min(1).max(100).nullable().default(null), {
    description:
      "Handlers whose jobs the key may submit, run or change; null: all. Reading, cancelling " +
      "and purging aren't restricted.",
  }),
  queue: field(namespace.nullable().default(null), {
    description:
      "The queue of the key's jobs if neither the request nor the handler names one; null: " +
      "`default`.",
  }),
  waitingMax: field(z.int().min(1).nullable().default(null), {
    description:
      "Refuse the key's submissions with 429 while this many jobs wait in its namespaces (or in " +
      "all queues, if it has none), whoever submitted them; null: no limit.",
    unit: "jobs",
  }),
});

const jwt = z.strictObject({
  jwks: field(
    z.string().max(2_000).refine(isKeySetPlace, "must be https://… or the path of a file"),
    {
      description:
        "The issuer's public keys: a file or an `https://` URL (`http://` only on this machine).",
    },
  ),
  issuer: field(z.string().min(1).max(2_000), { description: "The required `iss`." }),
  audience: field(z.string().min(1).max(2_000), {
    description: "The required `aud`, or the `client_id` of Cognito's access tokens.",
  }),
  algorithms: field(
    z.array(z.enum(["RS256", "ES256", "EdDSA"])).min(1).default(["RS256", "ES256", "EdDSA"]),
    { description: "Accepted signature algorithms." },
  ),
  scopesClaim: field(z.string().min(1).max(200).default("scope"), {
    description: "The claim with the scopes: text separated by spaces, or a list.",
  }),
  scopePrefix: field(z.string().max(200).default("orrery:"), {
    description:
      "The prefix of scopes in tokens, as in `orrery:read`. Scopes without it are ignored.",
  }),
  namespacesClaim: field(z.string().min(1).max(200).nullable().default(null), {
    description:
      "The claim with the namespaces, which every token must then have; null: tokens are not limited.",
  }),
  leeway: field(duration({ minMs: 0, maxMs: 300_000 }).prefault("30s"), {
    description: "Tolerated difference between the issuer's clock and the node's.",
    unit: "duration",
  }),
  rate: rateLimit("each subject"),
}).transform(({ leeway, ...rest }) => ({ ...rest, leewayMs: leeway }));

const encryption = z.strictObject({
  keyFile: field(z.string().min(1).optional(), {
    description:
      "File with one key on each line, of 32 characters or more. The first encrypts, and all decrypt. Changes apply within a second.",
  }),
  keyEnv: field(secretVariable().optional(), {
    description:
      "Instead of the file: an environment variable `ORRERY_…`, with spaces between keys.",
  }),
  decrypt: field(z.boolean().default(false), {
    description: "Decrypt stored secrets and stop encrypting. Nodes log `secrets.rewritten` when " +
      "they have decrypted the secrets.",
  }),
}).refine(({ keyFile, keyEnv }) => (keyFile === undefined) !== (keyEnv === undefined), {
  path: ["keyFile"],
  message: "set exactly one of keyFile and keyEnv",
}).transform(({ keyFile, keyEnv = "", decrypt }) => ({
  source: keyFile === undefined
    ? { kind: "env" as const, name: keyEnv }
    : { kind: "file" as const, path: keyFile },
  decrypt,
}));

export const security = z.strictObject({
  keys: field(z.array(key).max(1_000).prefault([]), {
    description:
      "API keys, made by `orrery key create`. Reloaded on SIGHUP. Once a node has had keys, `security.jwt` or `security.oidc`, its store goes on requiring authentication.",
    relation: "Use the same value on all nodes.",
  }),
  jwt: field(jwt.nullable().prefault(null), {
    description: "Accept JWTs from an identity provider; null: off.",
  }),
  oidc: field(oidc.nullable().prefault(null), {
    description: "Let people sign in to the dashboard with OpenID Connect; null: off.",
  }),
  audit: field(
    z.string().regex(/^(log|none|file:[^\0]+)$/, "must be log, none or file:PATH").nullable()
      .default(null),
    {
      description:
        "Where the audit log goes: `log`, `none` or `file:PATH`. null: `log` if requests need keys, otherwise `none`.",
      relation: "`log` needs `log.level` `info` or `debug`.",
    },
  ),
  curve: field(
    z.strictObject({ secretKeyFile: z.string().min(1), allowed: z.array(z.string()).default([]) })
      .nullable().default(null),
    {
      description:
        "Encrypts and authenticates links between nodes; null: off. `secretKeyFile` names the " +
        "cluster key from `orrery keygen`, and `allowed` lists further public keys that may " +
        "connect.",
    },
  ),
  encryption: field(encryption.nullable().prefault(null), {
    description:
      "Encrypt the addresses and secrets of webhooks and alert channels in the store; null: " +
      "off.",
    relation: "Use the same keys on all nodes.",
  }),
  insecure: field(z.boolean().default(false), {
    description:
      "Lets the node listen beyond loopback, or have a public name, without keys, so that anyone " +
      "who can reach it can do anything.",
    relation:
      "If the store has ever required keys, JWTs or sign-in, requests must still authenticate.",
  }),
}).prefault({});

/** Keys that could be replaced on their way prove nothing. */
function isKeySetPlace(text: string): boolean {
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(text)) return text.length > 0 && !text.includes("\0");
  const url = URL.parse(text);
  return url !== null && url.username === "" && isSecureTransport(url);
}
