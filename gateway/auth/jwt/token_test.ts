import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import type { Principal } from "../../../services/access/permissions.ts";
import { Problem } from "../../http/problem.ts";
import { encoded, Issuer } from "../testing/issuer.ts";
import { KeySource } from "./key_source_driver.ts";
import { JWT_ALGORITHMS, type JwtRules, looksLikeJwt, principalOf as holderOf } from "./token.ts";
import { JwtVerifier } from "./verifier_driver.ts";

const NOW_MS = Date.UTC(2027, 0, 1);
const NOW_S = NOW_MS / 1_000;
const RULES: JwtRules = {
  issuer: "https://id.example",
  audience: "orrery",
  algorithms: JWT_ALGORITHMS,
  scopesClaim: "scope",
  scopePrefix: "orrery:",
  namespacesClaim: null,
  leewayMs: 30_000,
  rate: null,
};
const CLAIMS = {
  iss: "https://id.example",
  aud: "orrery",
  sub: "alice",
  exp: NOW_S + 60,
  scope: "openid orrery:read orrery:write",
};
const issuer = await Issuer.create();
const clock = new VirtualClock(NOW_MS);
const keys = new KeySource({ clock, read: () => issuer.keySet(), failed: assert.fail });

const verify = async (token: string, rules = RULES) =>
  await new JwtVerifier(rules, { keys, clock }).verify(token);
const principalOf = async (claims: Record<string, unknown>, rules = RULES): Promise<Principal> => {
  const found = await verify(await issuer.sign({ ...CLAIMS, ...claims }), rules);
  return found instanceof Problem ? assert.fail(found.detail) : found;
};
/** Why a token is refused; null: it is not. */
const whyNot = async (claims: Record<string, unknown>, rules = RULES): Promise<string | null> => {
  const found = await verify(await issuer.sign({ ...CLAIMS, ...claims }), rules);
  return found instanceof Problem ? found.detail : null;
};
const whyNotHeader = async (header: Record<string, unknown>, rules = RULES) => {
  const found = await verify(await issuer.sign(CLAIMS, "RS256", header), rules);
  return found instanceof Problem ? found.detail : null;
};

Deno.test("tokens of none, symmetric and unlisted algorithms are refused (auth.T1)", async () => {
  const others = ["none", "None", "NONE", "HS256", "HS512", "RS512", "PS256", "es256"];
  for (const alg of others) assert.match(await whyNotHeader({ alg }) ?? "", /algorithm/, alg);
  for (const alg of ["", null, 5, undefined, ["RS256"], { RS256: 1 }]) {
    assert.match(await whyNotHeader({ alg }) ?? "", /not a signed JWT/, JSON.stringify(alg));
  }
  assert.match(await whyNotHeader({}, { ...RULES, algorithms: ["ES256"] }) ?? "", /algorithm/);
  assert.equal(await whyNotHeader({}), null);
});

Deno.test("tokens with a header that is not understood are refused", async () => {
  for (const typ of ["JWT", "jwt", "at+jwt", "application/at+jwt"]) {
    assert.equal(await whyNotHeader({ typ }), null, typ);
  }
  const broken: readonly [Record<string, unknown>, RegExp][] = [
    [{ crit: ["exp"] }, /crit/],
    [{ crit: [] }, /not a signed JWT/],
    [{ crit: ["b64"], b64: false }, /not a signed JWT/],
    [{ typ: "JWE" }, /type/],
    [{ typ: "logout+jwt" }, /type/],
    [{ typ: 5 }, /type/],
    [{ kid: 5 }, /signing key is unknown/],
    [{ kid: "k".repeat(201) }, /signing key is unknown/],
  ];
  for (const [header, why] of broken) {
    assert.match(await whyNotHeader(header) ?? "", why, JSON.stringify(header).slice(0, 80));
  }
});

Deno.test("texts that are no signed token are refused", async () => {
  const good = await issuer.sign(CLAIMS, "RS256");
  const [head = "", body = "", tail = ""] = good.split(".");
  const broken = [
    ...["", ".", "..", head, `${head}.${body}`, `${good}.x`, `${head}=.${body}.${tail}`],
    ...[`${head}.${body}.@@`, `${head}.${body}.AB`, `${head}.${encoded("[]")}.${tail}`],
    ...["5", "null", "{"].map((header) => `${encoded(header)}.${body}.${tail}`),
  ];
  for (const text of broken) {
    const found = await verify(text);
    assert.deepEqual(found instanceof Problem && found.status, 401, text.slice(0, 80));
  }
  for (const claims of ["[]", "5", "{"]) {
    const found = await verify(await issuer.signText(claims));
    assert.match(found instanceof Problem ? found.detail : "", /not a signed JWT/, claims);
  }
});

Deno.test("whatever comes is refused, and nothing throws", async () => {
  const piece = fc.oneof(fc.string(), fc.base64String(), fc.json().map(encoded));
  await fc.assert(fc.property(fc.array(piece, { maxLength: 4 }), async (pieces) => {
    const text = pieces.join(".");
    looksLikeJwt(text);
    assert.ok(await verify(text) instanceof Problem);
  }));
});

