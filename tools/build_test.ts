/** What the build refuses. tests/sdk/package_test.ts and wheel_test.ts install what it builds. */
import assert from "node:assert/strict";
import { cpSync, globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { VERSION_FILES, versionMismatches } from "./versions.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** Runs a build in a copy with `files` changed and only its `tools/` on the path. */
async function build(args: string[], files: Record<string, string>) {
  const cwd = await Deno.makeTempDir();
  try {
    const paths = [
      "deno.json",
      "tools/build.ts",
      "tools/versions.ts",
      ...Object.keys(VERSION_FILES),
    ];
    for (const path of paths) cpSync(ROOT + path, `${cwd}/${path}`);
    for (const [path, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${cwd}/${path}`, text, { mode: 0o755 });
    }
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--allow-all", "--no-config", "tools/build.ts", ...args],
      cwd,
      env: { PATH: `${cwd}/tools` },
    }).output();
    const left = globSync("artefacts/packages/{*,.*}", { cwd });
    const text = new TextDecoder();
    return { code, out: text.decode(stdout), err: text.decode(stderr), left };
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}

/** Returns the message of a build that must fail. */
async function failureOf(args: string[], files: Record<string, string> = {}): Promise<string> {
  const { code, out, err, left } = await build(args, files);
  assert.deepEqual([code, out, left], [1, "", []]);
  return err;
}

Deno.test("the build prints the paths of each kind in a fixed order", async () => {
  const pack = '#!/bin/sh\nfor out; do :; done\n[ -d tools ] && PWD=root\n: >"$out/${PWD##*/}"\n';
  const foldersOf = async (...args: string[]) =>
    (await build(args, { "tools/npm": pack, "tools/python3": pack })).out.match(/[\w-]+$/gm);
  assert.deepEqual(await foldersOf(), ["npm", "root", "python", "python-server", "npm-bullmq"]);
  assert.deepEqual(await foldersOf("npm"), ["npm", "root"]);
  assert.deepEqual(await foldersOf("bullmq"), ["npm-bullmq"]);
});

Deno.test("all packages and libraries have the version of deno.json", () => {
  assert.deepEqual(versionMismatches(ROOT), []);
});

Deno.test("the build names every file whose version differs from that of deno.json", async () => {
  const message = await failureOf([], { "deno.json": '{"version": "99.0.0"}' });
  assert.deepEqual(message.match(/^\S+(?= has .*99\.0\.0)/gm), Object.keys(VERSION_FILES));
});

Deno.test("the build explains an unknown kind of package, and a missing program", async () => {
  assert.match(await failureOf(["go"]), /^Usage: /);
  assert.match(await failureOf(["python"]), /Is python3 installed\?/);
});

Deno.test("a failed build shows the program's output, and leaves no partial file", async () => {
  const npm = '#!/bin/sh\nfor out; do :; done\n: >"$out/half.tgz"\necho disk full >&2\nexit 1\n';
  assert.match(await failureOf(["npm"], { "tools/npm": npm }), /sdk\/npm:\ndisk full/);
});
