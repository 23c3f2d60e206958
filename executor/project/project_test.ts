import assert from "node:assert/strict";
import { NO_PROJECT, projectOf } from "./project.ts";

Deno.test("projectOf() gives none for a missing folder, so that files beside it can be read", async () => {
  assert.equal(await projectOf("/there/is/no/such/folder"), NO_PROJECT);
});
