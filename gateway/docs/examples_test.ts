import assert from "node:assert/strict";
import { settle } from "../../runtime/testing/virtual_clock.ts";
import { setup } from "../testing/setup.ts";
import { EXAMPLE_BODIES } from "./examples.ts";
import type { OpenApiDocument } from "./openapi.ts";

/** Their bodies are read by a process of their own, which is too slow for this test. */
const FILES = /^\/files\//;

Deno.test("the API accepts the example bodies that its reference offers", async () => {
  const { paths } = (await setup().ask("GET /openapi.json")).json as OpenApiDocument;
  const unused = new Set(Object.keys(EXAMPLE_BODIES));
  const refused: string[] = [];
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { operationId }] of Object.entries(methods)) {
      const id = String(operationId);
      if (!unused.delete(id) || FILES.test(path)) continue;
      const name = path.startsWith("/failures/") ? "echo~0123456789" : "example";
      const request = `${method.toUpperCase()} ${path.replace(/\{\w+\}/, name)}`;
      const { ask, clock } = setup();
      const answer = ask(request, { body: EXAMPLE_BODIES[id] });
      await settle();
      await clock.pass(60_000); // Changes of alert settings wait until all nodes have them.
      const { status, text } = await answer;
      if (status === 400 || status === 422) refused.push(`${id}: ${text}`);
    }
  }
  assert.deepEqual(refused, []);
  assert.deepEqual([...unused], [], "examples for operations that don't exist");
});
