import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { FULL_SCOPES, type Scope } from "../../services/access/permissions.ts";
import { KeyCache } from "../../services/keys/key_cache.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import { type JsonSchema, resolved } from "../docs/json_schema.ts";
import { setup } from "../testing/setup.ts";
import { VIEWS } from "./observed_routes.ts";
import { EACH, type View } from "./view.ts";

interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { readonly name: string }[];
  readonly responses: Record<200, { content: Record<string, { schema: JsonSchema }> }>;
}

Deno.test("the views only list routes, parameters and fields that exist", async () => {
  const { paths, components } = (await setup().ask("GET /openapi.json?exact=true")).json as {
    paths: Record<string, { get?: Operation }>;
    components: { schemas: Record<string, JsonSchema> };
  };
  const formsOf = (schema: JsonSchema): JsonSchema[] => {
    const own = resolved(schema, components.schemas);
    return (own.anyOf ?? (own.items && [own.items]))?.flatMap(formsOf) ?? [own];
  };
  const missing = (view: View, schema: JsonSchema, path: readonly string[]): string[] => {
    const fields = formsOf(schema).find(({ properties }) => properties)?.properties;
    if (typeof view === "function") return [];
    if (view === true) return fields ? [`${path.join(".")} is an object`] : [];
    // Errors contain errors, and the document doesn't describe a schedule's flow or an alert's labels.
    if (
      view instanceof RegExp || view[EACH] || ["error", "flow", "labels"].includes(path.at(-1)!)
    ) return [];
    return Object.entries(view).flatMap(([name, inner]) =>
      fields?.[name] ? missing(inner, fields[name], [...path, name]) : [[...path, name].join(".")]
    );
  };
  const wrong = Object.entries(VIEWS).flatMap(([id, { query, answer }]) => {
    const operation = Object.values(paths).find(({ get }) => get?.operationId === id)?.get;
    assert.ok(operation, id);
    const names = operation.parameters.map(({ name }) => name);
    return [
      ...query?.split(" ").filter((name) => !names.includes(name)) ?? [],
      ...missing(answer, operation.responses[200].content["application/json"]!.schema, [id]),
    ];
  });
  assert.deepEqual(wrong, []);
});

/** Asks as a key with `scopes`. */
function askWith(scopes: readonly Scope[]) {
  const clock = new VirtualClock();
  const keys = new KeyCache({ clock, asked: true });
  const terms = { namespaces: null, expiresMs: null, rate: null };
  keys.setFileKeys([{ name: "own", sha256: hashOfKey("own"), scopes, ...terms }]);
  const { ask } = setup({ security: { keys, limiter: new RateLimiter({ clock }) } });
  return (line: string, body: unknown, headers = {}) =>
    ask(line, { headers: { "x-api-key": "own", ...headers }, body });
}

Deno.test("no key gets observe beside another scope than metrics (access.A3)", async () => {
  const ask = askWith(FULL_SCOPES);
  await ask("POST /key", { name: "other", scopes: ["observe"] });
  for (const scope of FULL_SCOPES) {
    const scopes = [scope, "observe"];
    const made = await ask("POST /key", { name: scope, scopes });
    const changed = await ask("PUT /key/other", { scopes });
    assert.deepEqual([made.status, changed.status], scope === "metrics" ? [201, 200] : [400, 400]);
    if (scope !== "metrics") assert.match(made.text, RegExp(`can't be combined with ${scope}`));
  }
});

Deno.test("only a key with the scope read can grant observe", async () => {
  const support = { name: "support", scopes: ["observe"] };
  assert.equal((await askWith(["admin", "read"])("POST /key", support)).status, 201);
  assert.match((await askWith(["admin"])("POST /key", support)).text, /yours lacks read/);
});