Deno.test("a token says who it is, what he may and until when", async () => {
  const judged = await principalOf({});
  assert.deepEqual([judged.name, [...judged.scopes], judged.namespaces, judged.untilMs], [
    ...["jwt:alice", ["read", "write"], null, NOW_MS + 90_000],
  ]);
});

Deno.test("a token must name our issuer, our audience, a subject and an expiry (auth.T2)", async () => {
  for (
    const iss of [undefined, "", "https://id.example/", "HTTPS://ID.EXAMPLE", [
      "https://id.example",
    ]]
  ) {
    assert.match(await whyNot({ iss }) ?? "", /issuer/);
  }
  for (const aud of [undefined, "", "orrery2", ["a", "b"], [["orrery"]], { orrery: 1 }]) {
    assert.match(await whyNot({ aud }) ?? "", /another audience \(aud\)/);
  }
  assert.equal(await whyNot({ aud: ["a", "orrery"] }), null);
  for (const sub of ["a b", "Jérôme", "CN=ci,O=Example Ltd", "s".repeat(200)]) {
    assert.equal(await whyNot({ sub }), null, sub);
  }
  for (const sub of [undefined, "", 5, " a", "a ", "a\n", "a\u2028b", "\u202ea", "s".repeat(201)]) {
    assert.match(await whyNot({ sub }) ?? "", /subject/);
  }
  for (const exp of [undefined, null, "2099-01-01", `${NOW_S + 60}`, Infinity, NaN, [NOW_S + 60]]) {
    assert.match(await whyNot({ exp }) ?? "", /expiry/);
  }
  const endless = await verify(
    await issuer.signText(`${JSON.stringify(CLAIMS).slice(0, -1)},"exp":1e999}`),
  );
  assert.match(endless instanceof Problem ? endless.detail : "", /expiry/);
});

Deno.test("tokens are judged by the clock, with its leeway and no more", async () => {
  assert.equal(await whyNot({ exp: NOW_S - 29 }), null);
  assert.match(await whyNot({ exp: NOW_S - 30 }) ?? "", /expired/);
  assert.equal(await whyNot({ nbf: NOW_S + 30 }), null);
  assert.match(await whyNot({ nbf: NOW_S + 31 }) ?? "", /not valid yet/);
  assert.match(await whyNot({ nbf: "now" }) ?? "", /not valid yet/);
  assert.match(await whyNot({ iat: NOW_S + 31 }) ?? "", /future/);
  assert.match(await whyNot({ exp: -1e300 }) ?? "", /expired/);
});

Deno.test("a token gives exactly our scopes, as text or as a list", async () => {
  const scopes = async (scope: unknown) => [...(await principalOf({ scope })).scopes];
  assert.deepEqual(await scopes(["orrery:admin", "x"]), ["admin"]);
  for (
    const none of [
      undefined,
      "",
      "read write admin",
      "orrery:READ",
      "orrery:read,orrery:write",
      5,
      {},
    ]
  ) {
    assert.deepEqual(await scopes(none), [], JSON.stringify(none));
  }
  assert.deepEqual(await scopes("xorrery:read orrery:reads"), []);
});

Deno.test("a token must name a namespace where they are configured; other groups are passed over", async () => {
  const rules = { ...RULES, namespacesClaim: "teams" };
  for (const teams of [undefined, null, [], [""], ["Domain Users"], [5], "/billing", [".x"]]) {
    assert.match(
      await whyNot({ teams }, rules) ?? "",
      /grants no namespaces/,
      JSON.stringify(teams),
    );
  }
  const namespacesOf = async (teams: unknown) => (await principalOf({ teams }, rules)).namespaces;
  assert.deepEqual(await namespacesOf(["billing", "Domain Users", "/mail", null, "billing"]), [
    "billing",
  ]);
  assert.deepEqual(await namespacesOf("billing"), ["billing"]);
  const many = Array.from({ length: 300 }, (_, at) => `team-${at}`);
  assert.deepEqual(await namespacesOf(many), many);
});

Deno.test("Cognito's access tokens name the audience in client_id, and only they may", async () => {
  const access = { aud: undefined, token_use: "access", client_id: "orrery" };
  assert.equal(await whyNot(access), null);
  const changes = [{ client_id: "other" }, { aud: "other" }, { token_use: undefined }];
  for (const change of changes) {
    assert.match(await whyNot({ ...access, ...change }) ?? "", /for another audience \(aud\)/);
  }
});

Deno.test("a token can't have observe beside a scope that reaches values (access.A3)", () => {
  const withScope = (scope: string) => holderOf({ ...CLAIMS, scope }, RULES, NOW_MS);
  assert.deepEqual(withScope("read orrery:observe").scopes, new Set(["observe"]));
  assert.throws(() => withScope("orrery:read orrery:observe"), /can't be combined with read/);
});
