/**
 * Entries: writes the modules that users import, as ES modules and as CommonJS, each with its types.
 *
 * Paths mirror the source: `X.ts` becomes `X.js` and `X.d.ts`, and the same again below `cjs/`. That folder has a
 * package.json of its own, so Node.js and TypeScript take its files for CommonJS.
 * @module
 */
import { dirname } from "node:path";
import type { esbuild } from "../bundle/deps.ts";
import { licensesIn } from "../bundle/licenses.ts";
import { COMPACT, onlyPackages, SMALL_ZOD } from "../bundle/packages.ts";
import { ts } from "../rules/deps.ts";
import { bundle } from "./bundle.ts";

export const ENTRIES = {
  main: "mod.ts",
  client: "sdk/typescript/client.ts",
  worker: "sdk/typescript/worker.ts",
  bullmq: "sdk/typescript/bullmq.ts",
  testing: "testing.ts",
} as const;

/** Their types are written without reading their imports, which would bring in code that users never see. */
const DECLARED_ALONE: readonly string[] = [ENTRIES.worker, ENTRIES.bullmq, ENTRIES.testing];
/** The same goes for the parts of `orrery/bullmq`, which import the worker and modules of Node.js. */
const BULLMQ_PARTS = "sdk/typescript/bullmq";
/** What the types of the worker refer to. */
const WORKER_TYPES = "sdk/typescript/worker/options.ts";
/** Names of modules, in imports and in texts that become URLs. */
const MODULE_NAME = /(["'])(\.{1,2}\/[^"'\n]*)\.ts\1/g;

const OPTIONS: ts.CompilerOptions = {
  declaration: true,
  emitDeclarationOnly: true,
  outDir: ".",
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

/** The test node in CommonJS has no `import.meta`, and must go on when Jest's fake timers replace `queueMicrotask`. */
export const NODE_IN_COMMON_JS: esbuild.BuildOptions = {
  banner: {
    js: '"use strict"; const moduleUrl = require("node:url").pathToFileURL(__filename).href;' +
      " const queueMicrotask = (run) => void Promise.resolve().then(run);",
  },
  define: { "import.meta.url": "moduleUrl", "import.meta.resolve": "undefined" },
};

/** That package has only ES modules, which Jest can't require. So the bundles in CommonJS contain it. */
const PARSER = "eventsource-parser";

/** The packages that every test node loads. As their own files, they would cost a test more than its node does. */
export const TEST_NODE_PACKAGES: readonly string[] = [
  "@exodus/bytes",
  "@logtape/logtape",
  "@opentelemetry/api",
  "comlink",
  "croner",
  "hono",
  "ipaddr.js",
  "zod",
];

/** `orrery/testing` uses the package's client, so that `instanceof` works for its errors. */
const TESTING: esbuild.BuildOptions = {
  ...NODE_IN_COMMON_JS,
  ...COMPACT,
  plugins: [onlyPackages([PARSER, ...TEST_NODE_PACKAGES]), SMALL_ZOD, {
    name: "shared client",
    setup: (build) =>
      build.onResolve(
        { filter: /^\.\/sdk\/typescript\/client\.ts$/ },
        () => ({ path: "./gateway/client.js", external: true }),
      ),
  }],
};

/** `text` with `.js` in place of `.ts` in the names of modules. */
export function withJsNames(text: string): string {
  return text.replace(MODULE_NAME, "$1$2.js$1");
}

/** Writes bundles of the entries to `folder`, and the types of `commonJs` and `typed` for both kinds. Run it in the root. */
export async function writeEntries(
  folder: string,
  { esm, commonJs, typed = [] }: {
    readonly esm: readonly string[];
    readonly commonJs: readonly string[];
    readonly typed?: readonly string[];
  },
): Promise<void> {
  const entryPoints = [...esm];
  await bundle({ entryPoints, outbase: ".", outdir: folder, format: "esm", packages: "external" });
  const builds: esbuild.Metafile[] = [];
  for (const entry of commonJs) {
    const { metafile } = await bundle({
      ...entry === ENTRIES.testing ? TESTING : { plugins: [onlyPackages([PARSER])] },
      entryPoints: [entry],
      outbase: ".",
      outdir: `${folder}/cjs`,
      format: "cjs",
      metafile: true,
    });
    builds.push(metafile!);
  }
  write(`${folder}/cjs/LICENSES.txt`, licensesIn(...builds));
  write(`${folder}/cjs/package.json`, '{ "type": "commonjs" }\n');
  for (const [path, text] of declarationsOf([...commonJs, ...typed])) {
    write(`${folder}/${path}`, withJsNames(text));
    write(`${folder}/cjs/${path}`, withJsNames(text));
  }
}

/** The texts of the `.d.ts` files by their paths. */
function declarationsOf(entries: readonly string[]): Map<string, string> {
  const texts = new Map<string, string>();
  const read = entries.filter((entry) => !DECLARED_ALONE.includes(entry));
  const program = ts.createProgram([...read, WORKER_TYPES], OPTIONS);
  const problems = [
    ...ts.getPreEmitDiagnostics(program),
    ...program.emit(undefined, (path, text) => texts.set(path, text)).diagnostics,
  ];
  const parts = Array.from(Deno.readDirSync(BULLMQ_PARTS), ({ name }) => `${BULLMQ_PARTS}/${name}`)
    .filter((path) => !path.endsWith("_test.ts"));
  for (const fileName of [...entries.filter((entry) => DECLARED_ALONE.includes(entry)), ...parts]) {
    const { outputText, diagnostics = [] } = ts.transpileDeclaration(
      Deno.readTextFileSync(fileName),
      { fileName, compilerOptions: OPTIONS, reportDiagnostics: true },
    );
    texts.set(fileName.replace(/\.ts$/, ".d.ts"), outputText);
    problems.push(...diagnostics);
  }
  if (problems.length === 0) return texts;
  throw new Error(ts.formatDiagnostics(problems, {
    getCanonicalFileName: (name) => name,
    getCurrentDirectory: Deno.cwd,
    getNewLine: () => "\n",
  }));
}

function write(path: string, text: string): void {
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.writeTextFileSync(path, text);
}
