/**
 * Oidc: the section `security.oidc`: users sign in to the dashboard through an identity provider.
 *
 * @module
 */
import { z } from "../../deps.ts";
import { isSecureTransport } from "../endpoint.ts";
import { namespace } from "../teams/namespace.ts";
import { duration, field, secretOf, secretVariable } from "../values.ts";
import { rateLimit, scopes } from "./grants.ts";

const MINUTE_MS = 60_000;
const SAFE_RULE = "must be https://…, or http://… on this machine";
const text = (charsMax: number) => z.string().min(1).max(charsMax);

const right = z.strictObject({
  scopes: field(scopes(), { description: "The group's scopes, as for a key." }),
  namespaces: field(z.array(namespace).min(1).max(100).nullable().default(null), {
    description: "The group's namespaces, as for a key; null: all.",
  }),
});

export const oidc = z.strictObject({
  issuer: field(z.string().max(2_000).refine(isSafeAddress, SAFE_RULE), {
    description:
      "The provider's issuer, as in its `/.well-known/openid-configuration`: `https://…` (`http://` only on this machine).",
  }),
  clientId: field(text(500), { description: "The client's id at the provider." }),
  clientSecretFile: field(text(2_000).nullable().default(null), {
    description: "File with the client's secret, if the client has one.",
  }),
  clientSecretEnv: field(
    secretVariable().nullable().default(null),
    { description: "Instead of the file: an environment variable `ORRERY_…`." },
  ),
  clientAuthMethod: field(
    z.enum(["client_secret_basic", "client_secret_post"]).nullable().default(null),
    {
      description:
        "How the secret is sent to the token endpoint; null: `client_secret_basic` if the provider offers it and is not Google.",
    },
  ),
  scopes: field(z.array(text(200)).max(50).default(["openid", "profile", "email"]), {
    description:
      "Requested scopes; `openid` is always included. Some providers need `groups` for groups, and `offline_access` for sessions that outlast an access token.",
  }),
  parameters: field(z.record(text(100), z.string().max(1_000)).default({}), {
    description:
      'More parameters for the authorization request, such as `{"access_type": "offline"}`.',
  }),
  groupsClaim: field(text(500).default("groups"), {
    description: "The claim with a user's groups, as a string or a list. Use a path such as " +
      "`realm_access.roles` for nested claims.",
  }),
  groups: field(
    z.record(text(500), right).refine((all) => Object.keys(all).length > 0, "must name a group"),
    {
      description:
        "Permissions by group. `*` is everyone who can sign in. A user in several groups " +
        "gets the permissions of all of them.",
    },
  ),
  contact: field(text(200).nullable().default(null), {
    description:
      "Whom to ask for access, shown to people who have none; null: the page refers them to " +
      "their administrator.",
  }),
  session: field(duration({ minMs: MINUTE_MS, maxMs: 43_200 * MINUTE_MS }).prefault("12h"), {
    description:
      "How long a session lasts at most, from the sign-in. Without a refresh token, it also " +
      "ends when the access token expires.",
    unit: "duration",
  }),
  recheck: field(duration({ minMs: 1_000, maxMs: 1_440 * MINUTE_MS }).prefault("5m"), {
    description:
      "How often the provider is asked whether a person's account and groups are still valid.",
    unit: "duration",
  }),
  rate: rateLimit("each person"),
}).refine(
  ({ clientSecretFile, clientSecretEnv }) => clientSecretFile === null || clientSecretEnv === null,
  { path: ["clientSecretFile"], message: "set only one of clientSecretFile and clientSecretEnv" },
).transform(({ session, recheck, clientSecretFile, clientSecretEnv, ...rest }) => ({
  ...rest,
  sessionMs: session,
  recheckMs: recheck,
  clientSecret: secretOf(clientSecretFile, clientSecretEnv),
}));

/** Codes, tokens and cookies sent over plain HTTP could be read and changed on their way. */
export function isSafeAddress(address: string): boolean {
  const url = URL.parse(address);
  if (url === null || url.username !== "" || url.search !== "" || url.hash !== "") return false;
  return isSecureTransport(url);
}
