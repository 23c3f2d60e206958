/** On npm and PyPI the name `orrery` belongs to other projects, so nothing here may fetch a package by our names. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { readSourceFiles } from "./rules/source_files.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
/** Every file, except pictures. */
const FILES = readSourceFiles(ROOT, [""]).filter(({ path }) =>
  !/(_test\.ts|\.png|\.tgz)$/.test(path)
);
const NAME = String.raw`["']?orrery(-sdk|-bullmq|[-_]server)?(?![\w./-])`;
const FETCHES = [
  String.raw`\b(npx|bunx|pnpx|uvx|dlx|pipx run|npm exec)( (?!--no-install)-\S+)* ${NAME}`,
  String.raw`\b(npm|pnpm|yarn|bun|deno|pip3?|pipx|uv|poetry) (i|install|add)( [-@\w./]+)* ${NAME}`,
  String.raw`\bnpm:${NAME}`,
  String.raw`"orrery(-sdk|-bullmq)?": *"([\d^~*]|latest)`,
  String.raw`^orrery([-_]server)? *[=~<>]=`,
].map((pattern) => new RegExp(pattern));

const fetches = (line: string) => FETCHES.some((pattern) => pattern.test(line));

Deno.test("no page, example or message fetches a package by the name orrery", () => {
  const found = FILES.flatMap(({ path, text }) =>
    text.split("\n").filter((line) => line.includes("orrery") && fetches(line))
      .map((line) => `${path}: ${line}`)
  );
  assert.deepEqual(found, []);
});

Deno.test("commands that would fetch it are told from those that use a path or the installed program", () => {
  const unsafe = [
    "npx orrery dev",
    "npx -y orrery@latest",
    "npm i -g orrery",
    "npm install slugify orrery",
    "npm exec orrery",
    '"orrery": "latest"',
    "pnpm add orrery-sdk",
    "pip install orrery-server",
    "pip install -U 'orrery'",
    'import "npm:orrery@1";',
    '"orrery": "^0.4.0"',
    "orrery==0.4.0",
  ];
  const safe = [
    "npx --no-install orrery dev",
    "npm install orrery-0.4.0.tgz",
    "pip install ./sdk/python",
    '"orrery-sdk": "file:../../sdk/npm"',
  ];
  assert.deepEqual([...unsafe, ...safe].filter(fetches), unsafe);
});
