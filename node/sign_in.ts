/**
 * Users' sign-in on this node, as configured.
 * @module
 */
import type { Config } from "../config/schema.ts";
import type { Clock } from "../runtime/clock.ts";
import type { Nodes } from "../runtime/cluster/nodes_driver.ts";
import { SECRET_STORE, Secrets } from "../runtime/secrets/secrets_driver.ts";
import { hasRole } from "../config/roles.ts";
import { Cookies } from "../gateway/auth/oidc/cookies.ts";
import { OidcClient } from "../gateway/auth/oidc/oidc_client_driver.ts";
import { Sessions } from "../gateway/auth/oidc/sessions_driver.ts";
import { SignIn } from "../gateway/auth/oidc/sign_in_driver.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";

export interface SignInOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  /** The nodes that answer the API; undefined: this one is alone. */
  readonly gateways: Nodes | undefined;
  /** Where sessions are stored. */
  readonly system: ActorSystem;
}

/** Undefined: there are only keys. The provider is contacted now, so that a mistake is reported at once. */
export function signInOf(
  { config, clock, log, gateways, system }: SignInOptions,
): SignIn | undefined {
  const { oidc } = config.security;
  if (oidc === null || !hasRole(config, "gateway")) return undefined;
  const { clientSecret, contact } = oidc;
  const publicUrl = config.node.hosts.publicUrl ?? "";
  const secret = () => new Secrets(SECRET_STORE).readIf(clientSecret);
  const provider = new OidcClient({ ...oidc, publicUrl }, { clock, secret });
  const cookies = new Cookies(publicUrl);
  const randomBytes = (count: number) => crypto.getRandomValues(new Uint8Array(count));
  const sessions = new Sessions(oidc, {
    system,
    clock,
    provider,
    cookies,
    log,
    gateways,
    randomBytes,
  });
  const signIn = new SignIn({ provider, sessions, cookies, log, contact });
  void provider.ready().catch((error) => signIn.failed(error));
  return signIn;
}
