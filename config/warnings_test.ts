import assert from "node:assert/strict";
import { loadConfig } from "./load.ts";

function warningsOf(file: object): readonly string[] {
  const outcome = loadConfig({ args: [], env: {}, readFile: () => JSON.stringify(file) });
  assert.ok(outcome.kind === "config");
  return outcome.notes;
}

Deno.test("a field that has no effect without another one gets a warning", () => {
  const handlers = { inline: ["hello"] };
  const idle = { handlers };
  assert.deepEqual(
    warningsOf(idle).map((text) => text.split(" has no effect")[0]),
    ["handlers.inline"],
  );
  const effective = { handlers: { ...handlers, permissionsCap: {} } };
  assert.deepEqual(warningsOf(effective), []);
});

Deno.test("observe can't be combined with read, and a group that loses it gets a warning", () => {
  const fileOf = (groups: object, keys: readonly object[] = []) => ({
    node: { hosts: ["https://jobs.example"] },
    security: { keys, oidc: { issuer: "https://id.example", clientId: "orrery", groups } },
  });
  const billing = { scopes: ["read"], namespaces: ["billing"] };
  const groups = { "*": { scopes: ["observe"] }, billing, ops: { scopes: ["read"] } };
  assert.match(warningsOf(fileOf(groups)).join(), /^[^;]*no effect for members of billing[^*]*$/);
  const within = { scopes: ["observe"], namespaces: ["billing.eu"] };
  assert.deepEqual(warningsOf(fileOf({ ...groups, "*": within })), []);

  const both = { scopes: ["observe", "read"] };
  const file = fileOf({ both }, [{ name: "both", sha256: "0".repeat(64), ...both }]);
  const outcome = loadConfig({ args: [], env: {}, readFile: () => JSON.stringify(file) });
  assert.ok(outcome.kind === "problems");
  assert.deepEqual(
    outcome.problems.map(({ path, message }) => [path, message.split(",")[0]]),
    ["security.keys[0].scopes", "security.oidc.groups.both.scopes"]
      .map((path) => [path, "observe can't be combined with read"]),
  );
});
