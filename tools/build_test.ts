/** What the build refuses. tests/sdk/package_test.ts and wheel_test.ts install what it builds. */
import assert from "node:assert/strict";
import { cpSync, globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { VERSION_FILES, versionMismatches } from "./versions.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** Runs a build that must fail, in a copy with `files` changed and only its `tools/` on the path. Returns the message. */
async function failureOf(args: string[], files: Record<string, string> = {}): Promise<string> {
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
    assert.deepEqual([code, stdout.length, left], [1, 0, []]);
    return new TextDecoder().decode(stderr);
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}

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
