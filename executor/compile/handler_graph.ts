/**
 * HandlerGraph: the files that handlers import, and the format that each gets.
 *
 * Intuition: as under `tsx`, a file becomes CommonJS unless its extension or `package.json` declares it as an ES module,
 * and so does whatever CommonJS imports. Beyond that, a file stays an ES module if it only works as one, for example
 * because of a top-level `await` or an `npm:` specifier.
 * @module
 */
import type { CompiledModule, HandlerCode } from "../catalog/handler_code.ts";
import { isPackage } from "../modules/module_kinds.ts";
import { isSource } from "./resolver.ts";
import type { Import, SourceFile, SourceReader } from "./source_file.ts";

type Format = "module" | "commonjs";
/** How a file is reached: by `require`, by an import statement, or otherwise. */
type Use = "required" | "imported" | "loaded";

/** Files read at the same time. */
const AT_ONCE = 16;

export class HandlerGraph {
  /** Null: it is left to Deno. */
  readonly #files: ReadonlyMap<string, SourceFile | null>;
  readonly #onlyModules = new Set<string>();

  private constructor(files: ReadonlyMap<string, SourceFile | null>) {
    this.#files = files;
    for (let size = -1; size !== this.#onlyModules.size;) {
      size = this.#onlyModules.size;
      for (const [url, file] of files) if (this.#needsModule(file)) this.#onlyModules.add(url);
    }
  }

  /** Reads the files at `urls` and all that they import. */
  static async read(urls: readonly string[], reader: SourceReader): Promise<HandlerGraph> {
    const files = new Map<string, SourceFile | null>();
    const found = new Set(urls);
    while (files.size < found.size) {
      const next = [...found.values().drop(files.size).take(AT_ONCE)];
      await Promise.all(next.map(async (url) => {
        const file = await reader.read(url);
        files.set(url, file);
        for (const { kind, imported, required } of file?.imports ?? []) {
          if (kind === "asset") continue;
          for (const one of [imported, required]) if (one !== null && isSource(one)) found.add(one);
        }
      }));
    }
    return new HandlerGraph(files);
  }

  /** The compiled code of the handler file at `url`. Its `imports` are what Deno has to load. */
  async codeOf(url: string): Promise<HandlerCode> {
    const texts: Record<string, string> = {};
    const compiled: Record<string, CompiledModule> = {};
    const imports = new Set(this.#files.get(url) ? [] : [url]);
    const modules = Array.from(this.#formatsFrom(url), async ([at, { file, format }]) => {
      const { text, ...output } = await (format === "module" ? file.asModule() : file.asCommonJs());
      return { at, file, format, text, output };
    });
    for (const { at, file, format, text, output } of await Promise.all(modules)) {
      const links: Record<string, string> = {};
      const needs = new Set(file.settings);
      for (const one of file.imports) {
        const target = targetOf(one, format);
        if (target !== null && needsLink(one.specifier, target)) links[one.specifier] = target;
        if (target === null || !isSource(target)) {
          if (isPackage(one.specifier)) needs.add(one.specifier);
        } else if (!this.#files.get(target)) needs.add(target);
      }
      texts[at] = text;
      compiled[at] = { ...output, links, needs: [...needs], missing: file.missing };
      for (const needed of needs) imports.add(needed);
    }
    return { texts, compiled, imports: [...imports] };
  }

  #needsModule(file: SourceFile | null): boolean {
    if (file === null || file.awaits) return true;
    return file.imports.some(({ kind, required }) =>
      kind === "asset" ||
      kind === "import" && (required === null || this.#onlyModules.has(required))
    );
  }

  #formatsFrom(start: string): Map<string, { file: SourceFile; format: Format }> {
    const formats = new Map<string, { file: SourceFile; format: Format }>();
    const uses: [string, Use][] = [[start, "loaded"]];
    for (const [url, use] of uses) {
      const file = this.#files.get(url);
      if (!file) continue;
      const format = this.#onlyModules.has(url) ? "module" : formatOf(file, use);
      const known = formats.get(url)?.format;
      if (known === format || known === "commonjs") continue;
      formats.set(url, { file, format });
      for (const one of file.imports) {
        const target = targetOf(one, format);
        if (target !== null && one.kind !== "asset") uses.push([target, useOf(one, format)]);
      }
    }
    return formats;
  }
}

function formatOf({ syntax, declaredModule, exportsVariable }: SourceFile, use: Use): Format {
  if (syntax === "commonjs" || use === "required") return "commonjs";
  // An ES module would only see the first value of a variable in CommonJS.
  return declaredModule || use === "imported" && exportsVariable ? "module" : "commonjs";
}

function useOf({ kind }: Import, format: Format): Use {
  if (kind === "late") return "loaded";
  return kind === "require" || format === "commonjs" ? "required" : "imported";
}

function targetOf(one: Import, format: Format): string | null {
  return useOf(one, format) === "required" ? one.required : one.imported;
}

/** False for an installed package that Deno finds by its name; true for `lodash/map`, which lacks its extension. */
function needsLink(specifier: string, target: string): boolean {
  if (isSource(target)) return true;
  const name = /^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0];
  if (!target.includes(`/node_modules/${name}/`)) return true;
  return name !== specifier &&
    [".js", ".json", "/index.js"].some((end) =>
      target.endsWith(`/node_modules/${specifier}${end}`)
    );
}
