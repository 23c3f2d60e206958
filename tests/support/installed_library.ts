/**
 * InstalledLibrary: uses the client and the worker of an installed package as applications do: compiled by TypeScript
 * under each usual `module` setting, and bundled by esbuild.
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { esbuild } from "../../tools/bundle/deps.ts";
import { ts } from "../../tools/rules/deps.ts";
import { definitionUses } from "./definition_uses.ts";
import { nameUses } from "./name_uses.ts";
import { assertOnlyWrongUsesFail, programsOf, type TypeUses } from "./type_uses.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** `BLOCK_MS`: how long its handler blocks the event loop. */
const application = (name: string) =>
  `import { defineJob } from "${name}";
import { createClient } from "${name}/client";
import type { TestNodeOptions } from "${name}/testing";
import { createWorker, type Middleware } from "${name}/worker";
declare const process: { argv: string[] };
const [url, blockMs] = process.argv.slice(2);

const next = defineJob({
  name: "next",
  bigint: true,
  run(ctx, { id }: { id: bigint }) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(blockMs));
    return ctx.step("add", () => ({ id: id + 1n }));
  },
});
const client = createClient<{ next: typeof next }>({ url });
// @ts-expect-error: the types are there, and not "any".
export const wrong = () => createWorker({ url, handlers: [client] });
// @ts-expect-error: likewise.
export const misspelt = () => client.submit("next", { di: 1n });
const timed: Middleware = (ctx, next) => next().finally(() => ctx.log(ctx.name));
export const options: TestNodeOptions = { handlers: [next], middleware: [timed] };
// @ts-expect-error: only a failure has an error.
export const listening = () => createWorker({ url, handlers: [next] }).on("completed", ({ error }) => error);

async function main() {
  const worker = createWorker({ url, handlers: [next], lease: "4s" });
  await worker.start();
  const job = await client.submit("next", { id: 9007199254740992n }, { delivery: "at-most-once" });
  console.log(String((await job.result()).id));
  await worker.stop();
}
void main();
`;

/** An application with OpenTelemetry; it prints each span's name and that of its parent. */
const traced = (name: string) =>
  `import { AsyncLocalStorage } from "node:async_hooks";
import { context, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import * as sdk from "@opentelemetry/sdk-trace";
import { createClient } from "${name}/client";
import { createWorker } from "${name}/worker";
const exporter = new sdk.InMemorySpanExporter();
const spanProcessors = [new sdk.SimpleSpanProcessor({ exporter })];
trace.setGlobalTracerProvider(new sdk.TracerProvider({ spanProcessors }));
const storage = new AsyncLocalStorage();
context.setGlobalContextManager({
  active: () => storage.getStore() ?? ROOT_CONTEXT,
  with: (active, run, self, ...args) => storage.run(active, () => run.apply(self, args)),
});
const url = process.argv[2];
const run = (ctx) => ctx.step("load", () => trace.getTracer("app").startSpan("query").end());
const worker = createWorker({ url, handlers: [{ name: "traced", run }] });
trace.getTracer("app").startActiveSpan("boot", async () => {
  await worker.start();
  await (await createClient({ url }).submit("traced")).result();
  await worker.stop();
  const spans = exporter.getFinishedSpans();
  const nameOf = (id) => id && spans.find((span) => span.spanContext().spanId === id)?.name;
  console.log(spans.map((span) => span.name + " < " + (span.parentSpanContext ? nameOf(span.parentSpanContext.spanId) : "none")).join(", "));
});
`;

/** The application's file, and its compiler options. `.cts` and `.mts` say what kind of module it is. */
const SETTINGS: readonly (readonly [file: string, options: object])[] = [
  ["commonjs.ts", { module: "commonjs" }],
  ["node16.cts", { module: "node16" }],
  ["nodenext.mts", { module: "nodenext" }],
  ["bundler.ts", { module: "esnext", moduleResolution: "bundler" }],
];
const RESULT = "9007199254740993\n";

export interface InstalledLibrary {
  /** The project that has it in its `node_modules`. */
  readonly dir: string;
  /** The package's name. */
  readonly name: string;
  /** A node's address. */
  readonly url: string;
  /** Runs Node.js in the project, and returns its output. */
  readonly node: (...args: string[]) => Promise<string>;
}

/** Compiles an application under each setting, and runs it as CommonJS and as an ES module. */
export async function checkModuleKinds({ dir, name, url, node }: InstalledLibrary): Promise<void> {
  const parsed = new Map<string, ts.SourceFile | undefined>();
  for (const [file, given] of SETTINGS) {
    await Deno.writeTextFile(`${dir}/${file}`, application(name));
    const json = { ...given, target: "es2022", strict: true, types: [], skipDefaultLibCheck: true };
    const { options } = ts.convertCompilerOptionsFromJson(json, dir);
    const host = ts.createCompilerHost(options);
    const { getSourceFile } = host;
    host.getSourceFile = (path, ...rest) => {
      if (path.startsWith(dir)) return getSourceFile(path, ...rest);
      if (!parsed.has(path)) parsed.set(path, getSourceFile(path, ...rest));
      return parsed.get(path);
    };
    const program = ts.createProgram([`${dir}/${file}`], options, host);
    assert.equal(ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), host), "", file);
    program.emit();
  }
  assert.equal(await node("node16.cjs", url, "0"), RESULT);
  assert.equal(await node("nodenext.mjs", url, "0"), RESULT);
}

/** Compiles right and wrong uses of definitions, and uses of names, against the package's `.d.ts` files. */
export function checkDefinitionUses({ dir, name }: Pick<InstalledLibrary, "dir" | "name">): void {
  checkUses(dir, definitionUses(name));
  checkUses(dir, nameUses(name));
}

function checkUses(dir: string, uses: TypeUses): void {
  const paths = Object.entries(programsOf(uses)).map(([file, text]) => {
    Deno.writeTextFileSync(`${dir}/${file}`, text);
    return `${dir}/${file}`;
  });
  const json = {
    module: "preserve",
    target: "es2022",
    strict: true,
    types: [],
    skipLibCheck: true,
  };
  const { options } = ts.convertCompilerOptionsFromJson(json, dir);
  const host = ts.createCompilerHost(options);
  const problems = ts.getPreEmitDiagnostics(ts.createProgram(paths, options, host));
  assertOnlyWrongUsesFail(uses, ts.formatDiagnostics(problems, host));
}

/** Runs bundles of applications: one blocks its event loop beyond its lease, and one has OpenTelemetry. */
export async function checkBundles({ dir, name, url, node }: InstalledLibrary): Promise<void> {
  const build = (contents: string, format: "esm" | "cjs", file: string) =>
    esbuild.build({
      stdin: { contents, loader: "ts", resolveDir: dir },
      outfile: `${dir}/${file}`,
      nodePaths: [`${ROOT}node_modules`],
      platform: "node",
      format,
      bundle: true,
      minify: true,
      keepNames: true,
    });
  try {
    await build(application(name), "esm", "bundle.mjs");
    await build(traced(name), "cjs", "traced.cjs");
  } finally {
    await esbuild.stop();
  }
  assert.equal(await node("bundle.mjs", url, "8000"), RESULT);
  const spans = "query < step load, step load < run traced, run traced < none\n";
  assert.equal(await node("traced.cjs", url), spans);
}
