import assert from "node:assert/strict";
import { sessionBehaviour } from "../../../actors/session/behaviour.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { Audit } from "../../audit/audit.ts";
import { RateLimiter } from "../../../services/rates/rate_limiter_driver.ts";
import { FakeSystem } from "../../testing/fake_system.ts";
import { setup, StreamReader } from "../../testing/setup.ts";
import { hashOfKey, KeyRing } from "../../../services/keys/key_ring.ts";
import { Cookies } from "./cookies.ts";
import { ProviderError } from "./provider_error.ts";
import { Sessions } from "./sessions_driver.ts";
import { SignIn } from "./sign_in_driver.ts";

const FLOW = { state: "s1", nonce: "n", verifier: "v" };
const TOKENS = { access: "a", accessUntilMs: Infinity, refresh: "r", id: null };

/** A gateway where alice signs in, of these groups, with what it writes down. */
function gateway(groups = ["billing"]) {
  const clock = new VirtualClock(Date.UTC(2026, 0, 1));
  const system = new FakeSystem(clock.wallMs()).host(sessionBehaviour);
  const claims = { sub: "7", preferred_username: "alice", groups };
  const provider = {
    begin: ({ afresh }: { afresh: boolean }) =>
      Promise.resolve({ flow: FLOW, url: new URL(`https://id.example/auth?afresh=${afresh}`) }),
    finish: (search: string) =>
      search.includes("code=good")
        ? Promise.resolve({ claims, tokens: TOKENS })
        : Promise.reject(new ProviderError("refused", "<id> said no")),
    leave: () => Promise.resolve("https://id.example/leave"),
    renew: () => Promise.reject(new Error("it is not time")),
  };
  const cookies = new Cookies("http://127.0.0.1");
  const rules = {
    groupsClaim: "groups",
    sessionMs: 3_600_000,
    recheckMs: 300_000,
    rate: null,
    groups: { billing: { scopes: ["read", "write"], namespaces: ["billing"] } },
  } as const;
  const log = () => {};
  const randomBytes = (count: number) => new Uint8Array(count);
  const sessions = new Sessions(rules, { system, clock, provider, cookies, log, randomBytes });
  const signIn = new SignIn({ provider, sessions, cookies, log, contact: null });
  const key = { name: "ci", sha256: hashOfKey("ci"), scopes: ["read"], namespaces: null } as const;
  const keys = new KeyRing([{ ...key, expiresMs: null, rate: null }]);
  const lines: Readonly<Record<string, unknown>>[] = [];
  const audit = new Audit({ clock, sink: (line) => void lines.push(line) });
  const under = setup({ audit, security: { keys, signIn, limiter: new RateLimiter({ clock }) } });
  return { ...under, lines };
}

const cookiesOf = (headers: Headers) =>
  headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");

/** The headers of a browser in which alice signed in. */
async function signedIn({ ask }: ReturnType<typeof gateway>) {
  const begun = await ask("GET /sign-in?to=/jobs?state%3Dfailed");
  assert.equal(begun.status, 302);
  const answer = "GET /sign-in/callback?code=good&state=s1";
  const back = await ask(answer, { headers: { cookie: cookiesOf(begun.headers) } });
  assert.deepEqual([back.status, back.headers.get("location")], [302, "/#/jobs?state=failed"]);
  return { cookie: cookiesOf(back.headers), "sec-fetch-site": "same-origin" };
}

Deno.test("a session stands for its person wherever a key would, and a key comes first", async () => {
  const under = gateway();
  const { ask, jobs } = under;
  assert.equal((await ask("GET /me")).json["signIn"], "/sign-in");
  const revoked = await ask("GET /me", { headers: { authorization: "Bearer revoked" } });
  assert.deepEqual([revoked.status, revoked.json["signIn"]], [401, "/sign-in"]);
  const headers = await signedIn(under);
  const me = (await ask("GET /me", { headers })).json;
  assert.deepEqual([me["name"], me["namespaces"]], ["oidc:alice", ["billing"]]);
  const body = { id: "one", name: "mail", queue: "billing" };
  assert.equal((await ask("POST /job", { headers, body })).status, 202);
  assert.equal(jobs.records.get("one")?.job.spec.submitter, "oidc:alice");
  assert.equal((await ask("POST /job", { headers, body: { ...body, queue: "mail" } })).status, 403);
  const query = { query: `{ job(id: "one") { id } }` };
  const { json } = await ask("POST /graphql", { headers, body: query });
  assert.deepEqual(json, { data: { job: { id: "one" } } });
  const both = { ...headers, authorization: "Bearer ci" };
  assert.equal((await ask("GET /me", { headers: both })).json["name"], "ci");
  for (const site of ["cross-site", "same-site"]) {
    const foreign = { ...headers, "sec-fetch-site": site };
    assert.equal((await ask("POST /job", { headers: foreign, body })).status, 403);
    assert.equal((await ask("GET /jobs", { headers: foreign })).status, 401);
  }
});

Deno.test("a sign-out ends streams and is written down, as is the sign-in", async () => {
  const under = gateway();
  const { ask, fetch, lines } = under;
  const headers = await signedIn(under);
  const stream = new StreamReader(await fetch("GET /events", { headers }));
  const left = await ask("POST /sign-out", { headers });
  assert.deepEqual(left.json, { next: "https://id.example/leave" });
  assert.match(left.headers.get("set-cookie") ?? "", /orrery-session=; Max-Age=0/);
  assert.match(await stream.toEnd(), /event: bye\ndata: .*the user signed out/);
  assert.equal((await ask("GET /jobs", { headers })).status, 401);
  assert.deepEqual((await ask("POST /sign-out", { headers })).json, { next: null });
  assert.deepEqual(lines.map(({ who, action, outcome }) => [who, action, outcome]), [
    ["oidc:alice", "signIn", "done"],
    ["oidc:alice", "signOut", "done"],
  ]);
});

Deno.test("who is turned away is told why, as text, and gets no session", async () => {
  const { ask } = gateway(["<i>guests</i>"]);
  const begun = await ask("GET /sign-in");
  const headers = { cookie: cookiesOf(begun.headers) };
  const cases: readonly [query: string, status: number, says: RegExp][] = [
    ["code=good&state=s1", 403, /alice<\/strong>.*<li>&lt;i&gt;guests&lt;\/i&gt;<\/li>/s],
    ["code=bad&state=s1", 403, /&lt;id&gt; said no/],
    ["code=good&state=s2", 400, /started in another browser/],
    ["code=good&state=s1&state=s1", 400, /started in another browser/],
    ["", 400, /started in another browser/],
  ];
  for (const [query, status, says] of cases) {
    const answer = await ask(`GET /sign-in/callback?${query}`, { headers });
    assert.equal(answer.status, status, query);
    assert.match(answer.text, says);
    assert.doesNotMatch(cookiesOf(answer.headers), /orrery-session/);
    assert.match(answer.headers.get("content-security-policy") ?? "", /default-src 'none'/);
  }
  assert.equal((await ask("GET /sign-in/callback?code=good&state=s1")).status, 400);
  for (const to of ["//evil.example\n", "https://evil.example", "jobs", `/${"a".repeat(1_000)}`]) {
    assert.equal((await ask(`GET /sign-in?to=${encodeURIComponent(to)}`)).status, 400, to);
  }
});

Deno.test("where no provider is configured nobody signs in, and is told so", async () => {
  const { status, json } = await setup().ask("GET /sign-in");
  assert.equal(status, 404);
  assert.match(String(json["detail"]), /security\.oidc/);
});
