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
import { ProviderError, providerErrorOf } from "./provider_error.ts";

/** What the provider is, and what this program is to it. */
export interface OidcClientOptions {
  readonly issuer: string;
  readonly clientId: string;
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

/** What the provider is asked with later. */
export interface Tokens {
  readonly access: string;
  readonly accessUntilMs: number;
  readonly refresh: string | null;
  /** Tells it at a sign-out who leaves. */
  readonly id: string | null;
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

type Library = typeof openid;
interface DiscoveredProvider {
  readonly library: Library;
  readonly client: openid.Configuration;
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
        ...{ state: flow.state, nonce: flow.nonce },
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
        ...{ expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier },
        idTokenExpected: true,
      });
      const tokens = this.#tokensOf(answer);
      return { claims: await this.#withGroups(found, answer.claims() ?? {}, tokens), tokens };
    });
  }

  /** What is to be said of `subject` now. Without a refresh token it may lack his groups: then nobody can tell. */
  renew(tokens: Tokens, subject: string): Promise<VerifiedIdentity> {
    return this.#ask(async (found) => {
      const { library, client } = found;
      if (tokens.refresh === null) {
        const claims = await library.fetchUserInfo(client, tokens.access, subject);
        return { claims, tokens };
      }
      const answer = await library.refreshTokenGrant(client, tokens.refresh);
      const { refresh, id, ...access } = this.#tokensOf(answer);
      const next = { ...access, refresh: refresh ?? tokens.refresh, id: id ?? tokens.id };
      const claims: Claims = answer.claims() ?? { sub: subject };
      if (claims["sub"] !== subject) throw new ProviderError("refused", "it is somebody else now");
      try {
        return { claims: await this.#withGroups(found, claims, next), tokens: next };
      } catch (error) {
        throw Object.assign(this.#explained(error, library), { tokens: next });
      }
    });
  }

  /** Where somebody signs out at the provider, too; null: it has no such place. */
  leave({ id }: Tokens): Promise<string | null> {
    return this.#ask(({ library, client }) => {
      if (client.serverMetadata().end_session_endpoint === undefined) return null;
      return library.buildEndSessionUrl(client, {
        post_logout_redirect_uri: `${this.rules.publicUrl}/`,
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
    { library, client }: DiscoveredProvider,
    claims: Claims,
    { access }: Tokens,
  ): Promise<Claims> {
    const isTold = claimAt(claims, this.rules.groupsClaim) !== undefined;
    if (isTold || client.serverMetadata().userinfo_endpoint === undefined) return claims;
    return {
      ...claims,
      ...await library.fetchUserInfo(client, access, String(claims["sub"])),
    };
  }

  #explained(error: unknown, library: Library): ProviderError {
    return providerErrorOf(error, { host: this.host, library });
  }

  async #ask<Result>(
    ask: (found: DiscoveredProvider) => Result | Promise<Result>,
  ): Promise<Result> {
    if (this.#asking >= PROVIDER_ASKS_MAX) { // (auth.O2)
      throw new ProviderError("away", "Too many people sign in at this moment. Try again.");
    }
    this.#asking++;
    try {
      const found = await this.#find();
      try {
        return await ask(found);
      } catch (error) {
        throw this.#explained(error, found.library);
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
    const { issuer, clientId } = this.rules;
    const { openid: library } = await import("./deps.ts");
    try {
      const secret = await this.deps.secret().catch((cause) => {
        throw new ProviderError("away", "The client secret of this Orrery cannot be read.", cause);
      });
      const execute = issuer.startsWith("http:") ? [library.allowInsecureRequests] : [];
      const authenticate: openid.ClientAuth = (server, client, body, headers) => {
        // What a provider that says nothing takes, by the specification.
        const { token_endpoint_auth_methods_supported: taken = ["client_secret_basic"] } = server;
        const way = secret === null
          ? library.None()
          : taken.includes("client_secret_basic")
          ? library.ClientSecretBasic(secret)
          : library.ClientSecretPost(secret);
        way(server, client, body, headers);
      };
      const metadata = { [library.clockTolerance]: CLOCKS_APART_S };
      const options = { execute, timeout: PROVIDER_ANSWER_S };
      const client = await library.discovery(
        ...[new URL(issuer), clientId, metadata, authenticate, options] as const,
      );
      return { library, client };
    } catch (error) {
      throw this.#explained(error, library);
    }
  }
}
