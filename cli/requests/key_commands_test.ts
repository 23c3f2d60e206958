import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";
import { planned, problemOf } from "../testing/planned.ts";

const CI = {
  name: "ci",
  source: "api",
  scopes: ["read"],
  namespaces: ["billing"],
  expires: null,
  lastUsedAt: "2027-01-01T00:00:00.000Z",
};

Deno.test("key add asks for what the options name", () => {
  const limits = ["--handlers", "mail", "--queue", "billing", "--waiting-max", "100"];
  const plan = planned([
    ...["key", "add", "ci", "--scopes", "read,write", "--namespaces", "billing", "--expires"],
    ...["90d", "--rate", "100/1m", "--audit-reads", ...limits],
  ]);
  assert.deepEqual([plan.method, plan.path], ["POST", "/key"]);
  assert.deepEqual(JSON.parse(plan.body ?? ""), {
    name: "ci",
    scopes: ["read", "write"],
    namespaces: ["billing"],
    expires: "90d",
    rate: { requests: 100, per: "1m" },
    auditReads: true,
    handlers: ["mail"],
    queue: "billing",
    waitingMax: 100,
  });
});

Deno.test("key add prints the key alone, so that a file of it is a key file", async () => {
  const { world, printed, complaints } = fakeWorld({
    fetch: () => Promise.resolve(Response.json({ ...CI, key: "orrery_x" }, { status: 201 })),
  });
  const args = ["key", "add", "ci", "--scopes", "read"];
  assert.equal(await execute(args, world, { version: "1" }), 0);
  assert.deepEqual(printed, ["orrery_x"]);
  assert.match(complaints.join(), /can't be shown again/);
});

Deno.test("key change names what changes, and nothing else", () => {
  const plan = planned(["key", "change", "a.b", "--scopes", "read"]);
  assert.deepEqual([plan.method, plan.path, plan.body], ["PUT", "/key/a.b", '{"scopes":["read"]}']);
  const none = planned([
    ...["key", "change", "ci", "--expires", "none", "--rate", "none", "--waiting-max", "none"],
  ]);
  assert.deepEqual(JSON.parse(none.body ?? ""), { expires: null, rate: null, waitingMax: null });
  assert.match(problemOf(["key", "change", "ci"]) ?? "", /needs at least one option to change/);
});

Deno.test("keys are listed and revoked", () => {
  const text = planned(["keys"]).show({ keys: [CI], usesSince: "2027" });
  assert.match(text, /^NAME .*LAST USED\nci +api +read +billing +never +2027/);
  assert.match(planned(["keys"]).show({ keys: [], usesSince: "2027" }), /no keys/);
  const { method, path, show } = planned(["key", "revoke", "ci"]);
  assert.deepEqual([method, path, show(CI)], ["DELETE", "/key/ci", "ci  revoked"]);
});
