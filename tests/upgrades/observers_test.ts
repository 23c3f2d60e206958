/** The scope `observe` beside a node of 0.9.0, which must let it read nothing, and before a rollback to that version. */
import assert from "node:assert/strict";
import { Issuer } from "../../gateway/auth/testing/issuer.ts";
import { examine } from "../../node/doctor/examine.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { check, everyRequest } from "../cluster/observers/checker.ts";
import { mark } from "../cluster/observers/planted.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { IdentityProvider, PUBLIC_CLIENT, signInWithout } from "../support/identity_provider.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

/** The dashboard's public address. Nothing is sent there: the test takes the provider's answer to a node itself. */
const PUBLIC_URL = "http://127.0.0.1:1";
const ROOT = { name: "root", sha256: hashOfKey("root"), scopes: ["read", "write", "admin"] };
const IN_FILE = { name: "in-file", sha256: hashOfKey("in-file"), scopes: ["observe"] };
/** What every valid key gets. They tell nothing of jobs. */
const FOR_ANY_KEY = ["me", "getLimits", "dashboardSettings", "graphql"];

const bearer = (key: string) => ({ authorization: `Bearer ${key}` });

/** The headers of a browser in which `login` has signed in at the node at `url`. */
async function signedIn(url: string, login: string): Promise<Record<string, string>> {
  const visit = async (path: string, cookie = "") => {
    const response = await fetch(url + path, { headers: { cookie }, redirect: "manual" });
    assert.equal(response.status, 302, await response.text());
    const cookies = response.headers.getSetCookie().map((one) => one.split(";")[0]);
    return { cookie: cookies.join("; "), next: response.headers.get("location")! };
  };
  const begun = await visit("/sign-in");
  const { search } = await signInWithout(new URL(begun.next), login);
  const { cookie } = await visit(`/sign-in/callback${search}`, begun.cookie);
  return { cookie, "sec-fetch-site": "same-origin" };
}

Deno.test("an observer reads nothing at a node of 0.9.0", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis(),
}, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using provider = await IdentityProvider.start([PUBLIC_URL]);
  provider.people.set("sam", ["support"]);
  const issuer = await Issuer.create();
  const configOf = (keys: readonly object[], groups: object) => ({
    node: { hosts: [PUBLIC_URL] },
    security: {
      keys: [ROOT, ...keys],
      jwt: { jwks: "jwks.json", issuer: "https://id.example", audience: "orrery" },
      oidc: {
        issuer: provider.url,
        clientId: PUBLIC_CLIENT,
        scopes: ["profile", "groups"],
        groups: { ops: { scopes: ["read"] }, ...groups },
      },
    },
  });
  const support = { support: { scopes: ["observe"] } };
  await using rig = await ClusterRig.start([], {
    config: configOf([IN_FILE], support),
    key: "root",
    sourceOf: (name) => name === "new" ? undefined : source,
  });
  const { workspace } = rig;
  await Deno.writeTextFile(workspace.path("jwks.json"), await issuer.keySet());
  const { client, process: { url } } = await rig.add("new");
  await client.submit({ id: "one", name: "echo", payload: { secret: mark("payload") } });
  const json = { name: "stored", scopes: ["observe"] };
  const { key } = (await client.send<{ key: string }>("/key", { json })).body;
  const claims = { iss: "https://id.example", aud: "orrery", sub: "sam", exp: 4_000_000_000 };
  const observers = {
    "a stored key": bearer(key),
    "a key in the configuration": bearer("in-file"),
    "a token": bearer(await issuer.sign({ ...claims, scope: "orrery:observe" })),
    "a session": await signedIn(url, "sam"),
  };

  await test.step("0.9.0 doesn't start with the scope in its configuration", async () => {
    const refused = { "keys[1]": configOf([IN_FILE], {}), "support": configOf([], support) };
    for (const [where, config] of Object.entries(refused)) {
      await workspace.configure(config);
      await assert.rejects(
        workspace.start({ source }),
        (error: Error) => error.message.includes(`${where}.scopes`),
      );
    }
  });

  await workspace.configure(configOf([], {}));
  const old = await rig.add("old");
  await rig.untilBalanced();
  const requests = (await everyRequest(old.client)).filter(({ path }) => !path.includes("?"));
  for (const [who, headers] of Object.entries(observers)) {
    await test.step(`${who} sees a job at the new node, and is refused by 0.9.0`, async () => {
      const { state, payload } = await (await fetch(`${url}/job/one`, { headers })).json();
      assert.deepEqual([typeof state, payload], ["string", ["(hidden from the scope observe)"]]);
      const guarded = requests.filter(({ scopes }) => scopes !== undefined);
      const { leaks, answers } = await check(old.process.url, headers, guarded);
      const admitted = answers.filter(({ status }) => status !== 401 && status !== 403)
        .map(({ request }) => request.operation).filter((one) => !FOR_ANY_KEY.includes(one));
      assert.ok(answers.length > 80);
      assert.deepEqual([leaks, admitted], [[], []]);
    });
  }

  await test.step("no stored key gets the scope beside 0.9.0", async () => {
    await client.send("/key", { json: { name: "reader", scopes: ["read"] } });
    const answers = [
      await client.send<{ detail: string }>("/key", { json: { ...json, name: "late" } }),
      await client.send<{ detail: string }>("/key/reader", {
        method: "PUT",
        json: { scopes: ["observe"] },
      }),
    ];
    for (const { status, body } of answers) {
      assert.equal(status, 409);
      assert.match(body.detail, /the scope observe needs version 0\.10\.0/);
    }
    assert.equal((await old.client.send("/key", { json: { ...json, name: "late" } })).status, 400);
  });

  await test.step("the doctor names the keys and groups before a rollback", async () => {
    const obstacles = async (config: object) => {
      const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
      const readFile = (path: string) =>
        path.endsWith("cluster.json") ? JSON.stringify(config) : undefined;
      const all = await Array.fromAsync(examine({ args, env: {}, readFile }, { rollback: true }));
      return all.filter(({ subject, level }) => subject === "rollback" && level !== "ok")
        .map(({ message }) => message);
    };
    const found = await obstacles(configOf([IN_FILE], support));
    assert.equal(found.length, 2, found.join("\n"));
    assert.match(found[0]!, /does not start with.*: the key in-file, the group support$/);
    assert.match(
      found[1]!,
      /does not support the scope observe; revoke these keys.*\(1\): stored$/,
    );
    await eventually(
      async () =>
        (await client.send("/key/stored", { method: "DELETE" })).status === 200 || undefined,
      { what: "the revocation" },
    );
    assert.deepEqual(await obstacles({}), []);
  });
});
