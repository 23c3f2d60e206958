import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { covers } from "./permissions.ts";

const NAME = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9._:-]{0,20}$/);

Deno.test("covers() gives a namespace its own queue and those below it at a dot", () => {
  for (const queue of ["billing", "billing.eu", "billing.eu.1"]) {
    assert.ok(covers(["billing"], queue), queue);
  }
  const others = [
    "billings",
    "billing-eu",
    "billing:eu",
    "Billing",
    "bill",
    "eu.billing",
    "default",
  ];
  for (const queue of others) assert.ok(!covers(["billing"], queue), queue);
  assert.ok(covers(["mail", "billing"], "billing.eu"));
  assert.ok(!covers([], "default"));
  assert.ok(covers(null, "default"));
});

Deno.test("covers() gives the queues of the node's own jobs to no namespace, whatever its name (access.A2)", () => {
  for (const namespace of ["orrery", "orrery.alerts"]) {
    assert.ok(!covers([namespace], "orrery.alerts"), namespace);
  }
  assert.ok(covers(["orrery"], "orrery"));
  assert.ok(covers(null, "orrery.alerts"));
});

Deno.test("covers() holds for whatever names: a namespace is never a mere prefix", async () => {
  await fc.assert(fc.property(NAME, NAME, (namespace, queue) => {
    fc.pre(!`${namespace}.`.startsWith("orrery.") && !queue.startsWith("orrery."));
    const below = queue === namespace || queue.startsWith(namespace + ".");
    assert.equal(covers([namespace], queue), below);
    assert.ok(covers([namespace], `${namespace}.${queue}`));
    assert.ok(!covers([`${namespace}.${queue}`], namespace));
  }));
});
