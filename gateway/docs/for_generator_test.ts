/**
 * Checks the documents of `/openapi.json?generator=`. `tests/sdk/generated` runs their clients.
 * @module
 */
import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";
import { type JsonSchema, nameOf, typesOf } from "./json_schema.ts";
import type { Json, OpenApiDocument } from "./openapi.ts";

const { ask } = setup();
const get = async (query: string) =>
  (await ask(`GET /openapi.json${query}`)).json as OpenApiDocument;
const portable = await get("");

/** Every object in `value`. */
function partsOf(value: unknown): (Json & JsonSchema)[] {
  if (typeof value !== "object" || value === null) return [];
  return [value as Json & JsonSchema, ...Object.values(value).flatMap(partsOf)];
}

function isUnion(schema: JsonSchema): boolean {
  const members = (schema.anyOf ?? schema.oneOf)?.filter(({ type }) => type !== "null");
  return (members ?? typesOf(schema)).length > 1 || nameOf(schema) === "NumberOrString";
}

function parametersOf(document: OpenApiDocument) {
  return partsOf(document.paths).filter((one) => one.in === "query")
    .map(({ name, schema }) => ({ name, schema: schema as JsonSchema }));
}

for (const [generator, type] of [["java", "array"], ["csharp", "string"]]) {
  Deno.test(`the document for ${generator} has no union in a query`, async () => {
    const parameters = parametersOf(await get(`?generator=${generator}`));
    assert.deepEqual(parameters.filter(({ schema }) => isUnion(schema)), []);
    assert.equal(parameters.find(({ name }) => name === "where")?.schema.type, type);
  });
}

Deno.test("the document for java keeps the classes of the portable document", async () => {
  assert.deepEqual((await get("?generator=java")).components, portable.components);
});

Deno.test("the document for ruby makes the body of a signal optional, and no other body", async () => {
  const { paths } = await get("?generator=ruby");
  const isRequired = (operation?: Json) => (operation?.requestBody as Json | undefined)?.required;
  const changed = Object.entries(paths)
    .filter(([path, { post }]) => isRequired(post) !== isRequired(portable.paths[path]?.post))
    .map(([, { post }]) => [post?.operationId, isRequired(post)]);
  assert.deepEqual(changed, [["signalJob", false]]);
});

Deno.test("the document for ruby names integers in every union with numbers", async () => {
  const lacksIntegers = (schema: JsonSchema) => {
    const types = (schema.anyOf ?? [schema]).flatMap(typesOf);
    return isUnion(schema) && types.includes("number") && !types.includes("integer");
  };
  assert.ok(partsOf(portable).some(lacksIntegers));
  assert.deepEqual(partsOf(await get("?generator=ruby")).filter(lacksIntegers), []);
});

Deno.test("the document for csharp has no union, no broken reference, and one way to send a key", async () => {
  const document = await get("?generator=csharp");
  const parts = partsOf(document);
  assert.ok(partsOf(portable).some(isUnion));
  assert.deepEqual(parts.filter(isUnion), []);
  const names = parts.flatMap((one) => nameOf(one) ?? []);
  assert.deepEqual(names.filter((name) => !(name in document.components.schemas)), []);
  assert.deepEqual(parts.filter((one) => "apiKey" in one), []);
  assert.deepEqual(document.paths["/job"]?.post?.security, [{ bearer: ["write"] }]);
});

Deno.test("asking for a generator's document leaves the portable document as it is", async () => {
  for (const generator of ["java", "ruby", "csharp"]) await get(`?generator=${generator}`);
  assert.deepEqual(await get(""), portable);
  assert.ok(isUnion(parametersOf(portable).find(({ name }) => name === "where")!.schema));
});

Deno.test("/openapi.json refuses an unknown generator, and a generator with exact", async () => {
  for (const query of ["generator=go", "generator=java&exact=true"]) {
    const { status, text } = await ask(`GET /openapi.json?${query}`);
    assert.equal(status, 400);
    assert.match(text, /generator/);
  }
});
