import assert from "node:assert/strict";
import { sessionBehaviour } from "../../../actors/session/behaviour.ts";
import { fakeNodes } from "../../../runtime/cluster/testing/fake_nodes.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import type { NewActor } from "../../../runtime/system/actor_system.ts";
import { Problem } from "../../http/problem.ts";
import { SESSION_UNCONFIRMED_MS } from "../../limits.ts";
import { FakeSystem } from "../../testing/fake_system.ts";
import type { Principal } from "../../../services/access/permissions.ts";
import type { AccessRequirement } from "../access_requirements.ts";
import { Refused } from "../../../services/refused.ts";
import { Cookies } from "./cookies.ts";
import { personOf } from "./person.ts";
import type { VerifiedIdentity } from "./oidc_client_driver.ts";
import { ProviderError } from "./provider_error.ts";
import { Sessions } from "./sessions_driver.ts";
import type { Tokens } from "./tokens.ts";

const READ: AccessRequirement = { scope: "read", over: "queues" };
const MINUTE_MS = 60_000;
const RULES = {
  groupsClaim: "groups",
  sessionMs: 720 * MINUTE_MS,
  recheckMs: 5 * MINUTE_MS,
  rate: null,
  groups: {
    ops: { scopes: ["read", "admin"], namespaces: null },
    billing: { scopes: ["read"], namespaces: ["billing"] },
  },
} as const;
const TOKENS: Tokens = { access: "acc3ss", accessUntilMs: 3_600_000, refresh: "r0", id: null };

/** Two nodes on one store; what the provider says of alice next is `provider.says`. Their clocks are `aheadMs` ahead. */
function cluster({ aheadMs = 0 } = {}) {
  const system = new FakeSystem(0).host(sessionBehaviour);
  const provider = {
    says: ["ops"] as readonly string[] | undefined | ProviderError,
    asked: [] as (string | null)[],
    renew(tokens: Tokens): Promise<VerifiedIdentity> {
      this.asked.push(tokens.refresh);
      if (this.says instanceof ProviderError) return Promise.reject(this.says);
      const refresh = tokens.refresh && `r${this.asked.length}`;
      const claims = { sub: "7", ...(this.says && { groups: this.says }) };
      return Promise.resolve({ claims, tokens: { ...tokens, refresh } });
    },
  };
  const logged: string[] = [];
  const channels = new Map<string, ((body: unknown, from: InstanceId) => unknown)[]>();
  const gateways = fakeNodes("one", {
    others: () => [{ boot: "other" as InstanceId }],
    ask: (_, channel, body) =>
      Promise.resolve(channels.get(channel)?.map((answer) => answer(body, "one" as InstanceId))),
    serve: (channel, answer) =>
      void channels.set(channel, [...channels.get(channel) ?? [], answer]),
  });
  const clock = {
    wallMs: () => system.nowMs + aheadMs,
    // Who waits lets others go on; time stands still, but for clocks that differ.
    after: (ms: number, fire: () => void) => {
      if (aheadMs > 0) system.nowMs += ms;
      const timer = setTimeout(fire, 0);
      return { cancel: () => clearTimeout(timer) };
    },
  };
  const node = () =>
    new Sessions(RULES, {
      system,
      clock,
      provider,
      gateways,
      cookies: new Cookies("http://localhost"),
      log: (_, message, fields) => void logged.push(message + JSON.stringify(fields)),
      randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
    });
  return { system, provider, logged, a: node(), b: node() };
}

/** Alice's headers after she signed in at `node`. */
async function signedIn(node: Sessions, groups = ["ops"], tokens = TOKENS): Promise<Headers> {
  const claims = { sub: "7", preferred_username: "alice", groups };
  const session = await node.begin({ claims, tokens }, personOf(claims, "groups"));
  assert.ok(session !== null);
  return new Headers({ cookie: `orrery-session=${session.token}` });
}

async function known(node: Sessions, headers: Headers): Promise<Principal> {
  const found = await node.identify(headers, READ);
  assert.ok(found !== undefined && !(found instanceof Problem), JSON.stringify(found));
  return found;
}

async function refused(node: Sessions, headers: Headers): Promise<number> {
  const found = await node.identify(headers, READ);
  assert.ok(found instanceof Problem, JSON.stringify(found));
  return found.status;
}

Deno.test("a session needs no room, so that an operator can sign in to a full store", async () => {
  const { a, system } = cluster();
  const needs: unknown[] = [];
  system.beforeCreate = (draft: NewActor) => void needs.push(draft.needsRoom);
  await signedIn(a);
  assert.deepEqual(needs, [false]);
});

Deno.test("a session is known on every node, as one caller until something changes", async () => {
  const { a, b, system } = cluster();
  const headers = await signedIn(a);
  const principal = await known(b, headers);
  assert.deepEqual([principal.name, principal.person?.subject], ["oidc:alice", "7"]);
  assert.equal(principal.untilMs, RULES.recheckMs);
  assert.equal(await known(b, headers), principal);
  const strange = new Headers({ cookie: `orrery-session=${"x".repeat(43)}` });
  assert.equal(await refused(a, strange), 401);
  assert.equal(a.identify(new Headers(), READ), undefined);
  system.nowMs = RULES.sessionMs;
  assert.equal(await refused(a, headers), 401);
});

