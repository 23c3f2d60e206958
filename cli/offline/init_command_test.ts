import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

async function init(dir: string): Promise<string> {
  const { world, printed } = fakeWorld({});
  assert.equal(await execute(["init", dir], world, { version: "1" }), 0);
  return printed.join("\n");
}

Deno.test("init writes a handler, its test and scripts, and changes nothing that is there (cli.IN1)", async () => {
  const dir = await Deno.makeTempDir();
  try {
    const manifest = {
      name: "shop",
      scripts: { dev: "vite", test: 'echo "Error: no test specified" && exit 1' },
    };
    await Deno.writeTextFile(`${dir}/package.json`, JSON.stringify(manifest, null, "\t"));
    assert.match(await init(dir), /created handlers.hello.mjs[^]*scripts to package.json: test/);
    const text = await Deno.readTextFile(`${dir}/package.json`);
    assert.deepEqual(JSON.parse(text).scripts, { dev: "vite", test: "node --test" });
    assert.match(text, /^\t"name": "shop"/m);
    await Deno.writeTextFile(`${dir}/handlers/hello.mjs`, "mine");
    assert.match(await init(dir), /hello.mjs already exists/);
    assert.equal(await Deno.readTextFile(`${dir}/handlers/hello.mjs`), "mine");
    assert.equal(await Deno.readTextFile(`${dir}/package.json`), text);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("init reads a package.json that Windows saved, and names one that is broken", async () => {
  const dir = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${dir}/package.json`, '\uFEFF{"name": "shop"}');
    assert.match(await init(dir), /scripts to package.json: dev and test/);
    await Deno.writeTextFile(`${dir}/package.json`, "{name: shop}");
    const { world, complaints } = fakeWorld({});
    assert.equal(await execute(["init", dir], world, { version: "1" }), 2);
    assert.match(complaints.join(), /package.json is not JSON: /);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
