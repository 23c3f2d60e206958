/**
 * OidcClient: asks the identity provider: where people sign in, who came back, and whether he still may.
 *
 * Intuition: the protocol is a library's. Here is what it is asked, what is kept of an answer, and what its failures
 * mean to people: either the person is not let in, or the provider cannot be asked now.
 *
 * Invariant: auth.O2. At most `PROVIDER_ASKS_MAX` asks are under way,
 * and a provider that does not describe itself is left alone for `PROVIDER_FRESH_MS`, however many strangers come.
 * Source: OpenID Connect Core §3.1, Discovery, RP-Initiated Logout; RFC 7636 (PKCE), RFC 9700 (best practices).
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { PROVIDER_ANSWER_S, PROVIDER_ASKS_MAX, PROVIDER_FRESH_MS } from "../../limits.ts";
import type { openid } from "./deps.ts";
import { CALLBACK_PATH } from "./paths.ts";
import { claimAt, type Claims } from "./person.ts";
import { ProviderError, providerErrorOf, refusalError } from "./provider_error.ts";
import type { Tokens } from "./tokens.ts";

/** What the provider is, and what this program is to it. */
export interface OidcClientOptions {
  readonly issuer: string;
  readonly clientId: string;
  /** How the client's secret is sent; null: as the provider offers. */
  readonly clientAuthMethod: "client_secret_basic" | "client_secret_post" | null;
  /** Where browsers find this program, without a slash at its end. */
  readonly publicUrl: string;
  readonly scopes: readonly string[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly groupsClaim: string;
}

/** What the browser keeps while somebody signs in. */
export interface LoginState {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** What it said of somebody. */
export interface VerifiedIdentity {
  readonly claims: Claims;
  readonly tokens: Tokens;
}

/** What a provider is reached with. */
export interface OidcClientDeps {
  readonly clock: Pick<Clock, "wallMs" | "monotonicMs">;
  /** The client's secret; null: it has none. Rejects when it is not where it should be. */
  readonly secret: () => Promise<string | null>;
}

/** How far its clock may be from ours, s. */
const CLOCKS_APART_S = 30;
/** How long an access token is taken to hold that does not say. */
const ACCESS_S = 3_600;
/** Characters of an id token that still fits into an address. */
const HINT_CHARS_MAX = 4_000;
/** It offers Basic authentication, but doesn't decode what is sent by it. */
const GOOGLE = "accounts.google.com";

type Library = typeof openid;
interface DiscoveredProvider {
  readonly library: Library;
  readonly client: openid.Configuration;
  readonly secret: string | null;
}

/** An identity provider. */
export class OidcClient {
  #found: Promise<DiscoveredProvider> | undefined;
  #staleAtMs = -Infinity;
  #asking = 0;

  constructor(readonly rules: OidcClientOptions, private readonly deps: OidcClientDeps) {}

  /** Its name for people. */
  get host(): string {
    return new URL(this.rules.issuer).host;
  }

  /** Reads the provider's description, if that is to be done. Rejects with {@link ProviderError}, as all do. */
  async ready(): Promise<void> {
    await this.#find();
  }

  /** Where somebody signs in; `afresh`: as whoever he chooses, also if the provider knows him already. */
  begin({ afresh }: { readonly afresh: boolean }): Promise<{ flow: LoginState; url: URL }> {
    return this.#ask(async ({ library, client }) => {
      const { scopes, parameters } = this.rules;
      const verifier = library.randomPKCECodeVerifier();
      const flow = { state: library.randomState(), nonce: library.randomNonce(), verifier };
      const { prompt_values_supported: prompts } = client.serverMetadata();
      const chooses = Array.isArray(prompts) && prompts.includes("select_account");
      const url = library.buildAuthorizationUrl(client, {
        ...parameters,
        ...(afresh && { prompt: chooses ? "select_account" : "login" }),
        redirect_uri: this.#callback.href,
        scope: [...new Set(["openid", ...scopes])].join(" "),
        state: flow.state,
        nonce: flow.nonce,
        code_challenge: await library.calculatePKCECodeChallenge(verifier),
        code_challenge_method: "S256",
      });
      return { flow, url };
    });
  }