Deno.test("nothing in the store is a cookie or a token (session.E3)", async () => {
  const { a, system } = cluster();
  const headers = await signedIn(a);
  const { snapshots } = await system.find({
    kind: "session",
    labels: [],
    order: "oldest",
    limit: 10,
  });
  const stored = JSON.stringify(snapshots);
  assert.equal(snapshots.length, 1);
  assert.ok(!stored.includes(headers.get("cookie")!.split("=")[1]!));
  assert.doesNotMatch(stored, /acc3ss/);
});

Deno.test("the provider is asked again when it is time, by one node, with its latest token (auth.N1)", async () => {
  const { a, b, system, provider } = cluster();
  const headers = await signedIn(a, ["ops", "billing"]);
  assert.equal((await known(a, headers)).namespaces, null);
  system.nowMs = RULES.recheckMs;
  provider.says = ["billing"];
  const both = await Promise.all([known(a, headers), known(b, headers), known(a, headers)]);
  assert.deepEqual(provider.asked, ["r0"]);
  for (const { namespaces } of both) assert.deepEqual(namespaces, ["billing"]);
  system.nowMs += RULES.recheckMs;
  await known(b, headers);
  assert.deepEqual(provider.asked, ["r0", "r1"]);
});

Deno.test("a node whose clock is ahead waits until it is time, and does not ask without a pause", async () => {
  const { a, system, provider } = cluster({ aheadMs: 250 });
  const headers = await signedIn(a);
  system.nowMs = RULES.recheckMs;
  let reads = 0;
  const read = system.read.bind(system);
  system.read = (id) => {
    if (++reads > 10) throw new Error("it reads on and on");
    return read(id);
  };
  await known(a, headers);
  assert.deepEqual(provider.asked, ["r0"]);
});

Deno.test("who lost his last group, or is refused by the provider, is signed out", async () => {
  for (const says of [[], ["guests"], undefined, new ProviderError("refused", "gone")]) {
    const { a, b, system, provider, logged } = cluster();
    const headers = await signedIn(a);
    const { revoked } = await known(b, headers);
    system.nowMs = RULES.recheckMs;
    provider.says = says;
    assert.equal(await refused(a, headers), 401);
    assert.equal(revoked?.aborted, true, "what it opened on another node ends, too");
    assert.equal(await refused(b, headers), 401);
    assert.equal(provider.asked.length, 1);
    assert.match(logged.join(), /a session ended.*alice/);
  }
});

Deno.test("while the provider is away sessions go on, for a while (auth.N1)", async () => {
  const { a, system, provider } = cluster();
  const headers = await signedIn(a);
  provider.says = new ProviderError("away", "it cannot be reached");
  system.nowMs = RULES.recheckMs;
  await known(a, headers);
  await known(a, headers);
  assert.equal(provider.asked.length, 1, "it is left alone for a moment");
  system.nowMs = SESSION_UNCONFIRMED_MS;
  assert.equal(await refused(a, headers), 503);
  provider.says = ["ops"];
  await known(a, headers);
});

Deno.test("tokens that the provider gave before it failed are kept: the old ones are spent", async () => {
  const { a, system, provider } = cluster();
  const headers = await signedIn(a);
  const failure = new ProviderError("away", "it cannot be reached");
  provider.says = Object.assign(failure, { tokens: { ...TOKENS, refresh: "r1" } });
  system.nowMs = RULES.recheckMs;
  await known(a, headers);
  provider.says = ["ops"];
  system.nowMs += RULES.recheckMs;
  await known(a, headers);
  assert.deepEqual(provider.asked, ["r0", "r1"]);
});

Deno.test("without a refresh token a session lasts as long as the access token", async () => {
  const { a, system, provider } = cluster();
  const headers = await signedIn(a, ["ops"], { ...TOKENS, refresh: null });
  provider.says = undefined; // It tells groups at a sign-in alone.
  system.nowMs = RULES.recheckMs;
  assert.equal((await known(a, headers)).namespaces, null);
  const other = await signedIn(a, ["ops"], { ...TOKENS, refresh: null });
  system.nowMs = TOKENS.accessUntilMs;
  assert.equal(await refused(a, headers), 401);
  system.nowMs = 2 * RULES.recheckMs;
  provider.says = []; // It tells them, and there are none.
  assert.equal(await refused(a, other), 401);
});

Deno.test("a sign-out ends what the session opened on every node (auth.N2)", async () => {
  const { a, b } = cluster();
  const [headers, other] = [await signedIn(a), await signedIn(a)];
  const opened = [await known(a, headers), await known(b, headers)];
  const stays = await known(b, other);
  assert.deepEqual((await a.end(headers))?.tokens, TOKENS);
  assert.deepEqual(opened.map(({ revoked }) => revoked?.aborted), [true, true]);
  assert.equal(stays.revoked?.aborted, false);
  assert.equal(await refused(b, headers), 401);
  assert.equal(await a.end(headers), null);
});

Deno.test("a sign-out holds at once on a node whose clock is behind, too", async () => {
  const { a, b, system } = cluster({ aheadMs: -250 });
  system.nowMs = 1_000;
  const headers = await signedIn(a);
  await a.end(headers);
  assert.equal(await refused(b, headers), 401);
});

Deno.test("a sign-out that did not happen is not told to have", async () => {
  const { a, system } = cluster();
  const headers = await signedIn(a);
  system.nextAskOutcomes.push("busy");
  await assert.rejects(a.end(headers), Refused);
  await known(a, headers);
});
