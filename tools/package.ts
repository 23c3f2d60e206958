/**
 * Package: builds `dist/`, the program for npm. npm runs it as `prepare`: before `npm pack`, and when Orrery is
 * installed from git.
 *
 * Intuition: below `node_modules` Deno only runs JavaScript. The folders stay the same, so that modules find workers,
 * hosts, scripts of the store and the dashboard where they expect them.
 *
 * It may only use the packages in `package.json`.
 * @module
 */
import { swaggerUiFile } from "../gateway/docs/deps.ts";
import { ts } from "./rules/deps.ts";

const DIST = "dist";
const FOLDERS = [
  "actors",
  "cli",
  "config",
  "dashboard",
  "executor",
  "gateway",
  "node",
  "runtime",
  "sdk",
  "services",
];
const MODULES = [
  ...["deps.ts", "dev.ts", "main.ts", "mod.ts", "node.ts", "testing.ts", "version.ts"],
  "doctor.ts",
  "sim/world/virtual_time.ts",
];
/** Modules that users import, whose types are written, too. */
const IMPORTED = ["mod.ts", "gateway/client.ts"];
/** The same; its types refer only to those of the others, although it contains a whole node. */
const IMPORTED_ALONE = "testing.ts";
/** Where gateway/docs/deps.ts looks for Swagger UI. */
const SWAGGER_UI = `${DIST}/gateway/docs/swagger-ui`;
const SWAGGER_FILES = [
  "swagger-ui-bundle.js",
  "swagger-ui.css",
  "swagger-ui-bundle.js.LICENSE.txt",
  "LICENSE",
  "NOTICE",
];
/** Tests, and modules that only tests use. */
const FOR_TESTS = /_test\.ts$|\/testing\/|\/contract\.ts$/;
/** Names of modules, in imports and in texts that become URLs. */
const MODULE_NAME = /(["'])(\.{1,2}\/[^"'\n]*)\.ts\1/g;

function* filesIn(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* filesIn(`${folder}/${name}`);
    else yield `${folder}/${name}`;
  }
}

/** Writes the modules as JavaScript. */
function transpile(modules: readonly string[]): void {
  const options = ["--quiet", "--no-check", "--no-config", "--outdir", DIST];
  const { success } = new Deno.Command(Deno.execPath(), {
    args: ["transpile", ...options, ...modules],
    stdout: "inherit",
    stderr: "inherit",
  }).outputSync();
  if (!success) Deno.exit(1);
}

/** Writes the types of what users import. */
function declare(): void {
  const options: ts.CompilerOptions = {
    declaration: true,
    emitDeclarationOnly: true,
    outDir: DIST,
    rootDir: ".",
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: true,
    types: [],
    lib: ["lib.esnext.d.ts", "lib.dom.d.ts", "lib.dom.iterable.d.ts", "lib.dom.asynciterable.d.ts"],
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
    allowImportingTsExtensions: true,
  };
  const program = ts.createProgram(IMPORTED, options);
  const alone = ts.transpileDeclaration(Deno.readTextFileSync(IMPORTED_ALONE), {
    fileName: IMPORTED_ALONE,
    compilerOptions: options,
    reportDiagnostics: true,
  });
  Deno.writeTextFileSync(`${DIST}/${IMPORTED_ALONE.replace(".ts", ".d.ts")}`, alone.outputText);
  const problems = [
    ...ts.getPreEmitDiagnostics(program),
    ...program.emit().diagnostics,
    ...alone.diagnostics ?? [],
  ];
  if (problems.length === 0) return;
  console.error(ts.formatDiagnostics(problems, {
    getCanonicalFileName: (name) => name,
    getCurrentDirectory: Deno.cwd,
    getNewLine: () => "\n",
  }));
  Deno.exit(1);
}

Deno.chdir(new URL("..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
const files = FOLDERS.flatMap((folder) => [...filesIn(folder)])
  .filter((path) => !FOR_TESTS.test(path));
transpile([...MODULES, ...files.filter((path) => path.endsWith(".ts"))]);
declare();
for (const path of filesIn(DIST)) {
  Deno.writeTextFileSync(path, Deno.readTextFileSync(path).replace(MODULE_NAME, "$1$2.js$1"));
}
for (const path of files.filter((path) => !path.endsWith(".ts"))) {
  Deno.mkdirSync(`${DIST}/${path.slice(0, path.lastIndexOf("/"))}`, { recursive: true });
  Deno.copyFileSync(path, `${DIST}/${path}`);
}
// Users get these files instead of the package swagger-ui-dist, which reports each installation to its makers.
Deno.mkdirSync(SWAGGER_UI);
for (const name of SWAGGER_FILES) {
  Deno.copyFileSync(swaggerUiFile(name), `${SWAGGER_UI}/${name}`);
}
// Handlers without a project run with this file (executor/project/).
const { name, version, imports } = JSON.parse(Deno.readTextFileSync("deno.json"));
const config = { name, version, imports: { ...imports, orrery: "./mod.js" } };
Deno.writeTextFileSync(`${DIST}/deno.json`, JSON.stringify(config, null, 2));
