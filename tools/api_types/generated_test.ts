import assert from "node:assert/strict";
import { GENERATED_FILES } from "./generated.ts";

for (const [path, text] of Object.entries(GENERATED_FILES)) {
  Deno.test(`${path} is current (deno task docs)`, async () => {
    const file = new URL(`../../${path}`, import.meta.url);
    assert.equal(Deno.readTextFileSync(file), await text());
  });
}
