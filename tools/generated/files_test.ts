import assert from "node:assert/strict";
import { FILES, ROOT } from "./files.ts";

for (const [path, text] of Object.entries(FILES)) {
  Deno.test(`${path} is current (deno task docs)`, async () => {
    assert.equal(Deno.readTextFileSync(new URL(path, ROOT)), await text());
  });
}
