/**
 * The client against a stand-in on loopback that answers as Google, Entra ID and Cognito are reported to.
 * @module
 */
import assert from "node:assert/strict";
import { systemClock } from "../../../runtime/system/system_clock.ts";
import { Issuer } from "../testing/issuer.ts";
import { OidcClient, type OidcClientOptions } from "./oidc_client_driver.ts";
import { personOf } from "./person.ts";
import { ProviderError } from "./provider_error.ts";

const CLIENT_ID = "123-abc.apps.googleusercontent.com";
const SECRET = "GOCSPX-a_b~c";
const TOKENS = { access: "access-1", accessUntilMs: 0, refresh: "refresh-1", id: null };
const signer = await Issuer.create();

/** A provider that offers both methods of authentication, and doesn't decode what comes by Basic. */
function standIn(options: Partial<OidcClientOptions> = {}) {
  const answers: Record<string, () => Response> = {
    "/userinfo": () => Response.json({ sub: "7", email: "ann@x.test", email_verified: "true" }),
  };
  const methods: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { origin: iss, pathname } = new URL(request.url);
    const form = new URLSearchParams(await request.text());
    if (answers[pathname] !== undefined) return answers[pathname]();
    if (pathname !== "/token") {
      return Response.json({
        issuer: iss,
        authorization_endpoint: `${iss}/authorize`,
        token_endpoint: `${iss}/token`,
        userinfo_endpoint: `${iss}/userinfo`,
        end_session_endpoint: `${iss}/logout`,
        token_endpoint_auth_methods_supported: ["client_secret_post", "client_secret_basic"],
      });
    }
    const basic = request.headers.get("authorization")?.slice("Basic ".length);
    methods.push(basic ? "client_secret_basic" : "client_secret_post");
    const pair = basic ? atob(basic) : `${form.get("client_id")}:${form.get("client_secret")}`;
    if (pair !== `${CLIENT_ID}:${SECRET}`) return refusal("invalid_client", 401);
    const iat = Math.floor(Date.now() / 1_000);
    const claims = { iss, aud: CLIENT_ID, sub: "7", iat, exp: iat + 60, nonce: "n" };
    const id_token = await signer.sign(claims, "RS256");
    return Response.json({ access_token: "access-2", token_type: "Bearer", id_token });
  });
  const client = new OidcClient({
    issuer: `http://127.0.0.1:${server.addr.port}`,
    clientId: CLIENT_ID,
    clientAuthMethod: null,
    publicUrl: "https://orrery.test",
    scopes: [],
    parameters: {},
    groupsClaim: "groups",
    ...options,
  }, { clock: systemClock, secret: () => Promise.resolve(SECRET) });
  const signIn = () => client.finish("?code=c&state=s", { state: "s", nonce: "n", verifier: "v" });
  const failure = async (refresh: string | null = TOKENS.refresh) => {
    const error = await client.renew({ ...TOKENS, refresh }, "7").catch((error) => error);
    assert.ok(error instanceof ProviderError);
    return error;
  };
  return {
    client,
    answers,
    methods,
    signIn,
    failure,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

function refusal(error: string, status = 400, headers = {}): Response {
  const error_description = `AADSTS1: ${SECRET} or ${TOKENS.refresh} has expired`;
  return Response.json({ error, error_description }, { status, headers });
}

Deno.test("Google: signing in works by either method, and the setting chooses it", async () => {
  for (const clientAuthMethod of [null, "client_secret_basic", "client_secret_post"] as const) {
    await using provider = standIn({ clientAuthMethod });
    assert.equal((await provider.signIn()).claims["sub"], "7");
    assert.deepEqual(provider.methods, [clientAuthMethod ?? "client_secret_basic"]);
  }
});

Deno.test("Entra ID: refusals of the person end the session; outages and a wrong secret don't", async () => {
  await using provider = standIn();
  const { answers, failure } = provider;
  for (const status of [401, 503]) {
    for (const headers of [{}, { "www-authenticate": 'Basic realm="x"' }]) {
      if (status === 503 && "www-authenticate" in headers) continue;
      answers["/userinfo"] = () => new Response("no", { status, headers });
      for (const refresh of [null, TOKENS.refresh]) {
        assert.equal((await failure(refresh)).kind, status === 401 ? "refused" : "away");
      }
    }
  }
  const codes = {
    refused: ["interaction_required", "consent_required", "access_denied", "invalid_grant"],
    away: ["invalid_client", "unauthorized_client", "temporarily_unavailable"],
  };
  for (const [kind, code] of Object.entries(codes).flatMap(([k, all]) => all.map((c) => [k, c]))) {
    for (const challenge of [undefined, { "www-authenticate": 'Basic realm="x"' }]) {
      answers["/token"] = () => refusal(code!, challenge ? 401 : 400, challenge);
      const error = await failure();
      assert.equal(error.kind, kind, code);
      assert.equal(error.description, `${code}: AADSTS1: [redacted] or [redacted] has expired`);
    }
  }
});

Deno.test("Cognito: signing out has logout_uri, and the text true verifies an email address", async () => {
  await using provider = standIn();
  const { claims, tokens } = await provider.signIn();
  assert.equal(personOf(claims, "groups").name, "ann@x.test");
  assert.equal(personOf({ ...claims, email_verified: "false" }, "groups").name, "7");
  const { searchParams } = new URL(await provider.client.leave(tokens) ?? "");
  assert.equal(searchParams.get("logout_uri"), "https://orrery.test/");
  assert.equal(searchParams.get("client_id"), CLIENT_ID);
});
