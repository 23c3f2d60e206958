import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { NO_PROJECT } from "./project.ts";
import { waysToLoad } from "./ways.ts";

async function isCompiledFirst(start: string): Promise<boolean | undefined> {
  const path = await Deno.makeTempFile({ suffix: ".ts" });
  try {
    await Deno.writeTextFile(path, `${start}\nexport default { run() {} };`);
    const [first] = await waysToLoad(NO_PROJECT, [{ file: "a.ts", url: pathToFileURL(path).href }]);
    return first?.compiled;
  } finally {
    await Deno.remove(path);
  }
}

Deno.test("waysToLoad() chooses the compiler by a file's code, and not by its comments", async () => {
  assert.equal(await isCompiledFirst("/** @module */ // Sends first class mail."), false);
  assert.equal(await isCompiledFirst('import { defineJob /* a */ } from "orrery";'), false);
  assert.equal(await isCompiledFirst('const url = "https://example.com"; class Mail {}'), true);
});
