/** Runs the handler and the tests of docs/workflows.md as they are printed there. */
import assert from "node:assert/strict";

const guide = await Deno.readTextFile(new URL("../../docs/workflows.md", import.meta.url));

/** The guide's code block that names `file`, with other modules in place of those that it imports. */
function moduleOf(file: string, imports: Readonly<Record<string, string>>): string {
  let code = guide.split("```js\n").find((block) => block.startsWith(`// ${file}\n`))?.split(
    "```",
  )[0];
  assert.ok(code, `the guide has no ${file}`);
  for (const [name, url] of Object.entries(imports)) code = code.replace(`"${name}"`, `"${url}"`);
  return urlOf(code);
}

function urlOf(code: string): string {
  return `data:text/javascript,${encodeURIComponent(code)}`;
}

const payments = urlOf("export const payments = { charge: () => 'charge-1', refund() {} };");
await import(moduleOf("order.test.mjs", {
  "./handlers/order.mjs": moduleOf("handlers/order.mjs", { "./_payments.mjs": payments }),
  "orrery/testing": import.meta.resolve("../../testing.ts"),
}));