  /** Who came back with the query `search`. */
  finish(search: string, { state, nonce, verifier }: LoginState): Promise<VerifiedIdentity> {
    return this.#ask(async (found) => {
      const back = this.#callback;
      back.search = search;
      const answer = await found.library.authorizationCodeGrant(found.client, back, {
        expectedState: state,
        expectedNonce: nonce,
        pkceCodeVerifier: verifier,
        idTokenExpected: true,
      });
      const tokens = this.#tokensOf(answer);
      return { claims: await this.#withGroups(found, answer.claims() ?? {}, tokens), tokens };
    }, [new URLSearchParams(search).get("code")]);
  }

  /** What is to be said of `subject` now. Without a refresh token it may lack his groups: then nobody can tell. */
  renew(tokens: Tokens, subject: string): Promise<VerifiedIdentity> {
    return this.#ask(async (found) => {
      const { library, client } = found;
      if (tokens.refresh === null) {
        const claims = await this.#userInfo(found, tokens.access, subject);
        return { claims, tokens };
      }
      const answer = await library.refreshTokenGrant(client, tokens.refresh);
      const { refresh, id, ...access } = this.#tokensOf(answer);
      const next = { ...access, refresh: refresh ?? tokens.refresh, id: id ?? tokens.id };
      const claims: Claims = answer.claims() ?? { sub: subject };
      if (claims["sub"] !== subject) {
        throw new ProviderError("refused", "the identity provider returned a different user");
      }
      try {
        return { claims: await this.#withGroups(found, claims, next), tokens: next };
      } catch (error) {
        throw Object.assign(await this.#explained(error, found, [next.access]), { tokens: next });
      }
    }, [tokens.access, tokens.refresh]);
  }

  /** Where somebody signs out at the provider, too; null: it has no such place. */
  leave({ id }: Tokens): Promise<string | null> {
    return this.#ask(({ library, client }) => {
      if (client.serverMetadata().end_session_endpoint === undefined) return null;
      return library.buildEndSessionUrl(client, {
        post_logout_redirect_uri: `${this.rules.publicUrl}/`,
        // Cognito's name for it. Other providers ignore parameters that they don't know.
        logout_uri: `${this.rules.publicUrl}/`,
        ...(id !== null && id.length <= HINT_CHARS_MAX && { id_token_hint: id }),
      }).href;
    });
  }

  get #callback(): URL {
    return new URL(this.rules.publicUrl + CALLBACK_PATH);
  }

  #tokensOf(answer: openid.TokenEndpointResponse & openid.TokenEndpointResponseHelpers): Tokens {
    const { access_token: access, refresh_token: refresh = null, id_token: id = null } = answer;
    const accessUntilMs = this.deps.clock.wallMs() + (answer.expiresIn() ?? ACCESS_S) * 1_000;
    return { access, accessUntilMs, refresh, id };
  }

  /** Groups that are not in the id token are asked for: providers differ in where they tell them. */
  async #withGroups(
    found: DiscoveredProvider,
    claims: Claims,
    { access }: Tokens,
  ): Promise<Claims> {
    const isTold = claimAt(claims, this.rules.groupsClaim) !== undefined;
    if (isTold || found.client.serverMetadata().userinfo_endpoint === undefined) return claims;
    return { ...claims, ...await this.#userInfo(found, access, String(claims["sub"])) };
  }

  /** A 401 of this endpoint is always about the person's token, with or without a proper challenge. */
  async #userInfo(found: DiscoveredProvider, access: string, subject: string): Promise<Claims> {
    try {
      return await found.library.fetchUserInfo(found.client, access, subject);
    } catch (error) {
      const { cause, response = cause } = error as { cause?: unknown; response?: unknown };
      const explained = await this.#explained(error, found, [access]);
      if (!(response instanceof Response && response.status === 401)) throw explained;
      const { description } = explained;
      throw Object.assign(refusalError("invalid_token", this.host, error), { description });
    }
  }

  #explained(
    error: unknown,
    { library, secret }: Omit<DiscoveredProvider, "client">,
    tokens: readonly (string | null)[] = [],
  ): Promise<ProviderError> {
    return providerErrorOf(error, { host: this.host, library, secrets: [secret, ...tokens] });
  }

  /** `tokens`: those that `ask` sends, which no error may show. */
  async #ask<Result>(
    ask: (found: DiscoveredProvider) => Result | Promise<Result>,
    tokens: readonly (string | null)[] = [],
  ): Promise<Result> {
    if (this.#asking >= PROVIDER_ASKS_MAX) { // (auth.O2)
      throw new ProviderError("away", "Too many sign-ins are in progress. Try again.");
    }
    this.#asking++;
    try {
      const found = await this.#find();
      try {
        return await ask(found);
      } catch (error) {
        throw await this.#explained(error, found, tokens);
      }
    } finally {
      this.#asking--;
    }
  }

  /** The provider as it describes itself, or why it does not, as of the last seconds (auth.O2). */
  #find(): Promise<DiscoveredProvider> {
    const nowMs = this.deps.clock.monotonicMs();
    if (this.#found !== undefined && nowMs < this.#staleAtMs) return this.#found;
    this.#staleAtMs = nowMs + PROVIDER_FRESH_MS;
    return this.#found = this.#discover();
  }

  async #discover(): Promise<DiscoveredProvider> {
    const { issuer, clientId, clientAuthMethod } = this.rules;
    const { openid: library } = await import("./deps.ts");
    try {
      const secret = await this.deps.secret().catch((cause) => {
        throw new ProviderError("away", "The node cannot read its OIDC client secret.", cause);
      });
      const execute = issuer.startsWith("http:") ? [library.allowInsecureRequests] : [];
      const authenticate: openid.ClientAuth = (server, client, body, headers) => {
        // What a provider that says nothing takes, by the specification.
        const { token_endpoint_auth_methods_supported: taken = ["client_secret_basic"] } = server;
        const isBasic = clientAuthMethod === null
          ? taken.includes("client_secret_basic") && this.host !== GOOGLE
          : clientAuthMethod === "client_secret_basic";
        if (secret === null) library.None()(server, client, body, headers);
        else if (isBasic) headers.set("authorization", basicAuthorization(clientId, secret));
        else library.ClientSecretPost(secret)(server, client, body, headers);
      };
      const metadata = { [library.clockTolerance]: CLOCKS_APART_S };
      const options = { execute, timeout: PROVIDER_ANSWER_S };
      const client = await library.discovery(
        ...[new URL(issuer), clientId, metadata, authenticate, options] as const,
      );
      return { library, client, secret };
    } catch (error) {
      throw await this.#explained(error, { library, secret: null });
    }
  }
}

/**
 * RFC 6749 §2.3.1. The library also encodes `-`, `.`, `_` and `~`, which fails at providers that don't decode; left as
 * they are, they mean the same to all.
 */
function basicAuthorization(clientId: string, secret: string): string {
  return `Basic ${btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(secret)}`)}`;
}
