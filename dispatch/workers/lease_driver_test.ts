import assert from "node:assert/strict";
import { orderOf } from "../testing/dispatch_fixture.ts";
import { Lease, type LeaseHost, type LeaseTerms } from "./lease_driver.ts";

Deno.test("all reports that have waited for an attempt's end are answered, however often they were repeated (worker.L4)", () => {
  const lease = new Lease(orderOf(), {} as LeaseTerms, { gone: () => {} } as unknown as LeaseHost);
  let answered = 0;
  for (let report = 0; report < 50_000; report++) lease.whenEnded(() => answered++);
  lease.acknowledged({ kind: "done" });
  assert.equal(answered, 50_000);
});
