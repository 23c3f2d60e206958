import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { deferredZod } from "./deferred_zod.ts";

function schemaOf(zod: typeof z): z.ZodObject {
  const name = zod.string().min(1, "must not be empty").meta({ description: "A name." });
  const state = zod.enum(["on", "off"]);
  const part = zod.strictObject({
    name,
    get parts() {
      return zod.array(part).optional();
    },
  });
  return zod.strictObject({ part, state: state.default(state.enum.on) }).extend({
    either: zod.union([name, zod.int().max(3).describe("A count.")]).optional(),
    alias: part.shape.name.nullable().optional(),
  });
}

Deno.test("a deferred schema checks and describes values as a real one does", () => {
  const [deferred, real] = [schemaOf(deferredZod(z)), schemaOf(z)];
  const values = [
    { part: { name: "a", parts: [{ name: "b" }] }, either: 3 },
    { part: { name: "", parts: [{ other: 1 }] }, state: "gone", either: 4, alias: 1 },
  ];
  for (const value of values) {
    const [got, wanted] = [deferred.safeParse(value), real.safeParse(value)];
    assert.deepEqual([got.data, got.error?.issues], [wanted.data, wanted.error?.issues]);
  }
  assert.deepEqual(deferredZod(z).toJSONSchema(deferred), z.toJSONSchema(real));
  assert.ok(deferred instanceof z.ZodObject && !(deferred instanceof z.ZodArray));
  assert.deepEqual(deferred.meta({ title: "All" }).meta(), { title: "All" });
});

Deno.test("a schema is built once, at its first use", () => {
  let built = 0;
  const zod = deferredZod({ ...z, string: () => (built++, z.string()) });
  const schema = zod.strictObject({ name: zod.string().min(1).optional() });
  assert.equal(built, 0);
  for (const name of ["a", "b"]) assert.deepEqual(schema.parse({ name }), { name });
  assert.equal(built, 1);
});
