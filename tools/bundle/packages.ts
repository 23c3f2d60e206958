/**
 * Packages: what a bundle contains of them, and how it is kept quick to load.
 * @module
 */
import { globSync, readFileSync } from "node:fs";
import { esbuild } from "./deps.ts";

/** V8 reads all of a file before it runs any. Names stay, for stack traces. */
export const COMPACT = {
  mainFields: ["module", "main"],
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
} satisfies esbuild.BuildOptions;

const SOURCE = "{actors,config,dispatch,executor,gateway,handler,node,runtime,services}/**/*.ts";

/** The members of `z` that the program uses, other than as types. */
async function usedOfZod(): Promise<Set<string>> {
  const texts = globSync(SOURCE).filter((path) => !path.endsWith("_test.ts"))
    .map((path) => readFileSync(path, "utf8")).filter((text) => /import {[^}]*\bz\b/.test(text));
  const outputs = await Promise.all(
    texts.map((text) => esbuild.transform(text, { loader: "ts", minifyWhitespace: true })),
  );
  return new Set(outputs.flatMap(({ code }) => code.match(/(?<=\bz\.)\w+/g) ?? []).sort());
}

/**
 * Zod for a test node: only the quarter that it uses, which esbuild can't find behind the export `z`. It builds a schema
 * at its first use, and compiles none, because that only pays after thousands of requests. The user's own zod is another
 * copy, and stays whole.
 */
export const SMALL_ZOD: esbuild.Plugin = {
  name: "small zod",
  setup(build) {
    build.onResolve(
      { filter: /^zod$/, namespace: "file" },
      ({ path }) => ({ path, namespace: "small" }),
    );
    build.onLoad({ filter: /^zod$/, namespace: "small" }, async () => {
      const members = [...await usedOfZod()]
        .map((name) => `${name}: ${name === "compile" ? "(schema) => schema" : `all.${name}`}`);
      const contents = `import * as all from "zod"; import { deferredZod } from "./deferred_zod.ts";
        export const z = deferredZod({ ${members.join(", ")} });`;
      return { contents, resolveDir: import.meta.dirname! };
    });
  },
};

/** Leaves out all packages but these. */
export function onlyPackages(packages: readonly string[]): esbuild.Plugin {
  const isBundled = (path: string) => packages.some((name) => `${path}/`.startsWith(`${name}/`));
  return {
    name: "only these packages",
    setup: (build) =>
      build.onResolve(
        { filter: /^[^.]/ },
        ({ path, kind }) =>
          kind === "entry-point" || isBundled(path) ? undefined : { path, external: true },
      ),
  };
}
