/**
 * Builds `sdk/npm-bullmq/dist/`, the package `orrery-bullmq`: only `orrery/bullmq`, as its main module. npm runs it as
 * that package's `prepare`.
 *
 * ES modules import its CommonJS too, as they do BullMQ's: an application and `@nestjs/bullmq` must see the same
 * classes, even if they are different kinds of module.
 * @module
 */
import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { ENTRIES, writeEntries } from "./entries.ts";

const DIST = "sdk/npm-bullmq/dist";

Deno.chdir(new URL("../..", import.meta.url));
await Deno.remove(DIST, { recursive: true }).catch(() => {});
await writeEntries(DIST, {
  esm: [],
  commonJs: [ENTRIES.bullmq],
  typed: [ENTRIES.main, ENTRIES.client, ENTRIES.worker],
});
Deno.copyFileSync("LICENSE", `${DIST}/LICENSE`);
writeTypesForTypescript4(`${DIST}/cjs`);

/** Copies the types without the syntax of TypeScript 5, which version 4 refuses despite `skipLibCheck`. */
function writeTypesForTypescript4(folder: string): void {
  for (const path of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    if (!path.endsWith(".d.ts")) continue;
    const text = Deno.readTextFileSync(`${folder}/${path}`)
      .replaceAll(/(?<=<|, )const /g, "").replaceAll("export type *", "export *");
    const copy = `${folder}/typescript-4/${path}`;
    Deno.mkdirSync(dirname(copy), { recursive: true });
    Deno.writeTextFileSync(copy, text);
  }
}
