import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

async function init(dir: string, ...flags: string[]): Promise<string> {
  const { world, printed } = fakeWorld({});
  assert.equal(await execute(["init", dir, ...flags], world, { version: "1" }), 0);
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

Deno.test("init sets the defaults only for a new project, and can write a worker (cli.IN1)", async () => {
  const dir = await Deno.makeTempDir();
  const read = (name: string) => Deno.readTextFile(`${dir}/${name}`);
  try {
    await init(`${dir}/new`, "--with-worker");
    assert.deepEqual(JSON.parse(await read("new/cluster.json")), { defaults: "0.9" });
    assert.match(await read("new/worker.mjs"), /jobs.hello.mjs[^]*defaults: "0.9"/);
    assert.match(await read("new/test/hello.test.mjs"), /jobs.hello.mjs[^]*defaults: "0.9"/);
    await assert.rejects(Deno.stat(`${dir}/new/handlers`), Deno.errors.NotFound);
    await Deno.mkdir(`${dir}/old/handlers`, { recursive: true });
    assert.match(await init(`${dir}/old`), /settings are left unchanged/);
    await assert.rejects(read("old/cluster.json"), Deno.errors.NotFound);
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
