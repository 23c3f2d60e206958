/**
 * Dist: writes the program as the npm package and the wheel have it.
 *
 * Intuition: below `node_modules` Deno only runs JavaScript. The folders stay the same, so that modules find workers,
 * hosts, scripts of the store and the dashboard where they expect them. The command line becomes a bundle.
 *
 * It may only use the packages in `package.json`.
 * @module
 */
import { swaggerUiFile } from "../gateway/docs/deps.ts";
import { bundleBrokerClients } from "./bundle/broker_clients.ts";
import { bundleInPlace } from "./bundle/in_place.ts";
import { withJsNames } from "./sdk/entries.ts";

const FOLDERS = [
  "actors",
  "cli",
  "config",
  "dashboard",
  "dispatch",
  "executor",
  "gateway",
  "handler",
  "node",
  "runtime",
  "sdk/typescript",
  "services",
];
const MODULES = [
  ...["deps.ts", "main.ts", "mod.ts", "node.ts", "testing.ts"],
  "sim/world/virtual_time.ts",
];
/** Where gateway/docs/deps.ts looks for Swagger UI. */
const SWAGGER_UI = "gateway/docs/swagger-ui";
const SWAGGER_FILES = [
  "swagger-ui-bundle.js",
  "swagger-ui.css",
  "swagger-ui-bundle.js.LICENSE.txt",
  "LICENSE",
  "NOTICE",
];
/** The packages that every command loads. */
const COMMAND_PACKAGES = ["@exodus/bytes", "eventsource-parser", "ipaddr.js"];
/** Tests, and modules that only tests use. */
const FOR_TESTS = /_test\.ts$|\/testing\/|\/contract\.ts$/;
/** The worker is shipped as one bundle, which holds the code of its heartbeat thread. Trial replays share two files. */
const BUNDLED = /^sdk\/typescript\/worker[./](?!(clock|order)\.ts)/;

function* filesIn(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* filesIn(`${folder}/${name}`);
    else yield `${folder}/${name}`;
  }
}

/** Writes the modules as JavaScript. */
function transpile(modules: readonly string[], dist: string): void {
  const options = ["--quiet", "--no-check", "--no-config", "--outdir", dist];
  const { success } = new Deno.Command(Deno.execPath(), {
    args: ["transpile", ...options, ...modules],
    stdout: "inherit",
    stderr: "inherit",
  }).outputSync();
  if (!success) Deno.exit(1);
}

/** Run it in the root. `dist` must not exist yet. */
export async function writeDist(dist: string): Promise<void> {
  const files = FOLDERS.flatMap((folder) => [...filesIn(folder)])
    .filter((path) => !FOR_TESTS.test(path) && !BUNDLED.test(path));
  transpile([...MODULES, ...files.filter((path) => path.endsWith(".ts"))], dist);
  for (const path of filesIn(dist)) {
    Deno.writeTextFileSync(path, withJsNames(Deno.readTextFileSync(path)));
  }
  for (const path of files.filter((path) => !path.endsWith(".ts"))) {
    Deno.mkdirSync(`${dist}/${path.slice(0, path.lastIndexOf("/"))}`, { recursive: true });
    Deno.copyFileSync(path, `${dist}/${path}`);
  }
  await bundleBrokerClients(dist);
  // Users get these files instead of the package swagger-ui-dist, which reports each installation to its makers.
  Deno.mkdirSync(`${dist}/${SWAGGER_UI}`);
  for (const name of SWAGGER_FILES) {
    Deno.copyFileSync(swaggerUiFile(name), `${dist}/${SWAGGER_UI}/${name}`);
  }
  // Handlers without a project run with this file (executor/project/).
  const { name, version, imports } = JSON.parse(Deno.readTextFileSync("deno.json"));
  const config = { name, version, imports: { ...imports, orrery: "./mod.js" } };
  Deno.writeTextFileSync(`${dist}/deno.json`, JSON.stringify(config, null, 2));
  await bundleInPlace(`${dist}/gateway/cli.js`, { packages: COMMAND_PACKAGES });
}
