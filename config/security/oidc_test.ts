import assert from "node:assert/strict";
import { loadConfig } from "../load.ts";

const OIDC = {
  issuer: "https://id.example.com/realms/main",
  clientId: "orrery",
  groups: { ops: { scopes: ["read"] } },
};

const HOSTS = ["https://example.com/orrery"];

const load = (oidc: unknown, node = {}) =>
  loadConfig({
    args: [],
    env: {},
    readFile: () => JSON.stringify({ node: { hosts: HOSTS, ...node }, security: { oidc } }),
  });

Deno.test("an identity provider needs an issuer, a client, an address and groups", () => {
  const outcome = load(OIDC, { http: "0.0.0.0:8080" });
  assert.equal(outcome.kind, "config", "who signs in is known: others may reach the node");
  if (outcome.kind !== "config") return;
  const { groups, clientSecret, sessionMs, recheckMs, groupsClaim } = outcome.config.security.oidc!;
  assert.deepEqual(groups, { ops: { scopes: ["read"], namespaces: null } });
  assert.deepEqual([clientSecret, sessionMs, recheckMs, groupsClaim], [
    ...[null, 43_200_000, 300_000, "groups"],
  ]);
  for (const field of Object.keys(OIDC)) {
    const lacking = load({ ...OIDC, [field]: undefined });
    assert.ok(lacking.kind === "problems", field);
    assert.deepEqual(lacking.problems.map(({ path }) => path), [`security.oidc.${field}`]);
  }
});

Deno.test("settings that would send secrets in the clear, or admit no one, are refused with their path", () => {
  const cases: readonly [Record<string, unknown>, string][] = [
    [{ issuer: "http://id.example.com" }, "issuer"],
    [{ issuer: "id.example.com" }, "issuer"],
    [{ issuer: "https://user:secret@id.example.com" }, "issuer"],
    [{ clientSecret: "s3cret" }, "clientSecret"],
    [{ clientSecretEnv: "HOME" }, "clientSecretEnv"],
    [{ clientSecretFile: "a", clientSecretEnv: "ORRERY_A" }, "clientSecretFile"],
    [{ groups: {} }, "groups"],
    [{ groups: { ops: { scopes: [] } } }, "groups.ops.scopes"],
    [{ groups: { ops: { scopes: ["read"], namespaces: ["*"] } } }, "groups.ops.namespaces[0]"],
    [{ recheck: "0s" }, "recheck"],
  ];
  for (const [wrong, path] of cases) {
    const outcome = load({ ...OIDC, ...wrong });
    assert.ok(outcome.kind === "problems", JSON.stringify(wrong));
    assert.deepEqual(outcome.problems.map((one) => one.path), [`security.oidc.${path}`]);
  }
  for (const address of ["http://127.0.0.1:8080", "http://localhost:8080", "http://[::1]:8080/"]) {
    const here = { hosts: [address] };
    assert.equal(load({ ...OIDC, issuer: address }, here).kind, "config", address);
  }
});

Deno.test("users need a safe address to return to", () => {
  for (const hosts of [[], ["orrery.example.com"], ["http://orrery.example.com"]]) {
    const outcome = load(OIDC, { hosts });
    assert.ok(outcome.kind === "problems", hosts.join());
    assert.deepEqual(outcome.problems.map(({ path }) => path), ["node.hosts"]);
  }
});
