/**
 * TypescriptRecipe: follows docs/recipes/typescript-worker.md in an empty folder, with the packed package.
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { freePort } from "../../bench/harness/redis.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import type { NewMachine } from "./new_machine.ts";

/** The page installs the latest. */
const VERSIONS = { "tsx": "4.23.18", "typescript": "7.1.2", "@types/node": "26.6.13" };

/** `node`: the path of the Node.js that runs everything. */
export async function followTypescriptRecipe(
  machine: NewMachine,
  { tarball, node }: { readonly tarball: string; readonly node: string },
): Promise<void> {
  const page = new ManualExamples("recipes/typescript-worker.md");
  const [dir, bin] = [await machine.emptyFolder(), await machine.emptyFolder()];
  await Deno.symlink(node, `${bin}/node`);
  const address = `127.0.0.1:${freePort()}`;
  const shell = [
    `PATH=${bin}:${machine.env["PATH"]}`,
    `ORRERY_HTTP=${address}`,
    `ORRERY_URL=http://${address}`,
    ...["sh", "-ec"],
  ];
  const sh = (script: string) => machine.run(dir, "env", ...shell, script);

  const pinned = (line: string) =>
    Object.entries(VERSIONS).reduce((text, [name, to]) => text.replace(name, `$&@${to}`), line);
  await sh(
    page.block("npm init").replaceAll(/^npm install .*/gm, pinned)
      .replace("PATH/TO/orrery.tgz", `'${tarball}'`),
  );
  const rules = await Deno.readTextFile(`${dir}/AGENTS.md`);
  for (const [path] of rules.matchAll(/node_modules[^`]+/g)) await Deno.stat(`${dir}/${path}`);

  const save = (path: string, change = (text: string) => text) =>
    Deno.writeTextFile(`${dir}/${path}`, change(page.block(`// ${path}`)));
  await save("jobs/welcome.mts");
  await save("test/welcome.test.mts");
  assert.match(await sh(page.block("npm test")), /pass 2$/m);
  await save("jobs/welcome.mts", (text) => text.replace("attempts: 5", "attempts: 1"));
  await assert.rejects(sh("npm test"), /the mail server is down/);
  await save("test/welcome.test.mts", (text) => text.replace('"ann@example.com"', "7"));
  await assert.rejects(sh("npm run check"), /welcome.test.mts.*error TS/);

  const [dev = "", worker = "", submit = ""] = page.block("npm run dev").split("\n");
  page.assertAllUsed();
  await using terminals = new AsyncDisposableStack();
  /** Runs a command until it has printed this, and ends it later as Ctrl-C does. */
  const open = async (script: string, ready: string) => {
    const child = new Deno.Command("env", {
      args: [...shell, `exec ${script} 2>&1`],
      ...{ cwd: dir, env: machine.env, clearEnv: true, detached: true },
      stdin: "null",
      stdout: "piped",
    }).spawn();
    let text = "";
    const closed = (async () => {
      for await (const part of child.stdout.pipeThrough(new TextDecoderStream())) text += part;
    })();
    terminals.defer(async () => {
      process.kill(-child.pid, "SIGINT");
      await Promise.all([closed, child.status]);
    });
    await eventually(() => text.includes(ready) || undefined, { what: () => `${ready}: ${text}` });
  };
  await open(dev, `http://${address}`);
  await open(worker, "Submit a job");
  assert.match(await sh(submit), /completed/);
}
