/**
 * IdentityProvider: a real OpenID provider on this machine, with users whose groups a test changes.
 *
 * @module
 */
import { createServer, type Server } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Page } from "../browser/deps.ts";
import { Provider } from "../node/oidc/deps.ts";

/** The registration of this program. */
export const CLIENT = { id: "orrery", secret: "provider-s3cret" };
/** The same without a secret, only with PKCE. */
export const PUBLIC_CLIENT = "orrery-public";

/** Answers requests; the package brings no types. */
type Answers = { callback(): Parameters<Server["on"]>[1] };
type MakeProvider = new (issuer: string, options: unknown) => Answers;

/** The parts of an interaction that a consent needs. */
interface GrantContext {
  readonly oidc: {
    readonly client: { readonly clientId: string };
    readonly session: { readonly accountId: string };
    readonly provider: {
      readonly Grant: new (of: { clientId: string; accountId: string }) => {
        addOIDCScope(scope: string): void;
        save(): Promise<unknown>;
      };
    };
  };
}

/** A running provider. */
export class IdentityProvider implements AsyncDisposable {
  /** The groups of each user, by login; others cannot sign in. */
  readonly people = new Map<string, readonly string[]>();
  /** Whether it gives refresh tokens. */
  refreshes = true;
  /** The lifetime of access tokens, s. */
  accessS = 3_600;

  private constructor(private readonly server: Server, readonly url: string) {}

  /** Starts it for programs at these addresses. */
  static async start(programs: readonly string[]): Promise<IdentityProvider> {
    const server = createServer();
    await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const provider = new IdentityProvider(server, url);
    const about = {
      grant_types: ["authorization_code", "refresh_token"],
      redirect_uris: programs.map((program) => `${program}/sign-in/callback`),
      post_logout_redirect_uris: programs.map((program) => `${program}/`),
    };
    const answers = new (Provider as unknown as MakeProvider)(url, {
      clients: [
        { client_id: CLIENT.id, client_secret: CLIENT.secret, ...about },
        { client_id: PUBLIC_CLIENT, token_endpoint_auth_method: "none", ...about },
      ],
      claims: { openid: ["sub"], profile: ["preferred_username"], groups: ["groups"] },
      findAccount: (_: unknown, login: string) => provider.#account(login),
      loadExistingGrant: consentOf,
      issueRefreshToken: () => Promise.resolve(provider.refreshes),
      ttl: { AccessToken: () => provider.accessS },
      cookies: { keys: ["only for tests"] },
    });
    // Its pages would load a font from the internet.
    server.on("request", (_, response) => {
      response.setHeader("content-security-policy", "style-src 'unsafe-inline'");
    });
    server.on("request", answers.callback());
    return provider;
  }

  /** From now on it closes every connection; the port stays in use. */
  hangUp(): void {
    this.server.on("connection", (connection: Socket) => connection.destroy());
    this.server.closeAllConnections();
  }

  #account(login: string) {
    const groups = this.people.get(login);
    return groups && {
      accountId: login,
      claims: () => ({ sub: login, preferred_username: `${login}@example.com`, groups }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((closed) => this.server.close(closed));
  }
}

/** Fills in the provider's form. */
export async function signInAs(page: Page, login: string): Promise<void> {
  await page.locator('input[name="login"]').fill(login);
  await page.locator('input[name="password"]').fill("any");
  await page.locator('button[type="submit"]').click();
}

/** Signs `login` in like a browser that was sent to `start`; returns the address that the provider redirects to. */
export async function signInWithout(start: URL, login: string): Promise<URL> {
  const cookies = new Map<string, string>();
  let next = start;
  let form: URLSearchParams | undefined;
  while (next.origin === start.origin) {
    const cookie = [...cookies].map((pair) => pair.join("=")).join("; ");
    const response = await fetch(next, {
      ...(form !== undefined && { method: "POST", body: form }),
      headers: { cookie },
      redirect: "manual",
    });
    await response.body?.cancel();
    for (const set of response.headers.getSetCookie()) {
      const [name = "", value = ""] = set.split(";")[0]!.split("=");
      cookies.set(name, value);
    }
    const location = response.headers.get("location");
    // No redirect: it is the form.
    form = location === null
      ? new URLSearchParams({ prompt: "login", login, password: "any" })
      : undefined;
    next = location === null ? next : new URL(location, next);
  }
  return next;
}

/** Every user consents to every request. */
async function consentOf({ oidc: { client, session, provider } }: GrantContext) {
  const { clientId } = client;
  const grant = new provider.Grant({ clientId, accountId: session.accountId });
  grant.addOIDCScope("openid profile groups offline_access");
  await grant.save();
  return grant;
}
