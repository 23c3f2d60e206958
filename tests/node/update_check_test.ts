/** However a node is started, its Deno doesn't ask its makers' server for a newer version. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import manifest from "../../deno.json" with { type: "json" };
import { EgressProxy } from "../support/egress_proxy.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("npm's launcher and the tasks turn Deno's update check off", async () => {
  using proxy = await EgressProxy.start();
  await using workspace = await Workspace.create();
  const files = {
    "bin/orrery.cjs": await Deno.readTextFile(`${ROOT}bin/orrery.cjs`),
    "node_modules/deno/install_api.cjs": `exports.runInstall = () => ${
      JSON.stringify(Deno.execPath())
    }`,
    // Deno asks after half a second.
    "dist/main.js": 'setTimeout(() => console.log(Deno.env.get("DENO_NO_UPDATE_CHECK")), 1500)',
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(workspace.path(name)), { recursive: true });
    await Deno.writeTextFile(workspace.path(name), text);
  }
  const commands = [
    ["node", workspace.path("bin/orrery.cjs"), "node"],
    ...[manifest.tasks.node, manifest.tasks.examples].map((task) => [
      ...[Deno.execPath(), ...task.split(" ").slice(1, -1)],
      ...["--no-config", "--no-npm", workspace.path("dist/main.js")],
    ]),
  ];
  const env = {
    PATH: Deno.env.get("PATH")!,
    DENO_DIR: workspace.path("cache"),
    HTTPS_PROXY: proxy.url,
  };
  await Promise.all(commands.map(async ([program, ...args]) => {
    const { stdout } = await new Deno.Command(program!, { args, env, clearEnv: true, cwd: ROOT })
      .output();
    assert.equal(new TextDecoder().decode(stdout), "1\n", args.join(" "));
  }));
  assert.deepEqual(proxy.asked, []);
});
