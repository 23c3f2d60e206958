/** How single files are compiled, with the real esbuild. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { esbuild } from "../../executor/compile/deps.ts";
import { SourceReader } from "../../executor/compile/source_file.ts";

Deno.test("words in comments don't change how a file is compiled", async () => {
  const path = await Deno.makeTempFile({ suffix: ".js" });
  try {
    const reader = await SourceReader.start({ inProject: false });
    const compile = async (start: string) => {
      await Deno.writeTextFile(path, `${start}\nconst run = () => 1; module.exports = { run };`);
      const file = await reader.read(pathToFileURL(path).href);
      assert.ok(file);
      return {
        keepsNames: (await file.asModule()).text.includes("__name("),
        format: (await file.asCommonJs()).format,
        exportsVariable: file.exportsVariable,
      };
    };
    const plain = { keepsNames: false, format: "script", exportsVariable: false };
    assert.deepEqual(await compile("// class, import.meta, export let"), plain);
    assert.deepEqual(await compile("class Mail {}"), { ...plain, keepsNames: true });
  } finally {
    await esbuild.stop();
    await Deno.remove(path);
  }
});
