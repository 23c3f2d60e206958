/** Requests to an identity provider, tested with a real one, and the messages for users when it refuses. */
import assert from "node:assert/strict";
import { OidcClient, type OidcClientOptions } from "../../gateway/auth/oidc/oidc_client_driver.ts";
import { ProviderError } from "../../gateway/auth/oidc/provider_error.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import {
  CLIENT,
  IdentityProvider,
  PUBLIC_CLIENT,
  signInWithout,
} from "../support/identity_provider.ts";

/** The address that the provider redirects to; nothing listens there. */
const HERE = "http://127.0.0.1:9";

function clientOf(
  { url }: IdentityProvider,
  more: Partial<OidcClientOptions> = {},
  secret: string | null = CLIENT.secret,
): OidcClient {
  const rules: OidcClientOptions = {
    clientAuthMethod: null,
    issuer: url,
    clientId: CLIENT.id,
    publicUrl: HERE,
    groupsClaim: "groups",
    scopes: ["profile", "groups"],
    parameters: {},
    ...more,
  };
  return new OidcClient(rules, { clock: systemClock, secret: () => Promise.resolve(secret) });
}

async function failureOf(asked: Promise<unknown>): Promise<ProviderError> {
  const error = await asked.then(() => undefined, (error) => error);
  assert.ok(error instanceof ProviderError, String(error));
  assert.ok(!error.message.includes(CLIENT.secret));
  return error;
}

Deno.test("an identity provider accepts the client's requests", async (test) => {
  await using server = await IdentityProvider.start([HERE]);
  server.people.set("alice", ["ops"]);

  await test.step("a client signs people in with its secret, or by PKCE alone", async () => {
    for (const [clientId, secret] of [[CLIENT.id, CLIENT.secret], [PUBLIC_CLIENT, null]] as const) {
      const client = clientOf(server, { clientId }, secret);
      const { flow, url } = await client.begin({ afresh: false });
      const { search } = await signInWithout(url, "alice");
      const { claims, tokens } = await client.finish(search, flow);
      assert.deepEqual([claims["sub"], claims["groups"]], ["alice", ["ops"]]);
      server.people.set("alice", ["billing"]);
      const next = await client.renew(tokens, "alice");
      assert.deepEqual(next.claims["groups"], ["billing"]);
      server.people.set("alice", ["ops"]);
      assert.equal((await failureOf(client.renew(next.tokens, "bob"))).kind, "refused");
      const again = await failureOf(client.finish(search, flow));
      assert.deepEqual([again.kind, /no longer accepts this sign-in/.test(again.message)], [
        "refused",
        true,
      ]);
    }
  });

  await test.step("an answer to another request is refused", async () => {
    const client = clientOf(server);
    const { flow, url } = await client.begin({ afresh: false });
    const { search } = await signInWithout(url, "alice");
    for (const wrong of [{ state: "x" }, { nonce: "x" }, { verifier: "x".repeat(43) }]) {
      await failureOf(client.finish(search, { ...flow, ...wrong }));
    }
    const declined =
      `?error=access_denied&error_description=no&state=${flow.state}&iss=${server.url}`;
    const { kind, message } = await failureOf(client.finish(declined, flow));
    assert.deepEqual([kind, /access_denied: no/.test(message)], ["refused", true]);
  });

  await test.step("wrong settings and an unreachable provider are reported", async () => {
    const other = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => Response.json({ issuer: "https://id.example.com/main" }),
    );
    const cases: readonly [OidcClient, RegExp][] = [
      [clientOf(server, {}, "wrong"), /rejected Orrery's client credentials: invalid_client/],
      [clientOf(server, { issuer: `${server.url}/` + "realm" }), /sent an invalid OpenID/],
      [
        clientOf(server, { issuer: `http://127.0.0.1:${other.addr.port}` }),
        /reports its issuer as https:\/\/id\.example\.com\/main: security\.oidc\.issuer must match it exactly/,
      ],
    ];
    const tokens = { access: "a", accessUntilMs: 0, refresh: "r", id: null };
    for (const [client, reason] of cases) {
      const error = await failureOf(client.renew(tokens, "alice"));
      assert.match(error.message, reason);
      assert.equal(error.kind, "away");
    }
    await other.shutdown();
    server.hangUp();
    const away = await failureOf(clientOf(server).ready());
    assert.deepEqual([away.kind, /cannot be reached/.test(away.message)], ["away", true]);
  });
});
