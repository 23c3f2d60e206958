import assert from "node:assert/strict";
import { PROCESS_WORLD } from "./process_world.ts";

Deno.test("filesIn() tells files from links, and leaves out hidden ones and links that lead nowhere", async () => {
  const folder = await Deno.makeTempDir();
  try {
    for (const name of ["b.json", "a.yaml", ".hidden"]) {
      await Deno.writeTextFile(`${folder}/${name}`, "");
    }
    await Deno.mkdir(`${folder}/inner`);
    await Deno.symlink("b.json", `${folder}/link.json`);
    await Deno.symlink("nowhere", `${folder}/gone.json`);
    assert.deepEqual(PROCESS_WORLD.filesIn(`${folder}/`), [
      { path: `${folder}/a.yaml`, isLink: false },
      { path: `${folder}/b.json`, isLink: false },
      { path: `${folder}/link.json`, isLink: true },
    ]);
    assert.equal(PROCESS_WORLD.filesIn(`${folder}/a.yaml`), undefined);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
