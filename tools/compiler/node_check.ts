/**
 * NodeCheck: the libraries and the test node run in Node.js, so this finds what they use of Deno and of browsers.
 * The test node imports most of the server.
 * @module
 */
import { resolve } from "node:path";
import { bundle } from "../sdk/bundle.ts";
import { ENTRIES } from "../sdk/entries.ts";
import type { StepResult } from "../steps.ts";
import { NODE_TYPES } from "./deps.ts";
import { checkProject } from "./type_check.ts";

const ENTRY_POINTS = [
  ...Object.values(ENTRIES),
  "sdk/typescript/worker/heartbeat_thread.ts",
  "sdk/typescript/bullmq/sandbox_main.ts",
];
/** The files that may use `Deno`, and why. */
const WITH_DENO: Readonly<Record<string, string>> = {
  "dashboard/assets.ts": "A test node serves no pages.",
  "gateway/docs/reference.ts": "A test node serves no pages.",
  "gateway/files/reader_driver.ts": "Uploaded files are read by a process of Deno.",
  "runtime/files/text_file_driver.ts": "It uses node:fs where Deno is missing.",
};
/** The compiler's errors for an unknown name or property. */
const UNKNOWN = /error TS(2304|2339|2550|2551|2552|2584):/;
/** What the types declare, and Node.js 26 lacks. */
const LATER_GLOBALS = /\bnew EventSource\b|\bMath\.sumPrecise\b/;
/** The check must find each of these. A package's types could declare them, and so hide them. */
const SAMPLES = ["Deno.pid", "document.title"];

/** Run it in the root. */
export async function checkForNode(): Promise<StepResult> {
  const files = await loadedFiles();
  const { detail } = await checkProject({
    compilerOptions: {
      allowImportingTsExtensions: true,
      types: [],
      lib: ["esnext"],
      libReplacement: true,
      strict: true,
      exactOptionalPropertyTypes: true,
      target: "esnext",
      module: "esnext",
      moduleResolution: "bundler",
    },
    files: [NODE_TYPES, "samples.ts", ...ENTRY_POINTS.map((path) => resolve(path))],
  }, {
    "samples.ts": SAMPLES.join(";\n"),
    // A package asks for the globals of browsers.
    "node_modules/@typescript/lib-dom/index.d.ts": "",
  });
  const errors = detail.split("\n").filter((line) => UNKNOWN.test(line));
  const problems = [
    ...SAMPLES.filter((_, at) => !errors.some((error) => error.includes(`samples.ts(${at + 1},`)))
      .map((sample) => `this check no longer finds ${sample}`),
    ...errors.filter((error) => {
      const file = error.slice(0, error.indexOf("("));
      return files.includes(file) && !(file in WITH_DENO && error.includes("'Deno'"));
    }).map((error) => error.replace(/ Do you need to change .*/, "")),
    ...files.flatMap((file) => {
      const [use] = LATER_GLOBALS.exec(Deno.readTextFileSync(file)) ?? [];
      return use === undefined ? [] : [`${file}: Node.js lacks ${use}`];
    }),
  ];
  return { passed: problems.length === 0, detail: problems.join("\n") || `${files.length} files` };
}

/** Our files that Node.js may load. The compiler also reads those of which only types are imported. */
async function loadedFiles(): Promise<string[]> {
  const { metafile } = await bundle({
    entryPoints: ENTRY_POINTS,
    format: "esm",
    packages: "external",
    outdir: "unwritten",
    write: false,
    metafile: true,
  });
  return Object.keys(metafile!.inputs);
}
