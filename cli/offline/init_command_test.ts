import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { helpText } from "../commands.ts";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

async function init(dir: string, ...flags: string[]): Promise<string> {
  const { world, printed } = fakeWorld({});
  assert.equal(await execute(["init", dir, ...flags], world, { version: "1" }), 0);
  return printed.join("\n");
}

const SETTINGS = { handlers: { idleTimeout: "10m" } };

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

Deno.test("init sets a timeout only for a new project, and can write a worker (cli.IN1)", async () => {
  const dir = await Deno.makeTempDir();
  const read = (name: string) => Deno.readTextFile(`${dir}/${name}`);
  try {
    await init(`${dir}/new`, "--with-worker");
    assert.deepEqual(JSON.parse(await read("new/cluster.json")), SETTINGS);
    assert.match(
      await read("new/worker.mjs"),
      /jobs.hello.mjs[^]*idleTimeout: "10m"/,
    );
    assert.match(await read("new/test/hello.test.mjs"), /jobs.hello.mjs/);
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

const KINDS = [[], ["--with-worker"], ["--typescript"], ["--with-worker", "--typescript"]];

Deno.test("AGENTS.md names the folders, files and commands of the project that init wrote", async () => {
  for (const flags of KINDS) {
    const dir = await Deno.makeTempDir();
    try {
      assert.match(await init(dir, ...flags), /^created AGENTS.md$/m);
      const rules = await Deno.readTextFile(`${dir}/AGENTS.md`);
      const named = [...rules.matchAll(/`(\w+\/|\w+\.m[jt]s)`/g)].map(([, path]) => path);
      assert.equal(named.length, flags.length === 0 ? 1 : 2);
      for (const path of named) assert.ok(existsSync(`${dir}/${path}`), path);
      const { scripts } = JSON.parse(await Deno.readTextFile(`${dir}/package.json`));
      for (const script of Object.values(scripts)) assert.ok(rules.includes(`${script}\``));
      assert.equal(rules.includes("`permissions`"), flags.length === 0);
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  }
});

Deno.test("init leaves an AGENTS.md of any kind as it is, and says so (cli.IN1)", async () => {
  const existing: [string, (path: string) => Promise<void>][] = [
    ["AGENTS.md", (path) => Deno.writeTextFile(path, "")],
    ["agents.MD", (path) => Deno.writeTextFile(path, "mine")],
    ["AGENTS.md", (path) => Deno.symlink("notes.md", path)],
    ["Agents.md", (path) => Deno.symlink("missing.md", path)],
    ["AGENTS.md", (path) => Deno.symlink("missing.md", path)],
    ["AGENTS.md", (path) => Deno.mkdir(path)],
  ];
  for (const [name, create] of existing) {
    const dir = await Deno.makeTempDir();
    const state = () =>
      readdirSync(dir).filter((file) => /\.md$/i.test(file)).sort().map((file) => {
        const { size, ino, mtime } = Deno.lstatSync(`${dir}/${file}`);
        return { file, size, ino, mtime };
      });
    try {
      await Deno.writeTextFile(`${dir}/notes.md`, "mine");
      await create(`${dir}/${name}`);
      const before = state();
      for (const flags of [...KINDS, ["--python"]]) {
        assert.ok((await init(dir, ...flags)).includes(`${name} already exists: left unchanged`));
        assert.deepEqual(state(), before);
      }
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  }
  assert.match(helpText("init"), /never changes an\s+existing AGENTS.md/);
});

Deno.test("init succeeds in a project that has everything else, and refuses a new AGENTS.md", async () => {
  const dir = await Deno.makeTempDir();
  const { writeTextFileSync } = Deno;
  try {
    await init(dir);
    await Deno.remove(`${dir}/AGENTS.md`);
    // Tests may run as root, for whom no folder is read-only.
    Deno.writeTextFileSync = (path, ...rest) => {
      if (!existsSync(path)) throw new Deno.errors.PermissionDenied("Permission denied");
      writeTextFileSync(path, ...rest);
    };
    assert.match(await init(dir), /AGENTS.md was not written: Permission denied/);
  } finally {
    Deno.writeTextFileSync = writeTextFileSync;
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("init --typescript says what it needs of a project's own tsconfig.json, and its check writes no files", async () => {
  const dir = await Deno.makeTempDir();
  try {
    await init(dir, "--typescript");
    assert.match(
      await init(dir, "--typescript"),
      /^tsconfig.json already exists: left unchanged$/m,
    );
    const own = '{ "include": ["src"], "compilerOptions": { "module": "commonjs" } }';
    await Deno.writeTextFile(`${dir}/tsconfig.json`, own);
    assert.match(await init(dir, "--typescript"), /^tsconfig.json already .* include .*nodenext/m);
    assert.equal(await Deno.readTextFile(`${dir}/tsconfig.json`), own);
    const { scripts } = JSON.parse(await Deno.readTextFile(`${dir}/package.json`));
    assert.equal(scripts.check, "tsc --noEmit");
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("init --python writes nothing for Node.js, and changes nothing that is there (cli.IN1)", async () => {
  const dir = await Deno.makeTempDir();
  const files = [
    "AGENTS.md",
    "cluster.json",
    "jobs/__init__.py",
    "jobs/hello.py",
    "jobs/test_hello.py",
  ];
  const read = (name: string) => Deno.readTextFileSync(`${dir}/${name}`);
  try {
    const said = await init(dir, "--python");
    assert.deepEqual(readdirSync(dir, { recursive: true }).sort(), [...files, "jobs"].sort());
    assert.doesNotMatch(said + read("AGENTS.md"), /npx|package\.json|ctx\.[a-z]+[A-Z]/);
    assert.deepEqual(JSON.parse(read("cluster.json")), SETTINGS);
    assert.match(read("jobs/hello.py"), /timeout="10m"/);
    for (const name of files) await Deno.writeTextFile(`${dir}/${name}`, "mine");
    assert.doesNotMatch(await init(dir, "--python", "--with-worker"), /created/);
    for (const name of files) assert.equal(read(name), "mine");
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("init --python refuses a second language, and to hide a jobs.py (cli.IN1)", async () => {
  const dir = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${dir}/jobs.py`, "mine");
    for (
      const [flags, why] of [[["--typescript"], /used together/], [[], /hide your jobs/]] as const
    ) {
      const { world, complaints } = fakeWorld();
      assert.equal(await execute(["init", dir, "--python", ...flags], world, { version: "1" }), 2);
      assert.match(complaints.join(), why);
      assert.deepEqual(readdirSync(dir), ["jobs.py"]);
    }
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
