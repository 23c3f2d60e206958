/** The README's installation into a project, from a git URL, on a machine without Deno. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { ROOT } from "../support/node_process.ts";
import { NewMachine, readyUrl } from "./new_machine.ts";

/** A handler that needs a package of its project. */
const PUBLISH = `import slugify from "slugify";
export default {
  name: "publish",
  strict: true,
  run: (ctx, post) => ctx.step("slug", () => slugify(post.title, { lower: true })),
};`;

Deno.test("the README's commands install Orrery from git into an empty folder, and run a job", {
  ignore: !isInstalled("npm") || !isInstalled("git"),
}, async () => {
  const readme = await Deno.readTextFile(`${ROOT}README.md`);
  const [install] = /^npm install git.*/m.exec(readme)!;
  const [app] = /(?<=^```js\n)[^]*?(?=^```)/m.exec(readme)!;
  await using machine = await NewMachine.create();
  const dir = await machine.emptyFolder();
  await machine.run(
    dir,
    "sh",
    "-ec",
    `${install.replace("/path/to/clone", await machine.clone())} slugify`,
  );
  await Deno.writeTextFile(`${dir}/app.mjs`, app);
  await Deno.mkdir(`${dir}/handlers`);
  await Deno.writeTextFile(`${dir}/handlers/publish.ts`, PUBLISH);
  await using node = new Deno.Command(`${dir}/node_modules/.bin/orrery`, {
    args: ["node", "--http", "127.0.0.1:0"],
    cwd: dir,
    env: machine.env,
    clearEnv: true,
    stdin: "null",
    stdout: "piped",
  }).spawn();
  const url = await readyUrl(node.stdout);
  const shell = (line: string) => machine.run(dir, "env", `ORRERY_URL=${url}`, "sh", "-c", line);
  assert.match(await shell("node app.mjs"), /^Welcome, Ann!$/m);
  const submit = `npx --no-install orrery submit publish '{"title":"Hello New World"}' --follow`;
  const [id] = (await shell(submit)).split(" ");
  assert.match(await shell(`npx --no-install orrery get ${id}`), /completed[^]*hello-new-world/);
});
