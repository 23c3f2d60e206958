import assert from "node:assert/strict";
import { RETENTION_DEFAULT, SPEC_DEFAULTS } from "../actors/job/spec.ts";
import { actorId } from "../runtime/ids.ts";
import { failureJobOf } from "./failure_jobs.ts";

Deno.test("the job for a team's failure stays in the team's namespaces", () => {
  const queueFor = (declared: string, namespaces?: readonly string[]) => {
    const own = { ...SPEC_DEFAULTS, name: "charge", queue: "shop.cards", runAtMs: 0 };
    const spec = namespaces ? { ...own, namespaces } : own;
    return failureJobOf({ id: actorId("c"), spec, createdAtMs: 0, version: 2 }, {
      retention: RETENTION_DEFAULT,
      retryOf: () => undefined,
      optionsOf: (name) => name === "charge" ? { onFailure: "notify" } : undefined,
      queueOf: () => declared,
    })?.job.queue;
  };
  assert.equal(queueFor("ops"), "ops");
  assert.equal(queueFor("shop.mail", ["shop"]), "shop.mail");
  assert.equal(queueFor("ops", ["shop"]), "shop.cards");
});
