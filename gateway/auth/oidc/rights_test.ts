import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { covers, FULL_SCOPES } from "../../../services/access/permissions.ts";
import { type AccessRequirement, authorizationProblem } from "../access_requirements.ts";
import {
  grantFor,
  groupConflicts,
  type GroupRights,
  knownGroups,
  observerWarnings,
  type Right,
} from "./rights.ts";

const RIGHTS: GroupRights = {
  ops: { scopes: ["read", "write", "admin"], namespaces: null },
  billing: { scopes: ["read", "write"], namespaces: ["billing"] },
  "*": { scopes: ["read"], namespaces: null },
};
const READ: AccessRequirement = { scope: "read", over: "queues" };
const WRITE: AccessRequirement = { scope: "write", over: "queues" };

Deno.test("somebody in several groups may do what any of them may, and no more", () => {
  const groups = ["billing"];
  assert.deepEqual(grantFor(groups, RIGHTS, READ), { scopes: new Set(["read"]), namespaces: null });
  const writer = grantFor(groups, RIGHTS, WRITE);
  assert.deepEqual(writer, { scopes: new Set(["read", "write"]), namespaces: ["billing"] });
  const shown = grantFor(groups, RIGHTS, "known");
  assert.deepEqual(shown, { scopes: new Set(["read", "write"]), namespaces: null });
});

Deno.test("groups that mean nothing here are left out, and `*` is everybody's", () => {
  assert.deepEqual(knownGroups(["guests", "ops", "ops", "constructor"], RIGHTS), ["ops", "*"]);
  const { "*": _, ...named } = RIGHTS;
  assert.deepEqual(knownGroups(["guests", "__proto__"], named), []);
});

Deno.test("no grant allows what none of the groups does, and each that does is heard (auth.R1)", async () => {
  const scope = fc.constantFrom(...FULL_SCOPES);
  const names = fc.constantFrom("billing", "billing.eu", "mail", "mail.out", "x");
  const right: fc.Arbitrary<Right> = fc.record({
    scopes: fc.uniqueArray(scope, { minLength: 1 }),
    namespaces: fc.option(fc.uniqueArray(names, { minLength: 1 })),
  });
  const all = fc.dictionary(fc.constantFrom("a", "b", "c"), right, { minKeys: 1 });
  await fc.assert(fc.property(all, scope, names, (rights, wanted, queue) => {
    const access = { scope: wanted, over: "queues" } as const;
    const { scopes, namespaces } = grantFor(Object.keys(rights), rights, access);
    const allows = (one: Right, held: string) =>
      one.scopes.some((scope) => scope === held) && covers(one.namespaces, queue);
    const principal = { name: "oidc:a", scopes, namespaces, untilMs: null, rate: null };
    const isLetIn = authorizationProblem(principal, access) === null && covers(namespaces, queue);
    assert.equal(isLetIn, Object.values(rights).some((one) => allows(one, wanted)));
    if (!isLetIn) return;
    for (const held of scopes) assert.ok(Object.values(rights).some((one) => allows(one, held)));
  }));
});

Deno.test("observe counts in its own namespaces, and only for somebody without read", () => {
  const rights: GroupRights = {
    support: { scopes: ["observe"], namespaces: ["shop"] },
    senders: { scopes: ["write"], namespaces: null },
    billing: { scopes: ["read"], namespaces: ["billing"] },
  };
  const viewed = { ...READ, isObservable: true } as const;
  assert.deepEqual(grantFor(["support", "senders"], rights, viewed), {
    scopes: new Set(["write", "observe"]),
    namespaces: ["shop"],
  });
  assert.deepEqual(grantFor(["support", "senders"], rights, "known").namespaces, ["shop"]);
  for (const access of [viewed, READ, "known"] as const) {
    assert.deepEqual(
      grantFor(["support", "billing"], rights, access),
      grantFor(["billing"], rights, access),
    );
  }
});

Deno.test("the person and the operator are told when another group overrides observe", () => {
  const rights: GroupRights = {
    support: { scopes: ["observe", "metrics"], namespaces: null },
    eu: { scopes: ["observe"], namespaces: ["billing.eu"] },
    billing: { scopes: ["read"], namespaces: ["billing"] },
    ops: { scopes: ["read", "write"], namespaces: null },
    oncall: { scopes: ["alerts"], namespaces: null },
    senders: { scopes: ["write"], namespaces: null },
  };
  const expected: Record<string, readonly [RegExp, RegExp]> = {
    "support billing": [/^Only jobs in billing are shown.*from support/, /^Only jobs in billing/],
    "support oncall": [/from oncall.*errors' messages/, /alerts shows the errors' messages/],
    "eu oncall": [/all namespaces/, /alerts shows/],
    "support senders": [/^$/, /write can change where/],
  };
  for (const harmless of ["support", "eu billing", "support ops oncall", "billing oncall"]) {
    expected[harmless] = [/^$/, /^$/];
  }
  for (const [groups, [onPage, inLog]] of Object.entries(expected)) {
    assert.match(observerWarnings(groups.split(" "), rights).join(), onPage, groups);
    assert.match(groupConflicts(groups.split(" "), rights).join(), inLog, groups);
  }
});
