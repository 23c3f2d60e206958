import assert from "node:assert/strict";
import { FLEET, routesOf } from "./fleet.ts";
import type { Route } from "./side.ts";

Deno.test("routesOf() spreads jobs evenly, and ties no queue or tenant to a handler", () => {
  const routes = routesOf({ ...FLEET, jobs: 2_000, handlers: 10, queues: 10, tenants: 10 });
  const sizesBy = (...fields: (keyof Route)[]) =>
    [...Map.groupBy(routes, (route) => fields.map((field) => route[field]).join()).values()]
      .map(({ length }) => length);
  for (const field of ["name", "queue", "concurrencyKey"] as const) {
    assert.deepEqual(sizesBy(field), Array(10).fill(200));
  }
  assert.equal(sizesBy("name", "queue").length, 100);
  assert.equal(sizesBy("name", "concurrencyKey").length, 100);
  assert.equal(sizesBy("queue", "concurrencyKey").length, 100);
});
