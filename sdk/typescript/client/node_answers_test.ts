import assert from "node:assert/strict";
import { type JsonSchema, nameOf } from "../../../gateway/docs/json_schema.ts";
import { setup } from "../../../gateway/testing/setup.ts";
import { UnreachableError } from "./failures.ts";
import { isNodeAnswer, MEMBERS } from "./node_answers.ts";
import { Requester } from "./requester.ts";

interface Document {
  paths: Record<string, Record<string, { responses: Record<string, { content?: Content }> }>>;
  components: { schemas: Record<string, JsonSchema> };
}
type Content = Record<string, { schema: JsonSchema }>;

/** A proxy may answer the checks itself, and workers compare each answer with their request. */
const UNCHECKED = ["/healthz", "/readyz", "/work"];
/** The document has no members for their answers. */
const EXAMPLES: Readonly<Record<string, readonly object[]>> = {
  "/graphql": [{ data: null }, { errors: [] }],
  "/openapi.json": [{ openapi: "3.1.0" }],
};

async function readDocument(): Promise<Document> {
  return (await setup().ask("GET /openapi.json?exact=true")).json as unknown as Document;
}

Deno.test("every success of the API counts as a node's", async () => {
  const { paths, components } = await readDocument();
  const check = (path: string, schema: JsonSchema) => {
    const { anyOf, required = [] } = components.schemas[nameOf(schema) ?? ""] ?? schema;
    for (const one of anyOf ?? []) check(path, one);
    const least = Object.fromEntries(required.map((name) => [name, null]));
    for (const body of EXAMPLES[path] ?? [least]) {
      assert.ok(anyOf || isNodeAnswer(path, body), `${path} requires only ${required}`);
    }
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

Deno.test("other JSON doesn't, on any route", async () => {
  const bodies = [null, "id", [], {}, { status: "ok", state: "down", message: "", error: "" }];
  const taken = new Set<string>();
  for (const [route, methods] of Object.entries((await readDocument()).paths)) {
    for (const [method, { responses }] of Object.entries(methods)) {
      const isJson = method === "delete" || Object.entries(responses)
        .some(([status, { content }]) => status.startsWith("2") && content?.["application/json"]);
      if (!isJson || UNCHECKED.includes(route)) continue;
      for (const body of bodies) {
        const fetch = () => Promise.resolve(Response.json(body));
        const path = `${route.replaceAll(/{\w+}/g, "a")}?limit=1`;
        const requester = new Requester({ url: "http://proxy.test", fetch, attempts: 1 });
        const outcome = await requester.call(method.toUpperCase() as "GET", path).catch((e) => e);
        if (!(outcome instanceof UnreachableError)) taken.add(`${method} ${route}`);
      }
    }
  }
  assert.deepEqual([...taken], [], "add members of these routes' answers to MEMBERS");
});

Deno.test("Python and Go have the same table", () => {
  for (const file of ["python/src/orrery/_protocol/node_answers.py", "go/no_node.go"]) {
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    const rows = text.matchAll(/^\s+"(\w+)": +"([\w ]*)",$/gm).map((row) => row.slice(1));
    assert.deepEqual(Object.fromEntries(rows), MEMBERS, file);
  }
});
