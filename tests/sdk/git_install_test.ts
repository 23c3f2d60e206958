/** The README's installation into a project, from a git URL, on a machine without Deno. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { ROOT } from "../support/node_process.ts";
import { NewMachine, readyUrl } from "./new_machine.ts";

Deno.test("the README's commands install Orrery from git into an empty folder, and run a job", {
  ignore: !isInstalled("npm") || !isInstalled("git"),
}, async () => {
  const readme = await Deno.readTextFile(`${ROOT}README.md`);
  const [, setUp = ""] = /^(npm install git[^]*?)^npx --no-install orrery dev/m.exec(readme) ?? [];
  const [submit = ""] = /^npx --no-install orrery submit .*/m.exec(readme) ?? [];
  await using machine = await NewMachine.create();
  const dir = await machine.emptyFolder();
  await machine.run(dir, "sh", "-ec", setUp.replace("/path/to/clone", await machine.clone()));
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
  const [id] = (await shell(submit)).split(" ");
  assert.match(await shell(`npx --no-install orrery get ${id}`), /completed[^]*hello-new-world/);
});
