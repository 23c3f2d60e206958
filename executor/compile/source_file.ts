/**
 * SourceFile: one file of a handler: what it imports, and its JavaScript as an ES module or as CommonJS.
 *
 * Intuition: files are compiled one by one and not bundled, so that each keeps its place, and handlers share the files
 * that they both import.
 *
 * Not here: which of the two formats a file gets (handler_graph.ts).
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { CompiledModule } from "../catalog/handler_code.ts";
import { isPackage, REQUIRED_FILE } from "../modules/module_kinds.ts";
import { withoutComments } from "./comments.ts";
import { computedImports } from "./computed_imports.ts";
import { withMetadata } from "./decorator_metadata.ts";
import { esbuild, lexCommonJs } from "./deps.ts";
import { type FolderSettings, settingsOf } from "./project_settings.ts";
import { isProvided, type Resolve, startResolver } from "./resolver.ts";

/** One import or `require`. */
export interface Import {
  readonly specifier: string;
  /** `late`: an `import()`, or a file that a computed name may stand for. `asset`: it is imported as text or bytes. */
  readonly kind: "import" | "require" | "late" | "asset";
  /** Its URL for `import` and for `require`; null: not found. */
  readonly imported: string | null;
  readonly required: string | null;
}

/** A file's JavaScript in one format. */
export interface Output extends Omit<CompiledModule, "links" | "needs" | "missing"> {
  readonly text: string;
}

export interface SourceFile {
  readonly imports: readonly Import[];
  readonly missing: CompiledModule["missing"];
  /** How it is written; `either`: it has neither exports nor import statements. */
  readonly syntax: "module" | "commonjs" | "either";
  /** Its extension or its `package.json` declares it as an ES module. */
  readonly declaredModule: boolean;
  /** It uses `await` at its top level. */
  readonly awaits: boolean;
  /** It exports a variable that may change later. */
  readonly exportsVariable: boolean;
  /** URLs of the files with its settings. */
  readonly settings: readonly string[];
  asModule(): Promise<Output>;
  asCommonJs(): Promise<Output>;
}

