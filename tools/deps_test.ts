import assert from "node:assert/strict";

const textOf = (path: string) => Deno.readTextFileSync(new URL(`../${path}`, import.meta.url));

Deno.test("the table in deps.ts has every required library, with a file that imports it", () => {
  const rows = [...textOf("deps.ts").matchAll(/^ \* \| (\S+) .*`(\S+)` +\|$/gm)];
  assert.deepEqual(
    [...new Set(rows.map(([, library]) => library))],
    ["hono", "ioredis", "zeromq", "comlink", "@opentelemetry/api", "@opentelemetry/sdk"],
  );
  for (const [, library, path] of rows) {
    assert.match(textOf(path!), new RegExp(`(from |resolve\\()"${library}`), path);
  }
});
