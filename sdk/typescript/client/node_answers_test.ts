import assert from "node:assert/strict";
import { type JsonSchema, nameOf } from "../../../gateway/docs/json_schema.ts";
import { setup } from "../../../gateway/testing/setup.ts";
import { isNodeAnswer, MEMBERS } from "./node_answers.ts";

interface Document {
  paths: Record<string, Record<string, { responses: Record<string, { content?: Content }> }>>;
  components: { schemas: Record<string, JsonSchema> };
}
type Content = Record<string, { schema: JsonSchema }>;

Deno.test("every success of the API counts as a node's", async () => {
  const { paths, components } = (await setup().ask("GET /openapi.json?exact=true"))
    .json as unknown as Document;
  const check = (path: string, schema: JsonSchema) => {
    const { anyOf, required = [] } = components.schemas[nameOf(schema) ?? ""] ?? schema;
    for (const one of anyOf ?? []) check(path, one);
    const least = Object.fromEntries(required.map((name) => [name, null]));
    assert.ok(anyOf || isNodeAnswer(path, least), `${path} requires only ${required}`);
  };
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { responses }] of Object.entries(methods)) {
      for (const [status, { content }] of Object.entries(responses)) {
        const schema = content?.["application/json"]?.schema;
        if (status.startsWith("2") && schema) check(path, schema);
      }
      const isStream = responses["200"]?.content?.["text/event-stream"];
      assert.ok(!responses["204"] || method === "delete" || isStream, `${method} ${path}`);
    }
  }
});

Deno.test("other JSON doesn't, whatever follows the route's first word", () => {
  for (
    const path of [
      "/job",
      "/jobs?state=failed",
      "/job/a/logs",
      "/queues/pause",
      "/flow",
      "/tenant/a",
    ]
  ) {
    for (const body of [null, "id", [], {}, { status: "ok", data: { id: "a" } }]) {
      assert.ok(!isNodeAnswer(path, body), `${path} ${JSON.stringify(body)}`);
    }
  }
});

Deno.test("Python and Go have the same table", () => {
  for (const file of ["python/src/orrery/_protocol/node_answers.py", "go/no_node.go"]) {
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    const rows = text.matchAll(/^\s+"(\w+)": +"([\w ]+)",$/gm).map((row) => row.slice(1));
    assert.deepEqual(Object.fromEntries(rows), MEMBERS, file);
  }
});
