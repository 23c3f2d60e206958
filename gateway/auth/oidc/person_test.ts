import assert from "node:assert/strict";
import { personOf } from "./person.ts";

Deno.test("groups are found where providers have them", () => {
  const cases: readonly [claims: object, claim: string, groups: string[]][] = [
    [{ groups: ["/billing", "ops", 7, "", null] }, "groups", ["/billing", "ops"]],
    [{ groups: "ops" }, "groups", ["ops"]],
    [{ hd: "example.com" }, "hd", ["example.com"]],
    [{ realm_access: { roles: ["admin"] } }, "realm_access.roles", ["admin"]],
    [{ resource_access: { "a.b": { roles: ["x"] } } }, "resource_access.a.b.roles", ["x"]],
    [{ "https://example.com/groups": ["ops"] }, "https://example.com/groups", ["ops"]],
    [{ groups: { ops: true } }, "groups", []],
    [{}, "groups", []],
    [{}, "constructor.name", []],
    [{ email: "a@example.com", email_verified: true }, "email", ["a@example.com"]],
  ];
  for (const [claims, claim, groups] of cases) {
    assert.deepEqual(personOf({ sub: "7", ...claims }, claim).groups, groups, claim);
  }
});

Deno.test("a mail address that nobody verified names nobody, and is no group (auth.P1)", () => {
  for (const verified of [undefined, false, "false"]) {
    const claims = { sub: "7", email: "boss@example.com", email_verified: verified };
    const { name, groups, missing } = personOf(claims, "email");
    assert.deepEqual([name, groups], ["7", []]);
    assert.match(missing ?? "", /not verified/);
  }
});

Deno.test("people are called what they are known by, in one line", () => {
  const claims = { sub: "7", email: "a@example.com", email_verified: true };
  assert.equal(personOf(claims, "groups").name, "a@example.com");
  assert.equal(
    personOf({ ...claims, preferred_username: " jö\r\n\u202erg " }, "groups").name,
    "jö rg",
  );
  assert.equal(personOf({ ...claims, preferred_username: " " }, "groups").name, "a@example.com");
});

Deno.test("it is told why there are no groups", () => {
  const cases: readonly [claims: object, why: RegExp | null][] = [
    [{ _claim_names: { groups: "src1" } }, /too many/],
    [{}, /no "groups" claim/],
    [{ groups: [] }, /you are not in any group/],
    [{ groups: ["ops"] }, null],
  ];
  for (const [claims, why] of cases) {
    const { missing } = personOf({ sub: "7", ...claims }, "groups");
    if (why === null) assert.equal(missing, null);
    else assert.match(missing ?? "", why);
  }
});
