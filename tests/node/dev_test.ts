/**
 * `orrery dev` in a project, as the author of a handler uses it.
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { eventually } from "../support/eventually.ts";

const CLI = fileURLToPath(new URL("../../tools/cli.ts", import.meta.url));
const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
const handler = (text: string) =>
  `import { word } from "../lib/word.ts";
   export default {
     name: "shout",
     permissions: { env: ["SHOP"] },
     run(ctx) { ctx.log("asked by", process.env.SHOP); return word + ${text}; },
   };`;

Deno.test("orrery dev runs the code saved last, and prints what happens", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-dev-" });
  const save = async (name: string, text: string) => {
    await Deno.mkdir(`${dir}/${name.slice(0, name.lastIndexOf("/"))}`, { recursive: true });
    await Deno.writeTextFile(`${dir}/${name}`, text);
  };
  await save("./.env", "SHOP=corner");
  await save("./cluster.json", "not read");
  try {
    await using node = new Deno.Command(Deno.execPath(), {
      args: ["run", "--allow-all", `--config=${CONFIG}`, CLI, "dev", dir, "--http", "127.0.0.1:0"],
      stdin: "null",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    let told = "";
    void (async () => {
      for await (const part of node.stdout.pipeThrough(new TextDecoderStream())) told += part;
    })();
    /** Waits for this output, and skips everything up to it. */
    const tells = async (wanted: RegExp) => {
      const found = await eventually(() => wanted.exec(told) ?? undefined, {
        what: () => `${wanted} in\n${told}`,
      });
      told = told.slice(found.index + found[0].length);
      return found;
    };
    await tells(/`orrery init`/);
    const [, url] = await tells(/ready {2}(\S+) is the dashboard/);
    const submit = async () => {
      const headers = { "content-type": "application/json" };
      const body = '{"name":"shout"}';
      await (await fetch(`${url}/job`, { method: "POST", headers, body })).body?.cancel();
    };

    await save("lib/word.ts", 'export const word = "hey";');
    await save("handlers/shout.ts", handler('"!"'));
    await tells(/^handlers {2}shout$/m);
    await submit();
    await tells(/shout \S+ {2}asked by corner\n.*completed in \d+ ms {2}"hey!"/);

    await save("handlers/shout.ts", handler('"!" "?"'));
    await tells(
      /shout.ts {2}syntax error: .*\n {2}shout keeps running its last working version/,
    );
    await save("handlers/shout.ts", handler('"?"'));
    // Also modules that a handler imports from elsewhere in the project.
    await save("lib/word.ts", 'export const word = "you";');
    await eventually(async () => {
      await submit();
      const [, result] = await tells(/completed in \d+ ms {2}"(.*)"/);
      return result === "you?" || undefined;
    }, { what: "the repaired handler, with what it imports now" });
    await save("./.env", "SHOP=mall");
    await tells(/\.env was saved, .* restart/);
    assert.ok((await Deno.stat(`${dir}/.orrery/dev.db`)).isFile);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