const CODE_FILE = /\.([cm]?[jt]s|[jt]sx|json)$/;
const DECORATOR = /(?:^|[\s(])@[A-Za-z_$]/;
/** Targets before ES2022, whose class fields are assigned and not defined. */
const ASSIGNS_FIELDS = /^es([356]|201\d|202[01])$/i;
/** How esbuild's output decides that `module.exports` itself is the default export, and the condition used here. */
const NO_DEFAULT = "isNodeMode || !mod || !mod.__esModule ?";
const NO_DEFAULT_HERE =
  '!mod || !("default" in Object(mod)) || mod[Symbol.toStringTag] !== "Module" && (isNodeMode || !mod.__esModule) ?';

/** Reads the files of one compilation. */
export class SourceReader {
  readonly #resolve: Resolve;
  readonly #settings = new Map<string, FolderSettings>();

  private constructor(resolve: Resolve) {
    this.#resolve = resolve;
  }

  static async start(options: { readonly inProject: boolean }): Promise<SourceReader> {
    return new SourceReader(await startResolver(options));
  }

  /** Null for a file that is not code, or has a mistake: Deno loads it, or says what is wrong. */
  async read(url: string): Promise<SourceFile | null> {
    if (!CODE_FILE.test(url)) return null;
    const folder = dirname(fileURLToPath(url));
    const settings = this.#settings.getOrInsertComputed(folder, () => settingsOf(folder));
    try {
      const source = Deno.readTextFileSync(new URL(url)).replace(/^\uFEFF/, "").replace(
        /^#!/,
        "//",
      );
      return url.endsWith(".json") ? jsonFile(source) : await this.#code(url, source, settings);
    } catch {
      return null;
    }
  }

  async #code(url: string, source: string, settings: FolderSettings): Promise<SourceFile> {
    const code = url.endsWith("x") ? source : withoutComments(source);
    const { input, options } = await this.#prepare({ url, source, code }, settings);
    const moduleText = (await esbuild.transform(input, { ...options, banner: metaOf(url) })).code;
    const { syntax, found } = await scan(moduleText, url);
    const asModule = () => Promise.resolve<Output>({ format: "module", text: moduleText });
    const isPlain = syntax !== "module" && /\.c?js$/.test(url) && !code.includes("import.meta");
    let commonJs: Promise<Output> | undefined;
    const asCommonJs = () =>
      commonJs ??= isPlain
        ? Promise.resolve({ format: "script", text: source, ...exportsOf(source) })
        : toCommonJs(input, { url, options, syntax });
    const awaits = /\bawait\b/.test(source) && await asCommonJs().then(() => false, () => true);
    const imports = await Promise.all(found.map(async ({ specifier, kind }) => ({
      specifier,
      kind,
      imported: await this.#resolve(url, specifier, "import-statement"),
      required: await this.#resolve(url, specifier, "require-call"),
    })));
    const isOwn = (specifier: string) => specifier.startsWith(".") || settings.isAlias(specifier);
    const missing = imports
      .filter(({ specifier, kind, imported }) =>
        kind !== "late" && imported === null && isOwn(specifier)
      )
      .filter(({ specifier }) => !/[?#]/.test(specifier))
      .map(({ specifier }) => [specifier, placeOf(specifier, source)]);
    return {
      imports,
      missing: Object.fromEntries(missing),
      syntax: /\.cjs$/.test(url) && isPlain ? "commonjs" : syntax,
      declaredModule: /\.m[jt]s$/.test(url) || settings.isModule && !/\.c[jt]s$/.test(url),
      awaits,
      exportsVariable: /\bexport\s+(let|var)\b/.test(code),
      settings: settings.files,
      asModule,
      asCommonJs,
    };
  }

  /** What esbuild gets for a file. `code` is its source without comments, which only JSX keeps. */
  async #prepare(
    { url, source, code }: Record<"url" | "source" | "code", string>,
    { compilerOptions }: FolderSettings,
  ) {
    const isTypeScript = /\.[cm]?tsx?$/.test(url);
    const options: esbuild.TransformOptions = {
      loader: `${isTypeScript ? "ts" : "js"}${url.endsWith("x") ? "x" : ""}`,
      platform: "node",
      sourcefile: url,
      sourcemap: "inline",
      sourcesContent: false,
      supported: { decorators: false },
      // It adds calls to functions, which then fail when they are sent elsewhere as text, as to a browser.
      keepNames: /\bclass\b/.test(code),
      tsconfigRaw: { compilerOptions },
      logLevel: "silent",
    };
    const { experimentalDecorators, emitDecoratorMetadata, target } = compilerOptions;
    const hasMetadata = isTypeScript && experimentalDecorators && emitDecoratorMetadata &&
      DECORATOR.test(code.replace(/^\s*(\/?\*|\/\/).*/gm, ""));
    if (!hasMetadata) return { input: source, options };
    const { useDefineForClassFields = !ASSIGNS_FIELDS.test(String(target)) } = compilerOptions;
    const input = await withMetadata(source, {
      url,
      useDefineForClassFields: useDefineForClassFields === true,
      exists: async (specifier) =>
        specifier.includes(":") || isProvided(specifier) ||
        await this.#resolve(url, specifier, "import-statement") !== null,
    });
    const tsconfigRaw = { compilerOptions: { ...compilerOptions, verbatimModuleSyntax: false } };
    return { input, options: { ...options, tsconfigRaw } };
  }
}

function jsonFile(text: string): SourceFile {
  JSON.parse(text);
  const output = () => Promise.resolve<Output>({ format: "json", text });
  return {
    imports: [],
    missing: {},
    syntax: "commonjs",
    declaredModule: false,
    awaits: false,
    exportsVariable: false,
    settings: [],
    asModule: output,
    asCommonJs: output,
  };
}

/** The `line:column` at which `source` first quotes `specifier`. */
function placeOf(specifier: string, source: string): string {
  const at = source.search(new RegExp(`["'\`]${RegExp.escape(specifier)}["'\`]`));
  const lines = source.slice(0, at + 1).split("\n");
  return `${lines.length}:${lines.at(-1)?.length}`;
}

/** Compiled modules are loaded under other names, but see their own. */
function metaOf(url: string): string {
  return `Object.assign(import.meta, ${JSON.stringify({ url, filename: fileURLToPath(url) })});`;
}

/** CommonJS inside a function that an ES module exports, because Deno uses source maps only for ES modules. */
async function toCommonJs(
  input: string,
  { url, options, syntax }: {
    readonly url: string;
    readonly options: esbuild.TransformOptions;
    readonly syntax: SourceFile["syntax"];
  },
): Promise<Output> {
  const banner = `${metaOf(url)} const __importMeta = import.meta; ` +
    "export default (exports, require, module, __filename, __dirname) => function () {";
  const { code } = await esbuild.transform(input, {
    ...options,
    format: "cjs",
    define: { "import.meta": "__importMeta" },
    banner,
    footer: "};",
  });
  const { exports, reexports } = exportsOf(code.slice(banner.length, code.lastIndexOf("};")));
  return {
    format: "commonjs",
    text: code.replace(NO_DEFAULT, NO_DEFAULT_HERE),
    exports,
    reexports,
    ...(syntax === "module" && { wasModule: true }),
  };
}

/** What an ES module can import from CommonJS, found as Node.js does. */
function exportsOf(code: string): { exports: string[]; reexports: string[] } {
  try {
    const { exports, reexports } = lexCommonJs(code);
    return { exports, reexports };
  } catch {
    return { exports: [], reexports: [] };
  }
}

/** The syntax and the imports of JavaScript. */
async function scan(text: string, url: string): Promise<{
  readonly syntax: SourceFile["syntax"];
  readonly found: readonly Pick<Import, "specifier" | "kind">[];
}> {
  // Without the first line, whose `import.meta` would make it an ES module, and the source map.
  const code = text.slice(text.indexOf("\n"), text.lastIndexOf("//# sourceMappingURL="));
  const folder = dirname(fileURLToPath(url));
  const { rest: contents, matches } = computedImports(code, folder);
  const { metafile } = await esbuild.build({
    stdin: { contents, resolveDir: folder },
    absWorkingDir: folder,
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    platform: "node",
    logLevel: "silent",
    plugins: [ONLY_THIS_FILE],
  });
  const { format, imports = [] } = metafile.inputs["<stdin>"] ?? {};
  const found: Pick<Import, "specifier" | "kind">[] = [];
  for (const { path: specifier, kind, external, with: attributes } of imports) {
    if (!external || isProvided(specifier) || /^<|\*/.test(specifier)) continue;
    if ((attributes?.type ?? "json") !== "json") found.push({ specifier, kind: "asset" });
    else if (kind === "import-statement") found.push({ specifier, kind: "import" });
    else found.push({ specifier, kind: kind === "require-call" ? "require" : "late" });
  }
  // To esbuild, the result of `createRequire` is a function like any other.
  for (const [, specifier = ""] of contents.matchAll(REQUIRED_FILE)) {
    if (!isPackage(specifier)) found.push({ specifier, kind: "require" });
  }
  for (const specifier of matches) {
    if (CODE_FILE.test(specifier)) found.push({ specifier, kind: "late" });
  }
  return { syntax: format === "esm" ? "module" : format === "cjs" ? "commonjs" : "either", found };
}

/** Follows no import. */
const ONLY_THIS_FILE: esbuild.Plugin = {
  name: "only this file",
  setup(build) {
    build.onResolve({ filter: /^/ }, () => ({ external: true }));
    build.onLoad({ filter: /^/ }, () => ({ contents: "", loader: "js" }));
  },
};
