import assert from "node:assert/strict";
import { FILES_MAX, listHandlerFiles } from "../../executor/catalog/discovery.ts";

Deno.test("listHandlerFiles() follows links to files, not to folders, and skips broken ones", async () => {
  const dir = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${dir}/..data`);
    await Deno.writeTextFile(`${dir}/..data/mounted.ts`, "export default {};");
    await Deno.symlink(`${dir}/..data/mounted.ts`, `${dir}/mounted.ts`);
    await Deno.symlink(`${dir}/nowhere.ts`, `${dir}/broken.ts`);
    await Deno.symlink(dir, `${dir}/circle`);
    await Deno.writeTextFile(`${dir}/plain.ts`, "export default {};");
    const files = await listHandlerFiles(dir, () => {});
    assert.deepEqual(files.map(({ file }) => file), ["mounted.ts", "plain.ts"]);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("listHandlerFiles() warns if it leaves files out", async () => {
  const dir = await Deno.makeTempDir();
  try {
    const warnings: string[] = [];
    const count = async () => (await listHandlerFiles(dir, (one) => warnings.push(one))).length;
    for (let at = 0; at < FILES_MAX; at++) Deno.writeTextFileSync(`${dir}/${at}.ts`, "");
    assert.deepEqual([await count(), warnings.length], [FILES_MAX, 0]);
    Deno.writeTextFileSync(`${dir}/more.ts`, "");
    assert.equal(await count(), FILES_MAX);
    assert.match(warnings.join(), /more than 2000 files, so the others are ignored/);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
